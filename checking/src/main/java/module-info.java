/**
 * Checks of Remora's own algorithms: mutations, liars, random executions, small models and measured
 * bounds.
 */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.checking {
  requires transitive org.remora.byzantine;
  requires transitive org.remora.crash;
  requires transitive org.remora.memory;
  requires transitive org.remora.sim;
  requires transitive org.remora.testing;
  requires static transitive org.jspecify;

  exports org.remora.checking to
      org.remora.apps;
  exports org.remora.checking.adversary;
  exports org.remora.checking.byzantine to
      org.remora.apps;
  exports org.remora.checking.crash to
      org.remora.apps;
  exports org.remora.checking.machine;

  provides org.remora.byzantine.log.spi.LiarProvider with
      org.remora.checking.GroupLiars;
}
