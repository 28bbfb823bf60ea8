package org.remora.byzantine.hybster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.hybster.HybsterViewChange.Content;
import org.remora.byzantine.hybster.HybsterViewChange.Link;
import org.remora.byzantine.hybster.HybsterViewChange.Prepared;
import org.remora.byzantine.hybster.HybsterViewChange.Purpose;
import org.remora.byzantine.hybster.TrustedCounter.Position;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.view.Execution;
import org.remora.byzantine.view.Packet;
import org.remora.byzantine.view.ReplicatedApplication;
import org.remora.memory.Value;

/**
 * The view changes that one replica has received. This class checks each of them, keeps the newest
 * one of each process, and computes the initial batches of a view from those of a quorum.
 */
final class ViewChanges {
  /** Upper bound for a batch's certificate and its lengths in a view change. */
  private static final int BATCH_BYTES = 128;

  /**
   * Upper bound for all that a view change contains besides batches. Most of it is for the
   * certificates of view changes: a replica can leave 1,000 views in a row that never begin.
   */
  private static final int CHANGE_BYTES = 1 << 18;

  private final ByzantineLog log;
  private final int quorum;
  private final LongToIntFunction leaders;
  private final Certifier certifier;
  private final Execution execution;
  private final ReplicatedApplication application;
  private final HybsterRules rules;

  /** By process, its view change for the highest view. */
  private final TreeMap<Integer, Change> changes = new TreeMap<>();

  /**
   * A checked view change.
   *
   * @param stable the index of the stable checkpoint in it
   */
  record Change(long view, Value encoded, Content content, Value checkpoint, long stable) {
    /** The index of the last batch that it shows. */
    long last() {
      return content.prepared().isEmpty()
          ? Math.max(stable, content.basis().last())
          : content.prepared().lastKey();
    }

    /** The batch at an index after the stable checkpoint, up to the last. */
    Value batch(long index) {
      return index <= content.basis().last()
          ? content.basis().batch(index)
          : Objects.requireNonNull(content.prepared().get(index)).batch();
    }
  }

  ViewChanges(
      ByzantineLog log,
      int quorum,
      LongToIntFunction leaders,
      Certifier certifier,
      Execution execution,
      ReplicatedApplication application,
      HybsterRules rules) {
    this.log = log;
    this.quorum = quorum;
    this.leaders = leaders;
    this.certifier = certifier;
    this.execution = execution;
    this.application = application;
    this.rules = rules;
  }

  /**
   * The size of the largest view change of a correct process: the view may have begun with a window
   * of batches, and ordered another one since. Negative if it does not fit in a long.
   */
  static long bytesMax(ByzantineLog log) {
    return 2L * log.entriesMax() * ((long) log.entryBytes() + BATCH_BYTES) + CHANGE_BYTES;
  }

  /** Keeps a VIEW_CHANGE if it is valid and the newest of its process. Returns whether it is. */
  boolean add(Packet packet) {
    int from = (int) Math.min(packet.index(), Integer.MAX_VALUE);
    Change before = changes.get(from);
    if (from < 1 || from > log.processes() || (before != null && before.view >= packet.view())) {
      return false;
    }
    Change change = checked(from, packet.view(), packet.body());
    if (change == null) {
      // Maybe from a process that has restarted, and cannot show what it has certified.
      return false;
    }
    changes.put(from, change);
    return true;
  }

  /** By process, the view changes for this view and for higher ones. */
  SortedMap<Integer, Change> atLeast(long view) {
    SortedMap<Integer, Change> found = new TreeMap<>(changes);
    found.values().removeIf(change -> change.view < view);
    return found;
  }

  /** The view changes in a NEW_VIEW; null unless all are valid and a quorum has sent them. */
  @Nullable List<Change> shownIn(Packet newView) {
    SortedMap<Integer, Value> shown = HybsterViewChange.decodeAll(newView.body(), log.processes());
    if (shown == null) {
      return null;
    }
    List<Change> all = new ArrayList<>();
    shown.forEach((from, encoded) -> {
      Change change = checked(from, newView.view(), encoded);
      if (change != null) {
        all.add(change);
      }
    });
    return all.size() < Math.max(quorum, shown.size()) ? null : all;
  }

