package org.remora.byzantine.log.learner;

import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a learner's checked machine with stable checkpoints, and replaces a state that differs.
 *
 * <p>The learner hashes its state at the checkpoints that the number of entries or the machine
 * triggers, and skips some to stay near 3% of its time. It polls for the stable proof. If its state
 * differs, it logs an error, fetches the stable state, and applies the later entries again.
 */
final class StateCheck {
  private static final Logger LOG = LoggerFactory.getLogger(Learner.class);

  /** The pause after hashing a state, as a multiple of the time that it took. */
  private static final int PAUSE_FACTOR = 32;

  private static final int HASHES_MAX = 64;

  /** The polls for one proof. Their pauses double, from 1/32 of a timeout. */
  private static final int POLLS_MAX = 12;

  private final Config config;
  private final Clock clock;
  private final RequestExecutor executor;
  private final StateFetcher states;
  private final IntConsumer askForProof;

  /** The own states that wait for a proof, by index. */
  private final TreeMap<Long, Checkpoint> own = new TreeMap<>();

  private long hashesAt = Long.MIN_VALUE;
  private int polls;
  private int asked;
  private Clock.@Nullable Timer timer;
  private String difference = "";

  StateCheck(
      Config config,
      Clock clock,
      RequestExecutor executor,
      StateFetcher states,
      IntConsumer askForProof) {
    this.config = config;
    this.clock = clock;
    this.executor = executor;
    this.states = states;
    this.askForProof = askForProof;
  }

  /** An entry was applied. A learner cannot know the checkpoints that bytes trigger. */
  void applied(long index, Value history) {
    boolean isDue = index % config.checkpointEvery() == 0 || executor.checks.wantsState();
    if (!isDue
        || !executor.checks.exist()
        || index < states.newestIndex()
        || clock.now() < hashesAt) {
      return;
    }
    long began = clock.now();
    try {
      own.put(
          index, Snapshot.of(index, history, executor.capture(), config.chunkBytes()).checkpoint);
    } catch (Throwable thrown) { // user code: a capture changes nothing
      difference = "its state after entry " + index + " cannot be compared: " + thrown;
      LOG.warn("learner: {}", difference);
    }
    hashesAt = clock.now() + PAUSE_FACTOR * (clock.now() - began);
    if (own.size() > HASHES_MAX) {
      own.pollFirstEntry();
    }
    polls = 0;
    compare();
    pollLater();
  }

  private void pollLater() {
    if (timer == null && !own.isEmpty() && polls < POLLS_MAX) {
      timer = clock.after((config.patienceNanos() / 32) << polls++, this::poll);
    }
  }

  private void poll() {
    timer = null;
    if (!own.isEmpty()) {
      do {
        asked = asked % config.processes() + 1; // in turns, because a liar may withhold the proof
      } while (config.removed().contains(asked));
      askForProof.accept(asked);
      pollLater();
    }
  }

  /** Compares with the newest proven checkpoint. One of its signers is correct. */
  void compare() {
    Checkpoint hashed = own.get(states.newestIndex());
    own.headMap(states.newestIndex(), true).clear();
    if (hashed != null && hashed.equals(states.stable())) {
      difference = "";
    } else if (hashed != null) {
      difference =
          "its state after entry "
              + hashed.index()
              + " differed from that of the replicas, so it may have answered wrongly. Commands"
              + " must be deterministic, and a learner must run the replicas' program";
      LOG.error("the learner fetches the state again: {}", difference);
      states.replace();
    }
  }

  /** The last difference, until a later state agrees; else empty. */
  String difference() {
    return difference;
  }

  /** Forgets the own states, and polls no more. */
  void clear() {
    own.clear();
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
