package org.remora.subjects;

import java.util.List;
import org.remora.bench.Upkeep;
import org.remora.group.Member;

/** Counts the compactions and snapshots of members with disks. */
record UpkeepCounter(List<Member> members) {
  Upkeep count() {
    return new Upkeep(
        members.stream()
            .mapToLong(member -> member.journalMetrics().orElseThrow().compactions())
            .sum(),
        members.stream()
            .mapToLong(member -> member.storeMetrics().orElseThrow().snapshots().count())
            .sum());
  }
}