  /**
   * Computes what a view begins with: the batches of the highest view that anybody shows. It has
   * begun with all that was committed before, and its leader's counter has certified the rest in
   * one order. So of two processes that show that view one shows a prefix of the other.
   */
  Basis basis(long ofView, List<Change> all) {
    long stable = all.stream().mapToLong(Change::stable).max().orElse(0);
    Change best = all.get(0);
    for (Change each : all) {
      long one = each.content.basis().view();
      long other = best.content.basis().view();
      boolean isHigher = rules.prefersHigherViews() ? one > other : one < other;
      if (isHigher || (one == other && each.last() > best.last())) {
        best = each;
      }
    }
    List<Value> batches = new ArrayList<>();
    for (long index = stable + 1; index <= best.last(); index++) {
      batches.add(best.batch(index));
    }
    return new Basis(ofView, stable, batches);
  }

  /** Checks a view change; null if no correct process could have sent it. */
  private @Nullable Change checked(int process, long to, Value encoded) {
    // The leader of a view sends a quorum of them in one message, and links refuse large ones.
    if (encoded.length() > bytesMax(log)) {
      return null;
    }
    HybsterViewChange change = HybsterViewChange.decode(encoded);
    Content shown = change == null ? null : Content.decode(change.content());
    Value checkpoint = shown == null ? null : execution.proven(shown.proof());
    if (change == null || shown == null || checkpoint == null || process < 1) {
      return null;
    }
    long stable = ReplicatedApplication.indexOf(checkpoint);
    Change result = new Change(to, encoded, shown, checkpoint, stable);
    return hasBegun(shown) && isShown(shown, stable) && isWhole(process, change, result)
        ? result
        : null;
  }

  /** Whether a quorum has certified what the view has begun with. */
  private boolean hasBegun(Content shown) {
    Basis began = shown.basis();
    if (began.view() == 0) {
      return began.equals(Basis.FIRST);
    }
    Value digest = began.digest();
    return shown.joined().size() >= quorum
        && shown.joined().entrySet().stream()
            .allMatch(each ->
                certifier.isCertified(
                    each.getKey(),
                    each.getValue(),
                    new Position(began.view(), 1),
                    Purpose.JOIN,
                    digest));
  }

  /** Whether the leader of that view has proposed the batches after the basis, without a gap. */
  private boolean isShown(Content shown, long stable) {
    if (stable < shown.basis().stable()) {
      return false; // It has seen that checkpoint when the view began.
    }
    long began = shown.basis().view();
    long index = Math.max(stable, shown.basis().last());
    for (Map.Entry<Long, Prepared> each : shown.prepared().entrySet()) {
      Value batch = each.getValue().batch();
      index++;
      if (each.getKey() != index
          || index > stable + log.entriesMax()
          || !certifier.isCertified(
              leaders.applyAsInt(began),
              each.getValue().certified(),
              Certifier.at(began, index),
              Purpose.ORDER,
              Statement.digest(batch))
          || !application.isValid(batch)) {
        return false;
      }
    }
    return true;
  }

  /** Whether the sender's counter has certified nothing that the view change does not show. */
  private boolean isWhole(int process, HybsterViewChange change, Change result) {
    Position before = change.chain().get(0).certified().previous();
    if (before.view() != result.content.basis().view()
        || (before.step() - 1 > Math.max(result.stable, result.last()) && rules.mustShowAll())) {
      return false;
    }
    for (Link link : change.chain()) {
      // The position determines the purpose. So a vote for a batch cannot pass as a step between
      // views.
      Position position = link.certified().position();
      boolean isStep = position.step() == (link.purpose() == Purpose.LEAVE ? 0 : 1);
      if (!link.certified().previous().equals(before)
          || link.purpose() == Purpose.ORDER
          || !isStep
          || !certifier.isCertified(
              process, link.certified(), position, link.purpose(), link.digest())) {
        return false;
      }
      before = position;
    }
    Link last = change.chain().get(change.chain().size() - 1);
    return before.equals(new Position(result.view, 0))
        && last.digest().equals(Statement.digest(change.content()));
  }
}
