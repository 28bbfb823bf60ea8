package org.remora.byzantine.pbft;

import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;

/** Adapts PBFT, with given settings and rules, to the tests that it shares with Hybster. */
record PbftContender(Pbft pbft, PbftRules rules) implements Contender {
  PbftContender(ByzantineLog log) {
    this(new Pbft(log), PbftRules.KEPT);
  }

  @Override
  public ByzantineLog log() {
    return pbft.log();
  }

  @Override
  public ViewReplica join(ProcessContext process, StateMachine machine, boolean lies) {
    return pbft.join(process, machine, rules);
  }

  @Override
  public ByzantineClient client(
      int number, ProcessContext process, ByzantineClient.Connections links) {
    return pbft.client(number, process.signer(), 1, process.clock(), links);
  }
}
