package org.remora.byzantine.paxos;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.broadcast.Protocol;
import org.remora.byzantine.broadcast.ReplayedProcess;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.crash.Consensus;
import org.remora.crash.Instance;
import org.remora.memory.Value;

/**
 * Adapts the crash-tolerant Paxos of {@code org.remora.crash} to the interface {@link Protocol}.
 * Through that interface, the algorithm Robust Backup [ABGMZ19, section 4.1] runs Paxos unchanged
 * and makes it tolerate Byzantine faults: processes replay and check each other's steps.
 */
public final class PaxosProtocol implements Protocol {
  private final ByzantineInstance instance;
  private final RecordedOmega omega = new RecordedOmega();
  private final Consensus paxos;
  private final Consumer<Value> decided;
  private boolean wanted;
  private boolean proposed;

  /** Starts Paxos on a replayed process. {@code decided} gets the decision. */
  public PaxosProtocol(
      ReplayedProcess process,
      ByzantineInstance instance,
      ByzantineRules rules,
      Consumer<Value> decided) {
    this.instance = instance;
    this.decided = decided;
    // The number is always 1, because the channels belong to this instance's own trusted links.
    Instance inner = new Instance(1, instance.valueBytes(), instance.timing().paxos());
    paxos = rules.joinPaxos(process, omega, inner);
    process.settle();
  }

  @Override
  public boolean local(Value what) {
    LocalEvent event = LocalEvent.decode(what, instance);
    if (event instanceof LocalEvent.Leader named) {
      omega.name(named.leader());
    } else if (event instanceof LocalEvent.Want && !wanted) {
      wanted = true;
      whenDecided(paxos.decision());
    } else if (event instanceof LocalEvent.Input input && !proposed) {
      proposed = true;
      propose(input.value());
    } else {
      // Each event is accepted once. Repetitions would only accumulate at the processes that replay
      // them.
      return false;
    }
    return true;
  }

  /** Ω of this protocol, for a protocol around it that handles the leader events itself. */
  RecordedOmega omega() {
    return omega;
  }

  void propose(Value value) {
    whenDecided(paxos.propose(value));
  }

  private void whenDecided(CompletableFuture<Value> decision) {
    // The future completes on the event loop, while this protocol handles an event.
    CompletableFuture<Void> told = decision.thenAccept(decided);
    if (told.isCompletedExceptionally()) {
      throw new IllegalStateException(
          "unexpected exception in Paxos, or in the callback for its decision");
    }
  }
}
