/** The interface of both replicated logs, and the parts that they share. */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.log {
  requires transitive org.remora.memory;
  requires transitive org.remora.runtime;
  requires static transitive org.jspecify;
  requires org.slf4j;

  exports org.remora.log;
  exports org.remora.log.internal to
      org.remora.admin,
      org.remora.byzantine,
      org.remora.checking,
      org.remora.coordination,
      org.remora.crash,
      org.remora.group,
      org.remora.ordering,
      org.remora.store;
}
