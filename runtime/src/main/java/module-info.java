/**
 * The parts that the backends and the logs run on: the event loop, disks and files, links, and the
 * client of a remote memory. Applications use only its files of a process's state.
 */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.runtime {
  requires transitive org.remora.memory;
  requires static transitive org.jspecify;

  exports org.remora.memory.disk;
  exports org.remora.memory.files to
      org.remora.admin,
      org.remora.apps,
      org.remora.byzantine,
      org.remora.coordination,
      org.remora.group,
      org.remora.ordering,
      org.remora.socket,
      org.remora.verbs;
  exports org.remora.memory.hash to
      org.remora.admin,
      org.remora.byzantine,
      org.remora.coordination,
      org.remora.group,
      org.remora.ordering,
      org.remora.sim,
      org.remora.socket,
      org.remora.testing;
  exports org.remora.memory.parts to
      org.remora.byzantine,
      org.remora.coordination,
      org.remora.crash,
      org.remora.group;
  exports org.remora.memory.platform to
      org.remora.admin,
      org.remora.coordination,
      org.remora.group,
      org.remora.ordering,
      org.remora.sim,
      org.remora.socket,
      org.remora.store,
      org.remora.verbs;
  exports org.remora.memory.release to
      org.remora.admin,
      org.remora.apps,
      org.remora.byzantine,
      org.remora.crash,
      org.remora.group,
      org.remora.log,
      org.remora.ordering;
  exports org.remora.memory.remote to
      org.remora.admin,
      org.remora.apps,
      org.remora.coordination,
      org.remora.group,
      org.remora.ordering,
      org.remora.sim,
      org.remora.socket,
      org.remora.store,
      org.remora.verbs;
}
