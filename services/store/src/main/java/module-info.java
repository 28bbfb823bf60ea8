/** A key-value store on the replicated logs, with its HTTP server and client. */
// Micrometer has only automatic modules, and StoreServer takes one of its types.
// The module of the qualified exports is compiled later.
@SuppressWarnings({"requires-automatic", "requires-transitive-automatic", "module"})
module org.remora.store {
  requires transitive org.remora.admin;
  requires transitive org.remora.byzantine;
  requires transitive org.remora.crash;
  requires transitive org.remora.group;
  requires transitive org.remora.memory;
  requires static transitive org.jspecify;
  requires tools.jackson.core;
  requires transitive java.net.http;
  requires transitive micrometer.core;
  requires org.pcollections;
  requires org.remora.socket;

  exports org.remora.store;
  exports org.remora.store.backup;
  exports org.remora.store.byzantine;
  exports org.remora.store.byzantine.server to
      org.remora.apps;
  exports org.remora.store.machine to
      org.remora.apps;
}
