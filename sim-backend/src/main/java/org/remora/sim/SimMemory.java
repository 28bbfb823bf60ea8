package org.remora.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.sim.diagram.RunPage;

/**
 * A simulated memory. When the memory restarts and loses its contents, a new object of this class
 * (a new incarnation) replaces the old object.
 */
final class SimMemory {
  final int number;

  /** The number of this incarnation, from 1; 0 in a world whose memories never restart. */
  final long incarnation;

  RegionTable table;

  /** How often the memory has restarted as this incarnation. */
  long restarts;

  /** The rollbacks of this incarnation that have undone writes. */
  final List<SimDisks.Rollback> rollbacks = new ArrayList<>();

  /** The log that the journal names; 0 for none. */
  long log;

  private long writes;
  private @Nullable SimProcess lastWriter;

  /** The contents after so many writes. */
  record Copy(RegionTable table, long writes) {}

  boolean crashed;

  /** The next incarnation; null if this is the newest. */
  @Nullable SimMemory next;

  /** The processes that do not notice the next incarnation and continue with this one. */
  private ProcessSet unaware = ProcessSet.none();

  private final SimWorld world;
  private final List<Region> regions = new ArrayList<>();

  /** The latest run of each process from which an operation has arrived. */
  private final Map<Integer, Integer> heardOf = new HashMap<>();

  private long effectsLeft = Long.MAX_VALUE;

  SimMemory(SimWorld world, int number, long incarnation) {
    this.world = world;
    this.number = number;
    this.incarnation = incarnation;
    table = new RegionTable(world.settings.enforcement);
  }

  void define(Region region) {
    table.define(region);
    regions.add(region);
    onPage(page -> page.define(number, region));
  }

  /** No event of a trace has the regions, or the contents after a restart. */
  private void onPage(Consumer<RunPage> change) {
    if (world.settings.trace instanceof RunPage page) {
      change.accept(page);
    }
  }

  void crash() {
    if (!crashed) {
      crashed = true;
      world.trace(TraceEvent.Kind.MEMORY_CRASH, 0, number, 0, "crash", "");
    }
  }

  /** Crashes this incarnation, which unaware processes may still use, and all later ones. */
  void crashWithSuccessors() {
    for (SimMemory each = this; each != null; each = each.next) {
      each.crash();
    }
  }

  /**
   * Records the run of an operation's process. Returns whether the operation must be refused,
   * because one of a later run has arrived before.
   */
  boolean refuses(SimProcess process) {
    return heardOf.merge(process.self(), process.run, Math::max) > process.run;
  }

  /**
   * Whether this incarnation is lost for good to a process, which sees the next one in its place.
   */
  boolean isReplacedFor(int process) {
    return next != null && !unaware.contains(process);
  }

  /** Restarts the memory: creates the next incarnation, with the same regions and empty. */
  void comeBack(ProcessSet toAllBut) {
    unaware = toAllBut;
    if (unaware.isEmpty()) {
      crash();
    }
    succeed(incarnation + 1, null);
  }

  /** Begins the next incarnation with the present contents; see {@code Memory.retire}. */
  void retire() {
    crash();
    succeed(incarnation + 1, this);
  }

  /** Restarts the memory with the journal of its namesake in another world; null for none. */
  void replaceBy(@Nullable SimWorld other) {
    crashed = true;
    SimMemory source = other == null ? null : other.memory(number);
    succeed(Math.max(incarnation + 1, source == null ? 0 : source.incarnation), source);
  }

  private void succeed(long as, @Nullable SimMemory source) {
    SimMemory reborn = new SimMemory(world, number, as);
    reborn.regions.addAll(regions);
    reborn.table = copyOf(source == null ? new RegionTable() : source.table);
    reborn.log = source == null ? 0 : source.log;
    if (effectsLeft > 0) {
      reborn.effectsLeft = effectsLeft;
    }
    next = reborn;
    onPage(page -> page.replace(number, reborn.table));
  }

  /** Notes a write that has taken effect. */
  void written(SimProcess by) {
    writes++;
    lastWriter = by;
    for (int i = 0; i < rollbacks.size(); i++) {
      rollbacks.get(i).written(by, world.now());
    }
  }

  Copy copy() {
    return new Copy(copyOf(table), writes);
  }

  /** Restarts from a copy. Returns the run that made the last undone write; null if none is. */
  @Nullable SimProcess restore(Copy copy) {
    table = copyOf(copy.table);
    restarts++;
    onPage(page -> page.replace(number, table));
    return writes == copy.writes ? null : lastWriter;
  }

  /** A table with this memory's regions, and with the contents that the source has for them. */
  private RegionTable copyOf(RegionTable source) {
    RegionTable copy = new RegionTable(world.settings.enforcement);
    for (Region region : regions) {
      copy.define(region);
      int id = region.id();
      if (!source.has(id, 0)) {
        continue;
      }
      copy.restore(id, source.permission(id));
      for (int p = 1; p <= world.processes(); p++) {
        copy.wish(p, id, source.wished(p, id));
      }
      for (int i = 0; i < region.registers() && source.has(id, i); i++) {
        Value value = source.peek(id, i);
        if (!value.isBottom()) {
          copy.restore(id, i, value);
        }
      }
    }
    return copy;
  }

  void crashAfter(long effects) {
    effectsLeft = effects;
    if (effects == 0) {
      crash();
    }
  }

  /**
   * Counts an operation that has taken effect or been refused. Crashes the memory after the last
   * one.
   */
  void effected() {
    if (--effectsLeft == 0) {
      crash();
    }
  }

  /** The arrival time of a request or answer that is sent now to or from this memory. */
  long arrival() {
    long now = world.now();
    long arrival = SimWorld.later(now, world.settings.latency.draw(world.random));
    for (Fault fault : world.settings.delayingFaults) {
      if (fault instanceof Fault.SlowMemory slow
          && slow.memory() == number
          && slow.since() <= now
          && now < slow.until()) {
        arrival = SimWorld.later(arrival, slow.nanos());
      }
    }
    return arrival;
  }
}
