package org.remora.crash.hybrid;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;

/**
 * The regions of a {@link VoteCell} in the memory of one machine. Every plan may use them.
 *
 * @param word points to the node's vote
 * @param votes two registers for each seat. A memory has at most 1,024 seats, whatever the
 *     cluster's size
 * @param seats by seat, the process that has claimed it; null if each process has the seat of its
 *     number
 * @param earlier the registers with the votes that release 0.4 left in the memories; null if the
 *     capacity is too large for them. No migration can rewrite such a vote, because it lacks the
 *     tail that today's votes carry
 */
public record VoteRegions(
    Region word, Region votes, @Nullable Region seats, @Nullable Region earlier) {
  /** The highest number of a process. */
  public static final int CAPACITY_MAX = 1_000_000;

  private static final int SEATS_MAX = 1_024;
  private static final int EARLIER_CAPACITY_MAX = 16_383;

  /** The regions of numbered instances have lower ids. */
  private static final int FIRST_WORD = 2_000;

  /** Above the words of all machines. */
  private static final int FIRST_VOTES = 300_000;

  /** Shared, because a copy for each of 100,000 simulated memories would take gigabytes. */
  private static final Permission OF_LARGE_CLUSTERS = Permission.open(CAPACITY_MAX);

  /** Those of a machine, for processes up to this number. */
  public static VoteRegions of(int machine, int capacity) {
    boolean isLarge = capacity > EARLIER_CAPACITY_MAX;
    Permission all = isLarge ? OF_LARGE_CLUSTERS : Permission.open(capacity);
    int word = FIRST_WORD + 2 * machine;
    int votes = FIRST_VOTES + 2 * machine;
    return new VoteRegions(
        Region.ofWords(word, "vote", 1, all, LegalChange.NEVER),
        Region.of(
            votes,
            "offers",
            2 * Math.min(capacity, SEATS_MAX),
            Vote.BYTES_MAX,
            all,
            LegalChange.NEVER),
        capacity <= SEATS_MAX
            ? null
            : Region.ofWords(votes + 1, "seats", SEATS_MAX, all, LegalChange.NEVER),
        isLarge
            ? null
            : Region.of(
                word + 1, "votes", 2 * capacity, Vote.EARLIER_BYTES_MAX, all, LegalChange.NEVER));
  }

  /** The regions that the memory's host must define. */
  public List<Region> all() {
    return Stream.of(word, earlier, votes, seats).filter(Objects::nonNull).toList();
  }
}
