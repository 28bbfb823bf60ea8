/** Consensus that tolerates crashes, of processes and of memories. */
@SuppressWarnings({
  "requires-automatic", // Micrometer is one, and only for those who bring it
  "module" // the modules of the qualified exports are compiled later
})
module org.remora.crash {
  requires transitive org.remora.log;
  requires transitive org.remora.memory;
  requires transitive org.remora.runtime;
  requires static transitive org.jspecify;
  requires static micrometer.core;
  requires org.slf4j;

  exports org.remora.crash;
  exports org.remora.crash.hybrid to
      org.remora.checking;
  exports org.remora.crash.internal to
      org.remora.apps,
      org.remora.byzantine,
      org.remora.checking;
  exports org.remora.crash.log;
  exports org.remora.crash.log.context to
      org.remora.checking;
  exports org.remora.crash.log.internal to
      org.remora.admin,
      org.remora.coordination,
      org.remora.group,
      org.remora.ordering,
      org.remora.store;
  exports org.remora.crash.log.machine to
      org.remora.byzantine;
  exports org.remora.crash.paxos to
      org.remora.checking;
}
