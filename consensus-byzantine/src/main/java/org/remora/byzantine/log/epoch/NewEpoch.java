package org.remora.byzantine.log.epoch;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.catchup.HistoryFetcher;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Computes the prefix of the log with which a new epoch must begin.
 *
 * <p>That prefix must include every entry that was decided in earlier epochs. In each epoch, a
 * fixed set of f + 1 processes signs the log: the leader and f others. Their signatures over one
 * prefix are a certificate. A leader may decide an entry before the others have signed it. So the
 * decided log can go on beyond the last certificate, with entries that only the leader has signed.
 * These entries are the <em>tail</em>.
 *
 * <p>When a process enters the new epoch, it sends the new leader a report ({@link EpochReport}).
 * The report holds the highest certificate that the process has found, and says where the tail
 * after it ends. Certificates are ranked by epoch, then by the length of the prefix.
 *
 * <p>The new leader takes f + 1 reports and fetches the entries from their senders. It picks the
 * highest certificate in the reports. It extends that certificate's prefix by the longest reported
 * tail that continues the prefix and is from the same epoch. It then sends the reports to the other
 * signers of the new epoch. They repeat the computation to check it: the same reports always give
 * the same prefix.
 */
final class NewEpoch extends ReplicaPart {
  private final History history;
  private final HistoryFetcher fetcher;

  NewEpoch(Context context, History history, HistoryFetcher fetcher) {
    super(context);
    this.history = history;
    this.fetcher = fetcher;
  }

  /**
   * For the leader: fetches the histories that a report names, from the process that sent it. The
   * report must be {@linkplain Proofs#isGood good}.
   *
   * @param held runs once the histories are held, if the last one continues the certified one and
   *     every request in it is proven. Otherwise the leader must not use the report, because the
   *     actives could not check it
   */
  void hold(EpochReport report, Runnable held) {
    LogHead certified = certified(report);
    LogHead last = report.last();
    ProcessSet holders = ProcessSet.of(report.process());
    fetcher.hold(
        certified,
        holders,
        from -> {
          if (from == null) {
            return; // The epoch is over: a later one has decided something else.
          }
          fetcher.hold(
              last,
              from.index,
              holders,
              to -> {
                if (to == null) {
                  return;
                }
                if (to.hash.equals(last.hash()) && to.index != last.index()) {
                  peers.guilty(report.process(), Finding.Guilt.FALSE_STEP);
                } else if (to.continues(from) && isProven(from, to, last)) {
                  held.run();
                }
              });
        });
  }

  /**
   * For another active: fetches from the leader the histories that determine the beginning. These
   * are the one of the highest certificate, and the longer ones of the same epoch. A correct leader
   * holds them. It may have discarded the others.
   *
   * @param reports the leader's reports, all of them {@linkplain Proofs#isGood good}
   * @param held runs once {@link #of} can be called: each of those histories is held with every
   *     request proven, or does not continue the certified one
   */
  void hold(List<EpochReport> reports, int leader, Runnable held) {
    LogHead highest = highest(reports);
    ProcessSet holders = ProcessSet.of(leader);
    Set<LogHead> missing = new LinkedHashSet<>();
    for (EpochReport report : reports) {
      LogHead last = report.last();
      if (last.epoch() == highest.epoch() && last.index() > highest.index()) {
        missing.add(last);
      }
    }
    fetcher.hold(
        highest,
        holders,
        from -> {
          if (from == null) {
            return; // The epoch is over: a later one has decided something else.
          }
          if (missing.isEmpty()) {
            held.run();
          }
          for (LogHead last : List.copyOf(missing)) {
            fetcher.hold(
                last,
                from.index,
                holders,
                to -> {
                  if (to == null || !to.continues(from) || isProven(from, to, last)) {
                    missing.remove(last);
                    if (missing.isEmpty()) {
                      held.run();
                    }
                  }
                });
          }
        });
  }

  /** Whether the leader that signed a history could add all its entries after {@code from}. */
  private boolean isProven(Node from, Node to, LogHead last) {
    int leader = sets.leader(last.epoch());
    return to.since(from).stream().allMatch(node -> proofs.isProven(node.entry, leader));
  }

  private static LogHead certified(EpochReport report) {
    return Objects.requireNonNull(LogHead.claimed(report.certificate()));
  }

  /** For the leader: chooses the roster that it signs in this epoch. */
  void chooseRoster(List<EpochReport> reports) {
    proofs.signWith(memories.propose(base(reports)));
  }

  /**
   * For another active: takes the leader's roster as the one that it signs in this epoch.
   *
   * @param signature the leader's signature over the beginning
   * @param later runs after a pause if the roster cannot be taken yet: a memory may answer late
   * @return whether the roster was taken
   */
  boolean takeRoster(List<EpochReport> reports, Value signature, Runnable later) {
    Roster proposed = Roster.attachedTo(signature);
    if (memories.accepts(base(reports), proposed)) {
      proofs.signWith(proposed);
      return true;
    }
    long epoch = status.epoch();
    clock.after(
        config.pauseNanos(),
        () -> {
          if (status.epoch() == epoch && !status.isStopped()) {
            later.run();
          }
        });
    return false;
  }

  /** The roster of the highest certificate. */
  private Roster base(List<EpochReport> reports) {
    LogHead highest = highest(reports);
    return reports.stream()
        .filter(report -> certified(report).equals(highest))
        .map(report -> Roster.of(report.certificate()))
        .findFirst()
        .orElse(Roster.FIRST);
  }

  /** The head of the highest certificate. */
  private LogHead highest(List<EpochReport> reports) {
    LogHead highest = new LogHead(0, 0, history.identity());
    for (EpochReport report : reports) {
      LogHead certified = certified(report);
      if (certified.isAbove(highest)) {
        highest = certified;
      }
    }
    return highest;
  }

  /**
   * The history with which an epoch begins: that of the highest certificate, followed by the
   * entries that the certificate's leader signed after it in the same epoch. The leader may have
   * decided those entries alone.
   *
   * @param reports f + 1 reports whose histories were all held. If one of them is missing by now,
   *     it contradicts entries that were decided meanwhile
   * @return null if the reports are older than the decided history
   */
  @Nullable Node of(List<EpochReport> reports) {
    LogHead highest = highest(reports);
    Node certified = fetcher.find(highest);
    if (certified == null) {
      return null;
    }
    // If the certificate's own entries were discarded here, then they and more entries were
    // decided. In that case one of the reports also contains those later entries.
    Node longest = certified.index > highest.index() ? null : certified;
    for (EpochReport report : reports) {
      Node last = history.find(report.last().hash());
      // A Byzantine leader can sign a history with a wrong index. Processes that do not hold it yet
      // cannot fetch it, so those that hold it must ignore it, too.
      if (last == null || last.index != report.last().index()) {
        continue;
      }
      // Entries signed in a lower epoch were abandoned, or are part of the history with which the
      // highest epoch began.
      boolean counts =
          !rules.holds(Rule.PREFERS_HIGHER_EPOCHS)
              || (rules.holds(Rule.ADOPTS_THE_TAIL)
                  && report.last().epoch() == highest.epoch()
                  && last.continues(certified));
      if (counts && (longest == null || last.index > longest.index)) {
        longest = last;
      }
    }
    return longest;
  }
}
