package org.remora.crash.log.context;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.log.internal.RollbackWatch;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client of one incarnation of a memory, which notices if that memory has gone back: it has
 * restarted from an older copy, or its disk has lost writes. Such a memory has broken its promises
 * and lacks entries that were decided with its vote, so it must not count in a majority.
 *
 * <pre>
 * with each answer: remember the newest promise and entries that the memory holds (Evidence)
 * after each new connection:
 *   hold back all answers, and read these registers again
 *   if they hold the same or newer contents: report the held answers as UNKNOWN, and go on
 *   else: ask the host to retire the incarnation, and report nothing more
 * </pre>
 *
 * <p>A retired incarnation is lost for every replica, also for later leaders. The log then replaces
 * it like one that restarted empty ({@link Memories}).
 */
final class WatchedMemory extends RollbackWatch {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private final LogContext core;
  private final Evidence evidence;

  @Forgettable private final ArrayDeque<Write> spare = new ArrayDeque<>();

  /** How many reads the last check still needs; negative if it has failed. */
  private int unread;

  WatchedMemory(LogContext core, Memory memory, Evidence evidence) {
    super(memory);
    this.core = core;
    this.evidence = evidence;
  }

  /** Another client of the same incarnation, which has returned after it was lost. */
  WatchedMemory through(Memory client) {
    return new WatchedMemory(core, client, evidence);
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    Write write = spare.isEmpty() ? new Write() : spare.pop();
    write.region = region;
    write.value = value;
    write.completion = completion;
    memory.write(region, register, value, write);
  }

  /**
   * A write in flight. The objects are reused, so that an append allocates nothing for each memory.
   */
  private final class Write implements Completion {
    @Nullable Region region;
    Value value = Value.BOTTOM;
    @Nullable Completion completion;

    @Override
    public void completed(Outcome outcome) {
      Completion caller = Objects.requireNonNull(completion);
      boolean isTrusted = isTrusted();
      if (isTrusted && outcome == Outcome.ACK) {
        evidence.add(core.layout(), Objects.requireNonNull(region), value);
      }
      value = Value.BOTTOM;
      spare.push(this);
      if (isTrusted) {
        caller.completed(outcome);
      } else {
        hold(() -> caller.completed(Outcome.UNKNOWN));
      }
    }
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    memory.changePermission(
        region,
        permission,
        outcome -> {
          if (isTrusted()) {
            completion.completed(outcome);
          } else {
            hold(() -> completion.completed(Outcome.UNKNOWN));
          }
        });
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    readRange(
        region,
        register,
        1,
        (outcome, values) ->
            completion.completed(outcome, values.isEmpty() ? Value.BOTTOM : values.get(0)));
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    readRangeFrom(0, region, first, count, completion);
  }

  @Override
  public void readRangeFrom(
      long least, Region region, int first, int count, RangeCompletion completion) {
    memory.readRangeFrom(
        least,
        region,
        first,
        count,
        (outcome, values) -> {
          if (!isTrusted()) {
            hold(() -> completion.completed(Outcome.UNKNOWN, List.of()));
            return;
          }
          for (int i = 0; i < values.size(); i++) {
            evidence.add(core.layout(), region, values.get(i));
          }
          completion.completed(outcome, values);
        });
  }

  @Override
  protected boolean examine(long connection) {
    List<Evidence.Question> questions = evidence.questions();
    if (questions.isEmpty() || !core.rules().checksRestartedMemories()) {
      return false;
    }
    unread = questions.size();
    questions.forEach(question -> ask(question, connection));
    return true;
  }

  private void ask(Evidence.Question question, long connection) {
    memory.readRange(
        question.region(),
        question.first(),
        question.count(),
        (outcome, values) -> {
          if (memory.connection() != connection) {
            isTrusted();
          } else if (unread < 0 || core.isClosed()) {
            return;
          } else if (outcome == Outcome.UNKNOWN) {
            ask(question, connection);
          } else {
            // Every process may read, so a nak means that the copy is older than the region.
            answered(question, outcome == Outcome.ACK ? question.lack().apply(values) : "the log");
          }
        });
  }

  private void answered(Evidence.Question question, String lack) {
    if (!lack.isEmpty()) {
      unread = -1;
      LOG.warn(
          "replica {}: memory {} went back: it lacks {}, which it had before its restart. It was"
              + " restored from an older copy, or its disk lost writes. It counts as emptied, and"
              + " is filled again once a majority of the memories has agreed to that",
          core.process().self(),
          number(),
          lack);
      if (core.rules().retiresMemories()) {
        memory.retire(question.region());
      }
    } else if (--unread == 0) {
      release();
    }
  }
}
