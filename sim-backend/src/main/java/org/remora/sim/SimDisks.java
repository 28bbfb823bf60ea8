package org.remora.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessContext;

/**
 * The disks of a simulated world: the archives of its processes, and the journals of its memories.
 * They lie as the world's faults say ({@link Fault.LyingDisk}, {@link Fault.MemoryRollback}, {@link
 * Fault.ForeignMemory}). Not thread-safe.
 */
public final class SimDisks {
  private final SimWorld world;
  private final TreeMap<Integer, SlowArchive> archives = new TreeMap<>();
  private final List<Rollback> rollbacks = new ArrayList<>();
  private Supplier<SimWorld> otherGroup = () -> SimWorld.of(1, 0).build();
  private @Nullable SimWorld other;

  /** Whether some memory restarts from a copy. */
  boolean mayGoBack;

  /** A rollback that has undone writes, for checkers. */
  public static final class Rollback {
    private final int memory;
    private final long nanos;
    private final SimProcess witness;
    private long usedAt = Long.MAX_VALUE;

    private Rollback(int memory, long nanos, SimProcess witness) {
      this.memory = memory;
      this.nanos = nanos;
      this.witness = witness;
    }

    /** The number of the memory. */
    public int memory() {
      return memory;
    }

    /** The time of the rollback. */
    public long nanos() {
      return nanos;
    }

    /** The run of a process that made the last of the undone writes, and so can notice the loss. */
    public SimProcess witness() {
      return witness;
    }

    /**
     * The time at which another run than the witness first wrote to this incarnation afterwards;
     * {@link Long#MAX_VALUE} if none has.
     */
    public long usedAt() {
      return usedAt;
    }

    void written(SimProcess by, long now) {
      if (by != witness) {
        usedAt = Math.min(usedAt, now);
      }
    }
  }

  SimDisks(SimWorld world) {
    this.world = world;
  }

  /**
   * The archive for a new run of a process; call it once in each run. The first run gets an empty
   * one. A later run gets what the previous run had written, changed by each {@link
   * Fault.LyingDisk} of the process. A previous run that is still active has no further effect on
   * it. The random choices come from the process's coin.
   */
  public SlowArchive open(ProcessContext process) {
    IntUnaryOperator below = bound -> (int) process.coin().below(bound);
    int self = process.self();
    SlowArchive left = archives.get(self);
    SlowArchive found = left == null ? new SlowArchive(below) : left.afterCrash(below);
    for (Fault fault : world.settings.faults) {
      if (left != null && fault instanceof Fault.LyingDisk disk && disk.process() == self) {
        found = after(disk.lie(), found, self, below);
      }
    }
    archives.put(self, found);
    return found;
  }

  private SlowArchive after(DiskLie lie, SlowArchive disk, int self, IntUnaryOperator below) {
    return switch (lie) {
      case FLIPPED_BIT -> disk.damaged();
      case LOST_WRITE -> disk.withoutLast(1 + below.applyAsInt(8));
      case TORN_WRITE -> disk.withoutLast(1);
      case OLDER_COPY -> disk.older();
      case OTHER_MEMBER -> copyOfNext(self, below);
      case OTHER_GROUP -> other().disks().copyOfNext(self - 1, below);
    };
  }

  /** A copy of the disk of the next process after this one that has a disk; else an empty one. */
  private SlowArchive copyOfNext(int process, IntUnaryOperator below) {
    var next = archives.higherEntry(process);
    next = next == null ? archives.firstEntry() : next;
    return next == null ? new SlowArchive(below) : next.getValue().afterCrash(below);
  }

  /**
   * Sets the source of another group's files: a world that has run. It is asked at most once, when
   * a fault first needs the files. By default those files are empty. Give that world other
   * {@linkplain SimWorld.Settings#firstIncarnation incarnation numbers}, as real memories have.
   */
  public void otherGroup(Supplier<SimWorld> source) {
    otherGroup = Objects.requireNonNull(source);
  }

  private SimWorld other() {
    if (other == null) {
      other = otherGroup.get();
    }
    return other;
  }

  /** The number of a memory's newest incarnation. */
  public long incarnationOf(int memory) {
    return world.memory(memory).incarnation;
  }

  /** The log that the journal of a memory names; 0 if it names none, as in an emptied memory. */
  public long logOf(int memory) {
    return world.memory(memory).log;
  }

  /** Records a log in the journal of a memory. The simulator itself does not use it. */
  public void join(int memory, long log) {
    world.memory(memory).log = log;
  }

  /** The rollbacks of memories so far that have undone writes, the oldest first. */
  public List<Rollback> rollbacks() {
    return Collections.unmodifiableList(rollbacks);
  }

  /** Schedules a fault of a disk, and checks the numbers in it. Ignores other faults. */
  void arm(Fault fault) {
    if (fault instanceof Fault.LyingDisk disk) {
      world.process(disk.process());
    } else if (fault instanceof Fault.ForeignMemory foreign) {
      int number = world.memory(foreign.memory()).number;
      world.after(
          foreign.nanos(),
          () -> {
            world.trace(TraceEvent.Kind.MEMORY_CRASH, 0, number, 0, "foreign journal", "");
            world.memory(number).replaceBy(number <= other().memories() ? other() : null);
          });
    } else if (fault instanceof Fault.MemoryRollback back) {
      int number = world.memory(back.memory()).number;
      mayGoBack = true;
      world.after(
          back.copyNanos(),
          () -> {
            SimMemory memory = world.memory(number);
            SimMemory.Copy copy = memory.copy();
            if (back.nanos() == back.copyNanos()) {
              restore(memory, copy); // In a later event, it would undo a write of the same instant.
            } else {
              world.after(back.nanos() - back.copyNanos(), () -> restore(memory, copy));
            }
          });
    }
  }

  private void restore(SimMemory memory, SimMemory.Copy copy) {
    if (memory.crashed || memory.next != null) {
      return;
    }
    SimProcess witness = memory.restore(copy);
    if (witness != null) {
      Rollback rollback = new Rollback(memory.number, world.now(), witness);
      rollbacks.add(rollback);
      memory.rollbacks.add(rollback);
      world.mark(witness.self(), "memory " + memory.number + " goes back");
    }
  }
}
