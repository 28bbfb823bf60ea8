/** A coordination service for clients of ZooKeeper. */
@SuppressWarnings("module") // the command is compiled later
module org.remora.coordination {
  requires transitive org.remora.crash;
  requires transitive org.remora.group;
  requires transitive org.remora.memory;
  requires static transitive org.jspecify;
  requires transitive org.remora.socket;
  requires java.security.jgss;
  requires java.security.sasl;
  requires jdk.management;
  requires org.slf4j;
  requires static org.junit.jupiter.api;

  exports org.remora.coordination;
  exports org.remora.coordination.migrate to
      org.remora.apps;
}
