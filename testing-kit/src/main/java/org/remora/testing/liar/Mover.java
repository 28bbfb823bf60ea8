package org.remora.testing.liar;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.remora.memory.Clock;
import org.remora.memory.Memory;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Lets a liar put valid contents where they do not belong. It writes values that it has written,
 * read or received, unchanged, to any of the registers that it may write.
 */
final class Mover {
  private static final int MOVES_MAX = 48;

  /** Of a long region it uses so many registers, around the last one that a copy has written. */
  private static final int NEAR = 6;

  private final Liar liar;
  private final Forgery forgery;
  private final List<Region> regions;
  private final Set<Value> known = new HashSet<>();
  private final Map<Integer, Integer> lastWritten = new HashMap<>();

  /** Of four values, so many are moved. */
  private final int share;

  private int moves;

  Mover(Liar liar, Forgery forgery, List<Region> all) {
    this.liar = liar;
    this.forgery = forgery;
    regions = all.stream().filter(region -> region.initial().mayWrite(liar.self())).toList();
    int dice = forgery.random(-102).nextInt(3);
    share = forgery.tactic == Tactic.MOVE ? 2 + dice : forgery.tactic == Tactic.MIX ? 2 * dice : 0;
  }

  void written(Region region, int register, Value value) {
    lastWritten.put(region.id(), register);
    seen(value);
  }

  void seen(Value value) {
    if (share == 0
        || moves == MOVES_MAX
        || value.length() == 0
        || regions.isEmpty()
        || !known.add(value)) {
      return;
    }
    List<Region> fitting = regions.stream().filter(region -> region.holds(value)).toList();
    int number = forgery.number(liar.self(), value.hashCode(), -50);
    SplittableRandom random = forgery.random(number);
    if (fitting.isEmpty() || random.nextInt(4) >= share || !forgery.allows(number)) {
      return;
    }
    moves++;
    Region region = fitting.get(random.nextInt(fitting.size()));
    int last = lastWritten.getOrDefault(region.id(), 0);
    int register =
        random.nextInt(Math.max(0, last - NEAR), Math.min(region.registers(), last + NEAR + 1));
    forgery.spend(1 + 2 * liar.process.memories());
    // Later than the copy's own write, which would overwrite it.
    liar.process
        .clock()
        .after(
            1 + (random.nextInt(4) == 0 ? random.nextLong(4 * Clock.DELAY_NANOS) : 0),
            () -> write(number, region, register, value));
  }

  private void write(int number, Region region, int register, Value value) {
    Network network = liar.coalition.network;
    for (int m = 1; m <= liar.process.memories() && !network.hasEnded(); m++) {
      forgery.record(
          number,
          liar.self(),
          () ->
              "moved "
                  + Outlet.quote(region.notation(), value)
                  + " to "
                  + Outlet.place(region, register));
      Memory memory = liar.process.memory(m);
      network.unnoticed(() -> memory.write(region, register, value, outcome -> {}));
    }
  }
}
