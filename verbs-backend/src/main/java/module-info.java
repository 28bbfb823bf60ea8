/** Memories on one-sided RDMA READ and WRITE, and channels over SEND and RECV. */
@SuppressWarnings({
  "requires-automatic", // DiSNI has no module name: its jar must be disni-VERSION.jar
  "module" // the command is compiled later
})
module org.remora.verbs {
  requires transitive org.remora.memory;
  requires transitive org.remora.runtime;
  requires static transitive org.jspecify;
  requires disni;
  requires org.slf4j;

  exports org.remora.verbs;
  exports org.remora.verbs.channel;
  exports org.remora.verbs.nic to
      org.remora.apps;
}
