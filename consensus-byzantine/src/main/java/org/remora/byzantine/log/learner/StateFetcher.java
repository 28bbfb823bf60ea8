package org.remora.byzantine.log.learner;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.catchup.ChunkFetcher;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the state of a stable checkpoint for a learner, onto the heap. One of the checkpoint's n
 * − f signers is correct, and has decided its history.
 */
final class StateFetcher extends ChunkFetcher {

  private final Config config;
  private final ByzantineLogRules rules;
  private final Proofs proofs;
  private final Sources sources;
  private final Reports reports;
  private final Consumer<Snapshot> installer;

  /** The newest checkpoint that a replica has proven; null if there is none. */
  private @Nullable Checkpoint stable;

  /** Whether the learner's state is wrong, so that it needs even a state that is not ahead. */
  private boolean replaces;

  StateFetcher(
      Config config,
      Clock clock,
      ByzantineLogRules rules,
      Proofs proofs,
      Sources sources,
      Reports reports,
      Consumer<Snapshot> installer) {
    super(config, clock, 0, rules.holds(Rule.CHECKS_CHUNKS));
    this.config = config;
    this.rules = rules;
    this.proofs = proofs;
    this.sources = sources;
    this.reports = reports;
    this.installer = installer;
  }

  /** A replica has sent the proof of a stable checkpoint. Any input is safe. */
  void shown(int replica, Value proof) {
    Certificate certificate = Certificate.decode(proof, Checkpoint.BYTES, config.processes());
    Checkpoint claimed = certificate == null ? null : Checkpoint.decode(certificate.content());
    if (claimed != null && stable != null && claimed.index() <= stable.index()) {
      return;
    }
    if (claimed == null
        || (rules.holds(Rule.PROVES_LEARNED_STATES) && proofs.stable(proof) == null)) {
      sources.accuse(replica, "a false checkpoint");
    } else {
      stable = claimed;
    }
  }

  /** Whether a stable checkpoint is ahead of the learner. */
  boolean isAhead() {
    return stable != null && stable.index() > reports.index();
  }

  /** The index of the newest proven checkpoint; 0 if there is none. */
  long newestIndex() {
    return stable == null ? 0 : stable.index();
  }

  /** Starts a transfer, unless one is under way or would not help. */
  void begin() {
    if (isAhead() || replaces) {
      start();
    }
  }

  /** Fetches the stable state, although the learner has passed it. */
  void replace() {
    replaces = true;
    end(); // A transfer of an older state may be under way.
    begin();
  }

  boolean replaces() {
    return replaces;
  }

  @Nullable Checkpoint stable() {
    return stable;
  }

  @Override
  protected void choose(int replica) {
    aim(replica, stable);
  }

  @Override
  protected void ask(int replica, Checkpoint wanted, int chunk) {
    if (wanted.index() <= reports.index() && !replaces) {
      end(); // The entries have arrived after all.
      return;
    }
    sources.ask(
        replica,
        Poll.Kind.CHUNK,
        wanted.index(),
        chunk,
        (answer, from) -> check(from, wanted.index(), chunk, answer));
  }

  @Override
  protected void lied(int replica) {
    sources.accuse(replica, "a false part of a state");
  }

  @Override
  protected Sink open(Checkpoint checkpoint) {
    return collecting(chunks -> {
      if (checkpoint.index() > reports.index() || replaces) {
        replaces = false;
        installer.accept(Snapshot.of(checkpoint, chunks));
      }
    });
  }
}
