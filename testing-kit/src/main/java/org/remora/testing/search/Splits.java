package org.remora.testing.search;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.testing.Plan;

/**
 * Generates and varies the {@linkplain Plan.Split splits} of plans. The splits of a plan cover a
 * few rounds of the algorithm. A round has a split that lasts until the next round, and before it
 * may have short ones, which cut between the steps of the round.
 */
public final class Splits {
  private static final int ROUNDS_MAX = 4;
  private static final int SPLITS_MAX = 12;
  private static final int SHORT_DELAYS_MAX = 8;

  /** How the processes are divided. */
  enum Style {
    /** The sides have equally many correct processes. */
    EVEN,
    /** All correct processes are on one side, so the liars seem correct. */
    TOGETHER,
    /** All processes are on all sides, and hear all stories. */
    EVERYWHERE,
    /** Each correct process is on any side. Unlike in the other styles, a liar may miss a side. */
    ANY
  }

  private static final List<Style> STYLES =
      List.of(
          Style.EVEN,
          Style.EVEN,
          Style.EVEN,
          Style.EVEN,
          Style.TOGETHER,
          Style.TOGETHER,
          Style.EVERYWHERE,
          Style.ANY);

  private final SplittableRandom random;
  final boolean delaysLinks;
  private final boolean delaysMemories;
  final long nanosMax;

  /**
   * A generator.
   *
   * @param delaysLinks whether splits may hold back the messages between correct processes
   * @param delaysMemories whether they may also hold back operations
   * @param nanosMax the longest duration of a split
   */
  public Splits(
      SplittableRandom random, boolean delaysLinks, boolean delaysMemories, long nanosMax) {
    this.random = random;
    this.delaysLinks = delaysLinks;
    this.delaysMemories = delaysMemories;
    this.nanosMax = nanosMax;
  }

  /** Whether the worlds allow deaf processes in this plan, and any order within a step. */
  boolean allowsCuts(Plan plan) {
    return delaysLinks && (delaysMemories || plan.memories() == 0) && plan.correct().size() > 1;
  }

  /** The plan with new splits. */
  public Plan draw(Plan plan) {
    List<Plan.Split> splits = new ArrayList<>();
    List<Integer> correct = plan.correct();
    List<Integer> restarted = correct.stream().filter(plan::isFaulty).toList();
    if (!restarted.isEmpty() && random.nextBoolean()) {
      // A process that has lost its state may contradict itself on another side.
      return defection(plan, Style.EVEN, nanosMax, restarted);
    }
    if (!correct.isEmpty() && random.nextInt(4) == 0) {
      // The liars seem correct until one step, and then lie to one process.
      long nanos = (1 + random.nextInt(SHORT_DELAYS_MAX)) * Clock.DELAY_NANOS;
      return defection(plan, Style.TOGETHER, Math.min(nanos, nanosMax), correct);
    }
    if (random.nextInt(3) == 0) {
      // A clean partition of processes and memories, as in a split brain.
      Plan.Split.Kind kind = delaysLinks ? Plan.Split.Kind.HOLD : Plan.Split.Kind.OPEN;
      splits.add(new Plan.Split(kind, nanosMax, sides(plan, Style.EVEN, true)));
    }
    for (int rounds = 2 + random.nextInt(ROUNDS_MAX - 1); rounds > 0; rounds--) {
      addRound(plan, splits);
    }
    return plan.withSplits(splits);
  }

  /** The plan with two splits, between which one of these processes changes its side. */
  private Plan defection(Plan plan, Style style, long nanos, List<Integer> candidates) {
    List<Plan.Split.Side> sides = sides(plan, style, false);
    int process = candidates.get(random.nextInt(candidates.size()));
    List<Plan.Split.Side> after = toggled(toggled(sides, 0, process), 1, process);
    return plan.withSplits(
        List.of(new Plan.Split(kind(), nanos, sides), new Plan.Split(kind(), nanosMax, after)));
  }

  private void addRound(Plan plan, List<Plan.Split> splits) {
    while (random.nextInt(5) < 2 && splits.size() < SPLITS_MAX) {
      splits.add(after(plan, splits, shortNanos()));
    }
    splits.add(after(plan, splits, nanosMax));
  }

  private long shortNanos() {
    int delays =
        1 + random.nextInt(random.nextInt(3) == 0 ? SHORT_DELAYS_MAX : SHORT_DELAYS_MAX / 2);
    return Math.min(nanosMax, delays * Clock.DELAY_NANOS);
  }

  /**
   * A split that follows others: a new one, or the previous one as it is, with a small change, or
   * with the liars' stories exchanged.
   */
  private Plan.Split after(Plan plan, List<Plan.Split> before, long nanos) {
    int dice = before.isEmpty() ? 0 : random.nextInt(5);
    List<Plan.Split.Side> sides =
        dice == 0 ? sides(plan) : new ArrayList<>(before.get(before.size() - 1).sides());
    if (dice == 1) {
      Collections.rotate(sides, 1);
    }
    return new Plan.Split(kind(), nanos, dice < 3 ? sides : moved(plan, sides));
  }

