package org.remora.byzantine.log.core;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.state.History.Node;

/**
 * The invariants of one correct replica. They hold between any two steps of its event loop until it
 * stops, whatever the other replicas do. Some compare with the previous check, so an object watches
 * one run of one replica. The simulator checks after every step; a replica in production never
 * does.
 */
public final class Invariants {
  private final Core core;
  private final Config config;

  // As of the previous check.
  private Node decided;
  private long epoch;
  private long stable;
  private LogHead certified;
  private @Nullable Node signed;

  private @Nullable String violation;

  /** Watches a replica from its present state on. */
  public Invariants(Core core) {
    this.core = core;
    config = core.context.config();
    decided = core.history.decided();
    certified = core.mark.shown();
  }

  /** Checks the replica. Returns the first invariant that was ever found broken, or null. */
  public @Nullable String check() {
    if (violation == null && core.status.applies()) {
      checkLog();
      checkCheckpoints();
      checkEpoch();
      checkSigning();
      checkBounds();
      decided = core.history.decided();
      epoch = core.status.epoch();
      stable = core.checkpoints.index();
      certified = core.mark.shown();
      signed = core.epoch().lastSigned();
    }
    return violation;
  }

  private void checkLog() {
    Node now = core.history.decided();
    require(continues(now, decided), "the decided history only grows");
    require(core.history.find(now.hash) == now, "the decided history is held");
    require(core.executor.lastApplied() == now.index, "exactly the decided entries are applied");
    require(core.executor.end() <= now.index, "only a decided entry ends the log");
  }

  private void checkCheckpoints() {
    long index = core.checkpoints.index();
    long first = core.history.root().index;
    long last = core.history.decided().index;
    Checkpoint checkpoint = core.checkpoints.stable();
    Snapshot newest = core.checkpoints.newest();
    require(index >= stable, "the stable checkpoint never goes back");
    require(first <= index, "only entries before the stable checkpoint are discarded");
    require(
        checkpoint == null || index > last || core.history.find(checkpoint.history()) != null,
        "the stable checkpoint lies on the decided history");
    require(
        newest == null || newest.checkpoint.index() <= last, "a kept state is of decided entries");
    require(core.mark.provenStable() <= index, "the marks prove no unknown checkpoint");
  }

  private void checkEpoch() {
    long now = core.status.epoch();
    require(now >= epoch, "the epoch never goes back");
    require(core.votes.own() >= now, "the replica has voted for its epoch or a later one");
    require(!certified.isAbove(core.mark.shown()), "the certificate in the mark never goes back");
    require(core.mark.shown().epoch() <= now, "the mark is of no later epoch");
  }

  private void checkSigning() {
    Node now = core.epoch().lastSigned();
    if (now == null) {
      return;
    }
    long number = core.status.epoch();
    require(core.status.maySignIn(number), "no two runs sign in one epoch");
    require(
        number > epoch || signed == null || continues(now, signed),
        "the signed history only grows within an epoch");
    if (now.index > core.epoch().beginning()) {
      require(
          now.index <= core.checkpoints.index() + config.entriesMax(),
          "at most entriesMax entries are signed after the stable checkpoint");
      require(
          !core.status.leads() || now.index <= core.mark.covered() + config.ring(),
          "the leader overwrites only entries that its marks cover");
    }
  }

  private void checkBounds() {
    long passed = Math.min(core.checkpoints.index(), core.history.decided().index);
    require(
        passed - core.history.root().index < (long) config.entriesMax() + config.checkpointEvery(),
        "old entries are discarded");
    require(
        core.checkpoints.size() <= (long) config.checkpointsMax() + config.processes(),
        "old states are discarded");
    require(
        core.epoch().signatures.size() <= 4L * config.ring() + 1,
        "signatures are kept for at most four rings of entries");
    require(
        core.fetcher.size() <= config.processes() + 2,
        "one history is fetched for each report, and two for the replica itself");
    require(
        core.epoch().proposals.waiting() <= 3L * config.ring(),
        "at most three rings of proposals wait");
    for (int source = 1; source <= config.processes() + config.clients(); source++) {
      require(
          source == core.context.self()
              || core.requests.bytesFrom(source) < config.waitingBytes() + config.entryBytes(),
          "the requests from a source exceed its quota by less than one entry");
    }
  }

  /** Whether one history is or continues another, as far as its entries are still held. */
  private static boolean continues(Node longer, Node shorter) {
    Node prefix = longer.upTo(shorter.index);
    return prefix.index > shorter.index || prefix.hash.equals(shorter.hash);
  }

  private void require(boolean holds, String invariant) {
    if (!holds && violation == null) {
      violation =
          "replica "
              + core.context.self()
              + " breaks the invariant \""
              + invariant
              + "\" in epoch "
              + core.status.epoch()
              + ", with entries decided up to "
              + core.history.decided().index
              + " and a stable checkpoint at "
              + core.checkpoints.index();
    }
  }
}
