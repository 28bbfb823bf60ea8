/**
 * Memories in this JVM and behind sockets, used by real threads, for algorithms written against the
 * abstract machine.
 */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.socket {
  requires transitive org.remora.memory;
  requires transitive org.remora.runtime;
  requires static transitive org.jspecify;
  requires org.slf4j;

  exports org.remora.socket;
  exports org.remora.socket.host to
      org.remora.group;
  exports org.remora.socket.tls to
      org.remora.apps,
      org.remora.coordination,
      org.remora.ordering;
}
