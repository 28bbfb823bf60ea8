/** Consensus that tolerates Byzantine processes, of which there are fewer than half. */
@SuppressWarnings("module") // the modules of the qualified exports are compiled later
module org.remora.byzantine {
  requires transitive org.remora.memory;
  requires transitive org.remora.crash;
  requires static transitive org.jspecify;
  requires org.bouncycastle.provider;
  requires org.slf4j;

  exports org.remora.byzantine;
  exports org.remora.byzantine.broadcast to
      org.remora.checking;
  exports org.remora.byzantine.cheapquorum to
      org.remora.checking;
  exports org.remora.byzantine.common to
      org.remora.checking;
  exports org.remora.byzantine.hybster;
  exports org.remora.byzantine.jca to
      org.remora.ordering;
  exports org.remora.byzantine.keys;
  exports org.remora.byzantine.log;
  exports org.remora.byzantine.log.catchup to
      org.remora.checking;
  exports org.remora.byzantine.log.context to
      org.remora.checking;
  exports org.remora.byzantine.log.core to
      org.remora.checking;
  exports org.remora.byzantine.log.epoch to
      org.remora.checking;
  exports org.remora.byzantine.log.format to
      org.remora.checking;
  exports org.remora.byzantine.log.memory to
      org.remora.checking;
  exports org.remora.byzantine.log.request to
      org.remora.checking;
  exports org.remora.byzantine.log.rules to
      org.remora.checking;
  exports org.remora.byzantine.log.spi to
      org.remora.checking,
      org.remora.group;
  exports org.remora.byzantine.log.state to
      org.remora.checking;
  exports org.remora.byzantine.log.tools to
      org.remora.admin,
      org.remora.group;
  exports org.remora.byzantine.paxos to
      org.remora.checking;
  exports org.remora.byzantine.pbft;
  exports org.remora.byzantine.replica;

  uses org.remora.byzantine.log.spi.LiarProvider;
}
