package org.remora.byzantine.log.epoch;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.state.History;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Collects signatures over a prefix of the log until they form a certificate. In each epoch, a
 * fixed set of f + 1 processes signs, and a certificate needs all of them. The signatures are
 * verified only when the certificate is made. For each log index, only the first signature from
 * each process counts.
 *
 * <p>The leader writes log entries to a ring buffer of R entries in the memories. It may decide an
 * entry before the entry has a certificate, but it may overwrite the entry only once a certificate
 * covers it. So signatures can still be needed for an entry that is already decided.
 *
 * <p>To bound memory use, signatures are kept only for a window of indexes. Let S be the highest
 * index that this process knows to be decided, covered by a certificate, or carried over from
 * earlier epochs ({@link EpochState#settled}). The window runs from S − R to S + 3·R.
 *
 * <p>Signatures before the window are not needed: a correct leader writes entry S only after a
 * certificate covers entry S − R, whose place in the ring it takes. Signatures after the window
 * arrive only if this process lags far behind, or if their sender is Byzantine. A process that lags
 * so far catches up faster by reading certificates from the memories.
 */
public final class SignatureCollector extends ReplicaPart {
  private final EpochState epoch;
  private final History history;
  private final CertificateWriter mark;
  private final CertificateRelay relay;
  private final Runnable added;

  /** By index and process. */
  private final TreeMap<Long, SortedMap<Integer, Share>> byIndex = new TreeMap<>();

  /**
   * A collector for one epoch.
   *
   * @param added runs after each signature that may be of use
   */
  SignatureCollector(
      Context context,
      EpochState epoch,
      History history,
      CertificateWriter mark,
      CertificateRelay relay,
      Runnable added) {
    super(context);
    this.epoch = epoch;
    this.history = history;
    this.mark = mark;
    this.relay = relay;
    this.added = added;
  }

  private record Share(Value hash, Value signature) {}

  void add(int process, LogHead head, Value signature) {
    // A correct leader is at most one ring ahead of the other actives' signatures. So no active
    // needs older ones.
    long settled = epoch.settled();
    long oldest = settled - config.ring();
    byIndex.headMap(oldest, false).clear();
    if (head.isAbove(mark.shown())
        && head.index() >= oldest
        && head.index() <= settled + 3L * config.ring()) {
      byIndex
          .computeIfAbsent(head.index(), i -> new TreeMap<>())
          .putIfAbsent(process, new Share(head.hash(), signature));
      added.run();
    }
  }

  /** Adds a checked signature in place of any other of that process and index. */
  void replace(int process, LogHead head, Value signature) {
    SortedMap<Integer, Share> shares = byIndex.get(head.index());
    if (shares != null) {
      shares.remove(process);
    }
    add(process, head, signature);
  }

  /** The number of indexes for which signatures are kept. */
  public int size() {
    return byIndex.size();
  }

  /** The signature of a process over a head, unchecked; null if it has not arrived. */
  @Nullable Value signature(int process, LogHead head) {
    SortedMap<Integer, Share> shares = byIndex.get(head.index());
    Share share = shares == null ? null : shares.get(process);
    return share != null && share.hash.equals(head.hash()) ? share.signature : null;
  }

  /**
   * Makes a certificate for the longest possible history that is held here, and writes it to this
   * process's mark.
   */
  public void show() {
    for (Map.Entry<Long, SortedMap<Integer, Share>> each : byIndex.descendingMap().entrySet()) {
      long index = each.getKey();
      SortedMap<Integer, Share> shares = each.getValue();
      Share leaders = shares.get(epoch.leader);
      if (leaders != null
          && history.find(leaders.hash) != null
          && show(new LogHead(epoch.number, index, leaders.hash), shares)) {
        byIndex.headMap(index, true).clear();
        return;
      }
    }
  }

  /** The other actives that have not validly signed what the leader has signed at an index. */
  ProcessSet lacking(long index) {
    SortedMap<Integer, Share> shares = byIndex.getOrDefault(index, Collections.emptySortedMap());
    Share leaders = shares.get(epoch.leader);
    if (leaders == null) {
      return ProcessSet.none();
    }
    LogHead head = new LogHead(epoch.number, index, leaders.hash);
    Roster roster = Roster.attachedTo(leaders.signature);
    IntPredicate hasSigned =
        signer -> {
          Value signature = signature(signer, head);
          return signature != null
              && Roster.attachedTo(signature).equals(roster)
              && proofs.isSigned(signer, head, signature);
        };
    return ProcessSet.of(epoch.cosigners.stream().filter(hasSigned.negate()).toArray());
  }

  private boolean show(LogHead head, SortedMap<Integer, Share> shares) {
    Roster roster = Roster.attachedTo(Objects.requireNonNull(shares.get(epoch.leader)).signature);
    SortedMap<Integer, Value> signatures = new TreeMap<>();
    for (Map.Entry<Integer, Share> each : shares.entrySet()) {
      if (each.getValue().hash.equals(head.hash())
          && Roster.attachedTo(each.getValue().signature).equals(roster)) {
        signatures.put(each.getKey(), each.getValue().signature);
      }
    }
    if (signatures.size() < rules.signers(epoch.actives.size())) {
      return false;
    }
    for (Map.Entry<Integer, Value> each : signatures.entrySet()) {
      if (!proofs.isSigned(each.getKey(), head, each.getValue())) {
        peers.guilty(each.getKey(), Finding.Guilt.FALSE_STEP);
        shares.remove(each.getKey());
        return false;
      }
    }
    relay.made(proofs.certificate(head, signatures), head);
    return true;
  }
}
