/** The abstract machine that every algorithm of Remora is written against. */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.memory {
  requires static transitive org.jspecify;

  exports org.remora.memory;
  exports org.remora.memory.instances to
      org.remora.byzantine,
      org.remora.crash;
  exports org.remora.memory.internal to
      org.remora.admin,
      org.remora.apps,
      org.remora.byzantine,
      org.remora.checking,
      org.remora.crash,
      org.remora.group,
      org.remora.log,
      org.remora.runtime,
      org.remora.sim,
      org.remora.socket,
      org.remora.subjects,
      org.remora.testing,
      org.remora.verbs;
  exports org.remora.memory.metrics to
      org.remora.admin,
      org.remora.apps,
      org.remora.byzantine,
      org.remora.coordination,
      org.remora.crash,
      org.remora.group,
      org.remora.log,
      org.remora.ordering,
      org.remora.runtime,
      org.remora.socket,
      org.remora.store,
      org.remora.subjects,
      org.remora.verbs;
  exports org.remora.memory.registers to
      org.remora.byzantine,
      org.remora.checking,
      org.remora.crash,
      org.remora.sim,
      org.remora.verbs;
}
