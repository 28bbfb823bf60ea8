package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.context.LogContext;

/**
 * Delays linearizable reads until the leader has confirmed that it still leads. The confirmation is
 * a <em>probe</em>: a write that a majority of the memories acknowledges. One probe is in flight at
 * a time, and serves all reads that arrived before it began.
 */
final class ReadBarrier {
  private final LogContext core;
  private final LeaderTerm term;
  private final List<MemoryReplicator> replicators;
  private final int quorum;

  /** Reads that wait for the next probe, and for the one under way. */
  private List<Runnable> readsNext = new ArrayList<>();

  private List<Runnable> readsNow = new ArrayList<>();

  private long probe;

  private int probeAcks;

  /** Reads that wait until the adopted entries are decided. */
  private final List<Runnable> readsLater = new ArrayList<>();

  ReadBarrier(LogContext core, LeaderTerm term, List<MemoryReplicator> replicators, int quorum) {
    this.core = core;
    this.term = term;
    this.replicators = replicators;
    this.quorum = quorum;
  }

  /**
   * Runs {@code ready} once it is certain that this process still led after this call. From then
   * on, the state after all entries decided now may answer a read.
   *
   * <p>Why. Assume that a leader with a higher number had decided something before this call. It
   * had acquired the permission of a majority, and left its promise there. One of those memories
   * acknowledges the probe, a write that takes effect after this call. So this term acquired the
   * permission there after the other leader. But then its takeover found the other's promise, and
   * gave up. As for the entries: those decided in earlier terms were adopted, and this method waits
   * for them; those decided in this term are known.
   */
  void read(Runnable ready) {
    if (core.rules().readsAwaitAdopted() && core.decided() < term.top()) {
      readsLater.add(() -> read(ready));
      return;
    }
    if (!core.rules().probes()) {
      ready.run();
      return;
    }
    readsNext.add(ready);
    if (readsNow.isEmpty()) {
      beginProbe();
    }
  }

  private void beginProbe() {
    if (readsNext.isEmpty()) {
      return;
    }
    readsNow = readsNext;
    readsNext = new ArrayList<>();
    probe++;
    probeAcks = 0;
    for (int i = 0; i < replicators.size(); i++) {
      replicators.get(i).probe(probe);
    }
  }

  /** A memory has acknowledged the probe with this number. */
  void probed(long number) {
    if (number != probe || readsNow.isEmpty() || ++probeAcks < quorum) {
      return;
    }
    List<Runnable> reads = readsNow;
    readsNow = new ArrayList<>();
    reads.forEach(Runnable::run);
    if (!term.isOver() && readsNow.isEmpty()) {
      beginProbe();
    }
  }

  /** The number of the last probe that was begun; 0 for none. */
  long lastProbe() {
    return probe;
  }

  /** Entries were decided: continues the reads that waited for the adopted ones. */
  void decided() {
    if (!readsLater.isEmpty() && core.decided() >= term.top()) {
      List<Runnable> reads = new ArrayList<>(readsLater);
      readsLater.clear();
      reads.forEach(Runnable::run);
    }
  }
}
