/** The host of a service, its admin port, and the clients of that port. */
// Micrometer has only automatic modules, and AdminServer takes one of its types.
// The modules of the qualified exports are compiled later.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic", "module"})
module org.remora.admin {
  requires transitive org.remora.crash;
  requires transitive org.remora.group;
  requires transitive org.remora.memory;
  requires static transitive org.jspecify;
  requires transitive tools.jackson.core;
  requires transitive java.net.http;
  requires transitive micrometer.core;
  requires static io.netty.buffer; // Netty is copied into the jar
  requires static io.netty.codec;
  requires static io.netty.codec.http;
  requires static io.netty.common;
  requires static io.netty.handler;
  requires static io.netty.transport;
  requires static jdk.jfr; // this and the next two for the copy of Netty in the jar
  requires jdk.unsupported;
  requires java.logging;
  requires micrometer.registry.prometheus;
  requires org.slf4j;
  requires static org.remora.byzantine;

  exports org.remora.admin;
  exports org.remora.admin.text to
      org.remora.apps,
      org.remora.ordering,
      org.remora.store;
  exports org.remora.admin.signed to
      org.remora.apps,
      org.remora.store;
  exports org.remora.admin.spi to
      org.remora.apps,
      org.remora.ordering;

  provides org.remora.group.spi.HostProvider with
      org.remora.admin.embedded.EmbeddedHosts;
}
