/** Starts the members of a replicated service. */
@SuppressWarnings({
  "requires-automatic", // Micrometer is one, and only for those who bring it
  "module" // the command is compiled later
})
module org.remora.group {
  requires transitive org.remora.crash;
  requires transitive org.remora.socket;
  requires static transitive org.jspecify;
  requires static org.remora.byzantine;
  requires static org.remora.sim;
  requires static org.remora.topology;
  requires static org.remora.verbs;
  requires static micrometer.core;
  requires static java.desktop; // this and the next three for the copy of Jackson in the jar
  requires static java.sql; // also for the exceptions of a Database
  requires java.xml;
  requires java.logging;
  requires static tools.jackson.databind; // this and the next are copied into the jar
  requires static tools.jackson.dataformat.cbor;
  requires org.remora.migrate;
  requires org.slf4j;
  requires org.snakeyaml.engine;

  exports org.remora.group;
  exports org.remora.group.sparse;
  exports org.remora.group.config to
      org.remora.admin,
      org.remora.apps,
      org.remora.ordering,
      org.remora.store;
  exports org.remora.group.spi to
      org.remora.admin;

  uses org.remora.group.spi.HostProvider;
}
