package org.remora.log.internal;

import java.util.Collection;
import java.util.stream.Collectors;

/** The sentences of both logs about replicas that differ. None ends with a full stop. */
public final class DivergenceText {
  private static final String CAUSE =
      "Commands must be deterministic: look for clocks, random numbers, static or transient"
          + " fields, and members that run different programs";

  private DivergenceText() {}

  /** A difference in the outcome of a command, which {@code describe} has named. */
  public static String outcome(long index, String command) {
    return "the outcome of " + command + " in entry " + index + " differs between replicas";
  }

  /** A difference between states; {@code fields} is from {@link FieldHashes#difference}. */
  public static String state(long index, String fields) {
    return "the state after entry "
        + index
        + " differs between replicas"
        + (fields.isEmpty() ? "" : ", in " + fields);
  }

  /** Why a replica stops while the others go on. */
  public static String outvoted(String difference, Collection<Integer> majority) {
    return "%s: replicas %s agree, and this one does not. %s"
        .formatted(difference, majority, CAUSE);
  }

  /** Why all replicas stop. The replicas of each group agree with each other. */
  public static String noMajority(
      String difference, Collection<? extends Collection<Integer>> groups) {
    return "%s, and no majority agrees: replicas %s. %s"
        .formatted(
            difference,
            groups.stream().map(Object::toString).collect(Collectors.joining(" against ")),
            CAUSE);
  }

  /** Why a replica stops in the replay of its store. */
  public static String replay(long index, String command) {
    return "the replay of "
        + command
        + " in entry "
        + index
        + " gives another outcome than its store has recorded: the program has changed, or the"
        + " command is not deterministic. The store is unchanged. After a change, start the former"
        + " service with this release of Remora, stop it cleanly, and then upgrade";
  }

  /** Adds the result of {@link org.remora.memory.Archive#keepDiverged} to a reason. */
  public static String withSteps(String reason, String steps) {
    return steps.isEmpty() ? reason : reason + ". " + steps;
  }
}
