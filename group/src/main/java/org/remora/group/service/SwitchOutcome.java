package org.remora.group.service;

import org.remora.memory.ProcessSet;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The replicas' reports on the version that the last switch has left. Replicated.
 *
 * <p>A migration can throw in one program and succeed in a corrected one of the same version. So a
 * replica that applies the switch late may get another outcome than the group had. Equal reports
 * settle the outcome once they include a correct replica's, and outnumber half of the votes for the
 * switch. They precede a late replica's reads in the log, so that replica stops before it answers.
 */
final class SwitchOutcome {
  /** The entry of the switch; 0 once its outcome is settled. */
  private long index;

  private int votes;
  private ProcessSet agreeing = ProcessSet.none();
  private ProcessSet differing = ProcessSet.none();

  /** Begins to count the reports on the switch in this entry. */
  void begin(long entry, int voteCount) {
    index = entry;
    votes = voteCount;
    agreeing = ProcessSet.none();
    differing = ProcessSet.none();
  }

  void clear() {
    begin(0, 0);
  }

  boolean isOpen() {
    return index != 0;
  }

  boolean awaits(int replica) {
    return isOpen() && !agreeing.contains(replica) && !differing.contains(replica);
  }

  ValueWriter putReport(ValueWriter out, int version) {
    return out.putLong(index).putInt(version);
  }

  /** Takes a report. Throws a {@link LinkageError} if the group has another version. */
  void add(int from, ValueReader report, int version, Voters voters) {
    if (report.takeLong() != index || !awaits(from)) {
      return;
    }
    if (report.takeInt() == version) {
      agreeing = agreeing.union(ProcessSet.of(from));
    } else {
      differing = differing.union(ProcessSet.of(from));
    }
    if (settles(differing, voters)) {
      throw new LinkageError(
          "the migration in entry "
              + index
              + " had another outcome at replicas "
              + differing.stream().boxed().toList()
              + " than with this member's program. Run 'remora resolve --follow' on its store");
    }
    if (settles(agreeing, voters)) {
      clear();
    }
  }

  private boolean settles(ProcessSet reports, Voters voters) {
    return voters.includeCorrect(reports.size()) && 2 * reports.size() > votes;
  }

  void put(ValueWriter out) {
    Control.put(Control.put(out.putLong(index).putInt(votes), agreeing), differing);
  }

  void take(ValueReader in) {
    index = in.takeLong();
    votes = in.takeInt();
    agreeing = Control.takeReplicas(in);
    differing = Control.takeReplicas(in);
  }
}