  private Plan.Split.Kind kind() {
    return switch (delaysLinks ? random.nextInt(5) : 0) {
      case 0, 1 -> Plan.Split.Kind.OPEN;
      case 2, 3 -> Plan.Split.Kind.HOLD;
      default -> Plan.Split.Kind.LATE;
    };
  }

  /** Mostly two sides that divide the correct processes, with the liars on both. */
  private List<Plan.Split.Side> sides(Plan plan) {
    List<Plan.Split.Side> sides =
        sides(plan, STYLES.get(random.nextInt(STYLES.size())), random.nextInt(4) == 0);
    return random.nextInt(4) == 0 ? moved(plan, sides) : sides;
  }

  List<Plan.Split.Side> sides(Plan plan, Style style, boolean withMemories) {
    int count = random.nextInt(12) == 0 ? 3 : 2;
    int[] masks = new int[plan.processes()];
    int first = random.nextInt(count);
    List<Integer> correct = new ArrayList<>();
    for (int p = 0; p < masks.length; p++) {
      if (plan.isByzantine(p + 1)) {
        masks[p] = style == Style.ANY ? random.nextInt(1 << count) : (1 << count) - 1;
      } else {
        correct.add(random.nextInt(correct.size() + 1), p);
      }
    }
    for (int i = 0; i < correct.size(); i++) {
      masks[correct.get(i)] =
          switch (style) {
            case EVEN -> 1 << (first + i) % count;
            case TOGETHER -> 1 << first;
            case EVERYWHERE -> (1 << count) - 1;
            case ANY -> 1 << random.nextInt(count);
          };
    }
    int[] memories = new int[plan.memories()];
    if (delaysLinks && delaysMemories && withMemories) {
      Arrays.setAll(memories, m -> 1 << (first + m) % count);
    }
    List<Plan.Split.Side> sides = new ArrayList<>();
    for (int side = 0; side < count; side++) {
      sides.add(new Plan.Split.Side(members(masks, side), members(memories, side)));
    }
    return sides;
  }

  private static ProcessSet members(int[] masks, int side) {
    return ProcessSet.of(
        IntStream.rangeClosed(1, masks.length)
            .filter(i -> (masks[i - 1] >> side & 1) == 1)
            .toArray());
  }

  /** The same sides, but for one process: it joins or leaves a side, or changes to the next one. */
  private List<Plan.Split.Side> moved(Plan plan, List<Plan.Split.Side> sides) {
    int process = 1 + random.nextInt(plan.processes());
    int one = random.nextInt(sides.size());
    List<Plan.Split.Side> changed = toggled(sides, one, process);
    return random.nextBoolean() ? changed : toggled(changed, (one + 1) % sides.size(), process);
  }

  /** The same sides, but a process joins or leaves the side with this index. */
  private static List<Plan.Split.Side> toggled(
      List<Plan.Split.Side> sides, int index, int process) {
    ProcessSet before = sides.get(index).processes();
    ProcessSet alone = ProcessSet.of(process);
    List<Plan.Split.Side> changed = new ArrayList<>(sides);
    changed.set(
        index,
        new Plan.Split.Side(
            before.contains(process) ? before.without(alone) : before.union(alone),
            sides.get(index).memories()));
    return changed;
  }

  /**
   * A variation of a plan that has shown something rare in the split with this index. Half of the
   * variations continue from there with other rounds. The others have a few changes anywhere.
   */
  public Plan vary(Plan plan, int index) {
    List<Plan.Split> splits = new ArrayList<>(plan.splits());
    if (index + 1 < SPLITS_MAX && random.nextBoolean()) {
      splits.subList(index + random.nextInt(2), splits.size()).clear();
      for (int rounds = 1 + random.nextInt(3); rounds > 0; rounds--) {
        addRound(plan, splits);
      }
      return plan.withSplits(splits);
    }
    do {
      int i = random.nextInt(splits.size());
      Plan.Split old = splits.get(i);
      switch (random.nextInt(splits.size() < SPLITS_MAX ? 6 : 4)) {
        case 0, 1 ->
            splits.set(i, new Plan.Split(old.kind(), old.nanos(), moved(plan, old.sides())));
        case 2 -> splits.set(i, new Plan.Split(kind(), old.nanos(), sides(plan)));
        case 3 ->
            splits.set(
                i,
                new Plan.Split(
                    kind(), old.nanos() < nanosMax ? shortNanos() : nanosMax, old.sides()));
        case 4 -> splits.add(i, after(plan, splits.subList(0, i + 1), shortNanos()));
        default -> {
          splits.add(i, new Plan.Split(old.kind(), shortNanos(), old.sides()));
          splits.set(i + 1, after(plan, splits.subList(0, i + 1), old.nanos()));
        }
      }
    } while (random.nextInt(3) == 0 && splits.size() <= SPLITS_MAX);
    Plan varied = plan.withSplits(splits);
    return random.nextInt(8) == 0 ? varied.withSeed(random.nextInt(1_000_000_000)) : varied;
  }
}
