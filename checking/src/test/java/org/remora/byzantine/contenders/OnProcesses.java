package org.remora.byzantine.contenders;

import java.util.function.UnaryOperator;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;

/**
 * Wraps the process of each replica of a protocol, so that a test can observe or limit it.
 *
 * @param change gets the process of a replica, and returns the one that the replica uses
 */
public record OnProcesses(Contender contender, UnaryOperator<ProcessContext> change)
    implements Contender {
  @Override
  public ByzantineLog log() {
    return contender.log();
  }

  @Override
  public ViewReplica join(ProcessContext process, StateMachine machine, boolean lies) {
    return contender.join(change.apply(process), machine, lies);
  }

  @Override
  public ByzantineClient client(
      int number, ProcessContext process, ByzantineClient.Connections links) {
    return contender.client(number, process, links);
  }
}
