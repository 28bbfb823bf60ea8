package org.remora.group.service;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;

/**
 * The rules of all votes that replicas cast through their log: on the program, the time, the state
 * limit, comparisons, and forgetting a decision. {@link VoteSender} sends them. This class has the
 * rules of the crash log, where every vote is believed. Its subclass has all that differs on the
 * Byzantine log.
 */
public sealed class Voters {
  /** The voters of a crash log. */
  public static final Voters TRUSTED = new Voters(ProcessSet.none());

  private final ProcessSet replicas;

  private Voters(ProcessSet replicas) {
    this.replicas = replicas;
  }

  /** The voters of a Byzantine log with these replicas; without any, those of a crash log. */
  public static Voters of(ProcessSet replicas) {
    return replicas.isEmpty() ? TRUSTED : new AmongLiars(replicas);
  }

  /** The replicas of a Byzantine log; empty on the crash log. */
  final ProcessSet replicas() {
    return replicas;
  }

  /** Whether a sender may cast this replica's vote. A client has none. */
  public final boolean mayVoteAs(Origin sender, int replica) {
    return sender.equals(Origin.TRUSTED)
        || (replicas.contains(replica) && sender.equals(Origin.replica(replica)));
  }

  /** Whether so many voters include a correct one. */
  public final boolean includeCorrect(long voters) {
    return voters > liarsMax();
  }

  final int liarsMax() {
    return (replicas.size() - 1) / 2;
  }

  /** Whether a replica's votes count. */
  public boolean count(int replica) {
    return true;
  }

  /** The limit of the state, from the smallest vote and the floors of all votes. */
  public long limit(long smallest, Stream<Long> floors) {
    return smallest;
  }

  /** The members, given those that one replica names. */
  ProcessSet members(ProcessSet named) {
    return named;
  }

  /** The time to which a single report advances the agreed time. */
  long timeFrom(AgreedTime.Report report) {
    return report.estimate();
  }

  /**
   * Whether the time advances with any clocks, unless more replicas fail than the log tolerates.
   */
  boolean keepTimeGoing() {
    return false;
  }

  /** Whether the replicas of an idle group stop reporting their clocks. */
  boolean mayBeQuiet(Program program) {
    return program.clockPeriod() == null;
  }

  /** Whether the group may be a new one, given the claim in its {@link Control#BEGIN}. */
  boolean mayBeBlank(boolean claimed) {
    return claimed;
  }

  /** Whether the log's state has the classes of exceptions until {@code service-rules} is on. */
  boolean storeExceptions() {
    return false;
  }

  /**
   * Whether a replica asks for a comparison after a command. The crash log compares states by
   * itself, so there this only has a full state measured again.
   */
  boolean needComparison(ServiceCore core) {
    return core.needsMeasuring();
  }

  /** A part of the group's shape that a program must have to start, but lacks. */
  Optional<String> lackedBy(Schema schema, Shape shape, boolean isEarlier) {
    return schema.lacks(shape, isEarlier, false);
  }

  /**
   * On the Byzantine log a replica votes only for itself, and f + 1 votes include a correct one.
   */
  private static final class AmongLiars extends Voters {
    AmongLiars(ProcessSet replicas) {
      super(replicas);
    }

    /** Nobody could withdraw the vote of a removed replica. */
    @Override
    public boolean count(int replica) {
      return replicas().contains(replica);
    }

    /** The highest floor that a correct voter has reached holds. Too few votes set no limit. */
    @Override
    public long limit(long smallest, Stream<Long> floors) {
      Optional<Long> floor = floors.sorted(Comparator.reverseOrder()).skip(liarsMax()).findFirst();
      return Math.max(smallest, floor.orElse(Long.MAX_VALUE));
    }

    @Override
    ProcessSet members(ProcessSet named) {
      return replicas();
    }

    /** Of a liar's report only the clock counts, as one of n. */
    @Override
    long timeFrom(AgreedTime.Report report) {
      return 0;
    }

    /** A replica whose clock is behind the agreed time reports that time as it runs on. */
    @Override
    boolean keepTimeGoing() {
      return true;
    }

    /** Learners cannot ask for reports. */
    @Override
    boolean mayBeQuiet(Program program) {
      return false;
    }

    /**
     * A liar could say that the log has had commands, and so keep a backup out. So each voter
     * checks that itself.
     */
    @Override
    boolean mayBeBlank(boolean claimed) {
      return true;
    }

    @Override
    boolean storeExceptions() {
      return true;
    }

    @Override
    boolean needComparison(ServiceCore core) {
      return true;
    }

    /**
     * A program needs all commands. Otherwise one command of a liar would stop all upgraded
     * replicas at once.
     */
    @Override
    Optional<String> lackedBy(Schema schema, Shape shape, boolean isEarlier) {
      return schema.lacks(shape, true, isEarlier);
    }
  }
}
