/** The admin port of a member, its client, and the HTTP server that services add routes to. */
// Micrometer has only automatic modules, and AdminServer takes one of its types.
// The modules of the qualified export are compiled later.
@SuppressWarnings({"module", "requires-automatic", "requires-transitive-automatic"})
module org.remora.admin {
  requires transitive org.remora.crash;
  requires transitive org.remora.group;
  requires transitive org.remora.memory;
  requires static transitive org.jspecify;
  requires transitive com.fasterxml.jackson.core;
  requires transitive java.net.http;
  requires transitive micrometer.core;
  requires io.netty.buffer;
  requires io.netty.codec;
  requires io.netty.codec.http;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires micrometer.registry.prometheus;
  requires org.slf4j;

  exports org.remora.admin;
  exports org.remora.admin.text to
      org.remora.apps,
      org.remora.ordering;
}
