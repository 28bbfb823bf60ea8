package org.remora.byzantine.log;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.SlowArchive;

/**
 * A simulated disk whose writes, snapshots and jobs take virtual time, as those of a {@code
 * FileArchive} take real time. A crash loses all that has not reached the {@link SlowArchive}.
 */
final class LateDisk implements Archive {
  private final SlowArchive contents;
  private final Clock clock;
  private final LongSupplier nanos;
  private final Queue<Runnable> writes = new ArrayDeque<>();
  private final Queue<Runnable> jobs = new ArrayDeque<>();
  private Runnable listener = () -> {};
  private boolean forcing;
  private boolean snapshotting;
  private long kept;

  /** Nothing is written while this is not empty. */
  String trouble = "";

  String hang = "";

  /** Jobs wait while this is false. */
  boolean runsJobs = true;

  BooleanSupplier wantsSnapshot = () -> false;

  /** Changes each part and record that is recovered, as a disk without checksums could. */
  UnaryOperator<Value> corrupts = UnaryOperator.identity();

  List<String> damage = List.of();

  Resolution resolution;
  Resolution.Take saved;
  String barred = "";

  /** How many writes were forced, and how many states have room now. */
  int forces;

  int staged;

  /** A disk on which each force and each job takes the time that {@code nanos} supplies. */
  LateDisk(SlowArchive contents, Clock clock, LongSupplier nanos) {
    this.contents = contents;
    this.clock = clock;
    this.nanos = nanos;
  }

  /** The number of records that wait on the heap. */
  int waiting() {
    return writes.size();
  }

  @Override
  public long recover(Recovery recovery) {
    kept =
        contents.recover(
            new Recovery() {
              @Override
              public void snapshot(long number, Iterator<Value> parts) {
                List<Value> found = new ArrayList<>();
                parts.forEachRemaining(part -> found.add(corrupts.apply(part)));
                recovery.snapshot(number, found.iterator());
              }

              @Override
              public void record(long number, Value record) {
                recovery.record(number, corrupts.apply(record));
              }
            });
    return kept;
  }

  @Override
  public void preview(Consumer<Value> taker) {
    contents.preview(record -> taker.accept(corrupts.apply(record)));
  }

  @Override
  public List<String> damage() {
    return damage;
  }

  @Override
  public boolean isWhole() {
    return false;
  }

  @Override
  public void append(long number, Value record) {
    writes.add(() -> {
      contents.append(number, record);
      kept = number;
    });
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    writes.clear();
    snapshotting = true;
    writes.add(() -> {
      contents.snapshot(number, parts);
      kept = number;
      snapshotting = false;
    });
    hurry();
  }

  /** Writes only when asked, so that a crash loses as much as an archive may lose. */
  @Override
  public void hurry() {
    if (!forcing && !writes.isEmpty()) {
      forcing = true;
      clock.after(nanos.getAsLong(), this::force);
    }
  }

  private void force() {
    forcing = false;
    if (!trouble.isEmpty()) {
      hurry();
      return;
    }
    while (!writes.isEmpty()) {
      writes.remove().run();
    }
    while (contents.kept() < kept) {
      contents.hurry();
    }
    forces++;
    listener.run();
  }

  @Override
  public long kept() {
    return kept;
  }

  @Override
  public void onKept(Runnable newListener) {
    listener = newListener;
  }

  @Override
  public void offload(Runnable job) {
    jobs.add(job);
    clock.after(nanos.getAsLong(), this::runJob);
  }

  private void runJob() {
    if (runsJobs) {
      jobs.remove().run();
    } else {
      clock.after(nanos.getAsLong(), this::runJob);
    }
  }

  @Override
  public boolean wantsSnapshot() {
    return !snapshotting && wantsSnapshot.getAsBoolean();
  }

  @Override
  public Staging stage() {
    Staging room = Staging.inMemory();
    staged++;
    return new Staging() {
      @Override
      public void add(Value part) {
        room.add(part);
      }

      @Override
      public Iterator<Value> parts() {
        return room.parts();
      }

      @Override
      public Value part(int number) {
        return room.part(number);
      }

      @Override
      public void close() {
        staged--;
        room.close();
      }
    };
  }

  @Override
  public String hang() {
    return hang;
  }

  @Override
  public String trouble() {
    return trouble;
  }

  @Override
  public String bar(String why) {
    barred = why;
    return "";
  }

  @Override
  public String keepDiverged(long index, Iterator<Value> parts) {
    List<Value> all = new ArrayList<>();
    try {
      parts.forEachRemaining(all::add);
    } catch (IllegalStateException unencodable) {
      return "Resolve it without this state";
    }
    saved = new Resolution.Take(index, all);
    return "Resolve it";
  }

  @Override
  public Optional<Resolution> resolution() {
    return Optional.ofNullable(resolution);
  }

  @Override
  public void resolved() {
    writes.add(() -> resolution = null);
  }

  @Override
  public void close() {}
}
