package org.remora.byzantine.log;

import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;

/**
 * Holds one process's state for one epoch. In each epoch the process has one of three roles: it is
 * the {@link Leader}, a signer of the leader's entries ({@link Cosigner}), or a passive follower.
 * This class passes the epoch's messages to the object for that role. The role ends with the epoch.
 */
final class Epoch {
  private final Core core;
  final long number;

  /** The leader; 0 in epoch 0, which has none. */
  final int leader;

  final ProcessSet actives;
  final SignatureCollector signatures;
  final Proposals proposals;
  private final EpochChange change;
  private boolean begun;

  /** The index with which the epoch begins; 0 until this process has determined it. */
  private long beginning;

  /** Null unless this process signs as an active and does not lead. */
  final @Nullable Cosigner cosigner;

  /** Null unless this process leads. */
  final @Nullable Leader leading;

  Epoch(Core core, long number) {
    this.core = core;
    this.number = number;
    leader = number == 0 ? 0 : core.sets.leader(number);
    actives = number == 0 ? ProcessSet.none() : core.sets.actives(number);
    signatures = new SignatureCollector(core, this);
    proposals = new Proposals(core, this);
    change = new EpochChange(core, this);
    leading = leader == core.self ? new Leader(core, this) : null;
    cosigner = leading == null && actives.contains(core.self) ? new Cosigner(core, this) : null;
  }

  void begin() {
    change.begin();
  }

  void leave() {
    change.cancel();
  }

  /** The marks were read at a majority of memories, all of them in this epoch. */
  void arrived() {
    if (cosigner != null) {
      cosigner.arrived();
    }
    if (leading != null) {
      leading.arrived();
    }
  }

  /** This process has found out in which epochs it may sign. */
  void maySign() {
    if (cosigner != null) {
      cosigner.beginIfReady();
    }
    if (leading != null) {
      leading.beginIfReady();
    }
  }

  /** This process, an active, has determined the history with which the epoch begins. */
  void beginsAt(long index) {
    beginning = index;
  }

  /**
   * The index up to which the history is settled in this epoch: by a decision, by a certificate, or
   * because the epoch begins with it. Later entries are limited relative to this index. The last
   * decided one may be far behind: this process may have missed decisions, and earlier epochs may
   * have ended before theirs.
   */
  long settled() {
    LogHead shown = core.mark.shown();
    long certified = shown.epoch() == number ? shown.index() : 0;
    return Math.max(core.decided.index, Math.max(beginning, certified));
  }

  /** A certificate of this epoch was seen. */
  void begun() {
    begun = true;
  }

  boolean hasBegun() {
    return begun;
  }

  /** Looks for decided entries in the marks, without the leader's help. */
  void catchUp() {
    change.catchUp();
  }

  void received(int from, Message message) {
    switch (message.kind()) {
      case INPUT -> {
        if (leading != null) {
          leading.report(from, message);
        }
      }
      case START -> {
        if (cosigner != null && from == leader) {
          cosigner.start(message);
        }
      }
      case PROPOSE -> {
        if (leading == null && from == leader) {
          proposals.add(message);
        }
      }
      case SIGNED -> {
        if (actives.contains(from) && from != leader) {
          signatures.add(from, message.head(), message.signature());
        }
      }
      default ->
          throw new AssertionError("an Epoch does not handle this kind of message: " + message);
    }
  }

  /** A newer checkpoint is stable, so more entries may be signed. */
  void stable() {
    if (leading != null) {
      core.mark.write();
      leading.append();
    }
    if (cosigner != null) {
      cosigner.retry();
    }
  }

  /** More entries are decided here. */
  void decided() {
    if (leading != null) {
      leading.append();
    }
    if (cosigner != null) {
      cosigner.decided();
    }
  }
}
