package org.remora.sim.explore;

import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;

/**
 * A property that the explorer (the model checker) checks. A safety property must hold in every
 * state. A liveness property ({@link #leadsTo(String, Predicate, Predicate)}) says that something
 * must happen eventually. A reachability property must hold in at least one state. This last kind
 * shows that something happens in the explored system: a system that does nothing would satisfy
 * every safety property.
 */
public final class Property {
  final String name;
  final boolean always;

  /** Exactly one of these three is not null. */
  final @Nullable Predicate<SortedMap<Integer, Value>> ofDecisions;

  final @Nullable Predicate<RegionTable> ofMemory;

  final @Nullable LeadsTo leadsTo;

  /**
   * Once {@code since} holds for the decisions, {@code then} must hold eventually. {@code active}
   * tells whether the adversary stays active until then.
   */
  record LeadsTo(
      String name,
      Predicate<SortedMap<Integer, Value>> since,
      Predicate<SortedMap<Integer, Value>> then,
      boolean active) {}

  private Property(
      String name,
      boolean always,
      @Nullable Predicate<SortedMap<Integer, Value>> ofDecisions,
      @Nullable Predicate<RegionTable> ofMemory,
      @Nullable LeadsTo leadsTo) {
    this.leadsTo = leadsTo;
    this.name = Objects.requireNonNull(name);
    this.always = always;
    this.ofDecisions = ofDecisions;
    this.ofMemory = ofMemory;
  }

  /** Must hold for the decisions so far in every state. It is evaluated after each decision. */
  public static Property always(String name, Predicate<SortedMap<Integer, Value>> ofDecisions) {
    return new Property(name, true, ofDecisions, null, null);
  }

  /** Must hold for the decisions so far in at least one state. */
  public static Property sometimes(String name, Predicate<SortedMap<Integer, Value>> ofDecisions) {
    return new Property(name, false, ofDecisions, null, null);
  }

  /** Must hold in every state at every memory. */
  public static Property alwaysAtMemory(String name, Predicate<RegionTable> ofMemory) {
    return new Property(name, true, null, ofMemory, null);
  }

  /** Must hold in at least one state at one memory. */
  public static Property sometimesAtMemory(String name, Predicate<RegionTable> ofMemory) {
    return new Property(name, false, null, ofMemory, null);
  }

  /**
   * Once {@code since} holds for the decisions, {@code then} must hold eventually.
   *
   * <p>This is checked in the fair continuation of every state. There everything in flight arrives
   * and all timers expire, round after round, and the adversary is silent. The property breaks if a
   * state repeats before {@code then} holds.
   */
  public static Property leadsTo(
      String name,
      Predicate<SortedMap<Integer, Value>> since,
      Predicate<SortedMap<Integer, Value>> then) {
    return new Property(name, true, null, null, new LeadsTo(name, since, then, false));
  }

  /**
   * Like {@link #leadsTo}, but against an adversary that stays active: at every read its registers
   * hold any of the values that it may write. The property breaks if some choice of these values
   * leads back to an earlier state before {@code then} holds.
   */
  public static Property leadsToWhatever(
      String name,
      Predicate<SortedMap<Integer, Value>> since,
      Predicate<SortedMap<Integer, Value>> then) {
    return new Property(name, true, null, null, new LeadsTo(name, since, then, true));
  }

  /** No two processes decide differently, including those that crash later. */
  public static Property agreement() {
    return always("agreement", decisions -> decisions.values().stream().distinct().count() <= 1);
  }

  /** Every decision is one of the proposed values. */
  public static Property validity(List<Value> proposed) {
    return always("validity", decisions -> proposed.containsAll(decisions.values()));
  }

  /** At every memory at most one of the processes 1 to {@code processes} may write the region. */
  public static Property soleWriter(Region region, int processes) {
    return alwaysAtMemory(
        "sole writer of " + region.name(),
        table -> {
          int writers = 0;
          for (int p = 1; p <= processes; p++) {
            writers += table.permission(region.id()).mayWrite(p) ? 1 : 0;
          }
          return writers <= 1;
        });
  }

  /** In some state a process has decided {@code value}. */
  public static Property sometimesDecided(Value value) {
    return sometimes("decided " + value, decisions -> decisions.containsValue(value));
  }
}
