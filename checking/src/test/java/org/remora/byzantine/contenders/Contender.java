package org.remora.byzantine.contenders;

import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;

/** A common interface to PBFT and Hybster, so that they can share test code. */
public interface Contender {
  /** The settings. */
  ByzantineLog log();

  /**
   * Starts a replica.
   *
   * @param lies whether the process is Byzantine
   */
  ViewReplica join(ProcessContext process, StateMachine machine, boolean lies);

  /** Creates a client. */
  ByzantineClient client(int number, ProcessContext process, ByzantineClient.Connections links);
}
