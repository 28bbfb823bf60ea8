/**
 * A deterministic simulator in virtual time for algorithms written against the abstract machine.
 */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.sim {
  requires transitive org.remora.memory;
  requires transitive org.remora.runtime;
  requires static transitive org.jspecify;
  requires tools.jackson.core;
  requires java.xml;

  exports org.remora.sim;
  exports org.remora.sim.cluster;
  exports org.remora.sim.diagram to
      org.remora.apps,
      org.remora.testing;
  exports org.remora.sim.disk;
  exports org.remora.sim.explore;
  exports org.remora.sim.history;
}
