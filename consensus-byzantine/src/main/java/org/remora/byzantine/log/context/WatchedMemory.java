package org.remora.byzantine.log.context;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Config;
import org.remora.log.internal.RollbackWatch;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that an incarnation of a memory has gone back: it has restarted from an older copy, or
 * its disk has lost writes.
 *
 * <pre>
 * with each answer: remember the memory's epoch, and this replica's last mark and entry there
 * after each new connection:
 *   hold back all answers, ask for the epoch, and read these two registers
 *   if the epoch is lower or a register differs: never count this incarnation again,
 *     and ask the host to retire it
 * </pre>
 *
 * <p>A rollback undoes a suffix of the writes, so the last ones reveal it. Registers of other
 * replicas are no evidence: a liar could rewrite its own, and so discredit a correct memory. For
 * the same reason a host retires an incarnation only for f + 1 replicas. The log then takes up the
 * next one like an emptied memory ({@link Memories}). A lying host gains nothing: it could as well
 * be silent.
 */
final class WatchedMemory extends RollbackWatch {
  private static final Logger LOG = LoggerFactory.getLogger(Memories.class);

  private final Config config;
  private final ProcessContext process;
  private final Evidence evidence;

  /** The evidence of the last earlier incarnation with writes. That one may return. */
  private final @Nullable Evidence earlier;

  /** How many earlier incarnations of this memory went back. */
  private final long rollbacks;

  private record Write(int register, Value value) {}

  private static final class Evidence {
    long incarnation;
    long epoch;

    /** The last acknowledged mark and entry, unless a later write may have replaced them. */
    final List<Write> writes = new ArrayList<>();

    boolean wentBack;
  }

  WatchedMemory(Config config, ProcessContext process, Memory first) {
    super(first);
    this.config = config;
    this.process = process;
    evidence = new Evidence();
    earlier = null;
    rollbacks = 0;
  }

  private WatchedMemory(WatchedMemory before, Memory next) {
    super(next);
    config = before.config;
    process = before.process;
    earlier = before.evidence.writes.isEmpty() ? before.earlier : before.evidence;
    evidence =
        earlier != null && earlier.incarnation == next.incarnation() ? earlier : new Evidence();
    rollbacks = before.rollbacks + (before.wentBack() ? 1 : 0);
  }

  boolean wentBack() {
    return evidence.wentBack;
  }

  /** Also begins a check that is due, because an idle log makes no other call. */
  @Override
  public @Nullable Memory successor() {
    Memory next = memory.successor();
    if (next == null) {
      isTrusted();
    }
    return next == null ? null : new WatchedMemory(this, next);
  }

  @Override
  public void wish(Region region, long epoch, WordCompletion completion) {
    memory.wish(
        region,
        epoch,
        (outcome, reached) -> {
          if (accepts(outcome, reached)) {
            completion.completed(outcome, reached);
          } else {
            hold(() -> completion.completed(Outcome.UNKNOWN, 0));
          }
        });
  }

  @Override
  public Memory at(long epoch) {
    return new Tagged(epoch);
  }

  private final class Tagged extends ForwardingMemory {
    private final long epoch;

    Tagged(long epoch) {
      super(WatchedMemory.this.memory.at(epoch));
      this.epoch = epoch;
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      memory.readRange(
          region,
          first,
          count,
          (outcome, values) -> {
            if (accepts(outcome, epoch)) {
              completion.completed(outcome, values);
            } else {
              hold(() -> completion.completed(Outcome.UNKNOWN, List.of()));
            }
          });
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      evidence.writes.removeIf(old -> old.register == register);
      memory.write(
          region,
          register,
          value,
          outcome -> {
            if (!accepts(outcome, epoch)) {
              hold(() -> completion.completed(Outcome.UNKNOWN));
              return;
            }
            if (outcome == Outcome.ACK) {
              evidence.writes.removeIf(
                  old -> config.isMark(old.register) == config.isMark(register));
              evidence.writes.add(new Write(register, value));
            }
            completion.completed(outcome);
          });
    }
  }

  /** Whether an answer may be reported. If so, its epoch becomes evidence. */
  private boolean accepts(Outcome outcome, long epoch) {
    boolean trusted = isTrusted();
    if (trusted && outcome == Outcome.ACK) {
      evidence.incarnation = incarnation();
      evidence.epoch = Math.max(evidence.epoch, epoch);
    }
    return trusted;
  }

  @Override
  protected boolean examine(long connection) {
    if (evidence.wentBack) {
      memory.retire(config.region()); // The host may have restarted, and forgotten the request.
      return false;
    }
    if (evidence.epoch > 0) {
      askEpoch(connection);
    }
    return evidence.epoch > 0;
  }

  private void askEpoch(long connection) {
    memory.wish(
        config.region(),
        0,
        (outcome, epoch) -> {
          if (!goesOn(connection, outcome)) {
            return;
          }
          if (epoch < evidence.epoch) {
            lacks("epoch " + evidence.epoch);
          } else {
            compare(connection, epoch, List.copyOf(evidence.writes));
          }
        });
  }

  private void compare(long connection, long epoch, List<Write> unread) {
    if (unread.isEmpty()) {
      release();
      return;
    }
    Write write = unread.get(0);
    memory
        .at(epoch)
        .readRange(
            config.region(),
            write.register,
            1,
            (outcome, values) -> {
              if (!goesOn(connection, outcome)) {
                return;
              }
              if (evidence.writes.contains(write) && !values.equals(List.of(write.value))) {
                lacks("this replica's last " + (config.isMark(write.register) ? "mark" : "entry"));
              } else {
                compare(connection, epoch, unread.subList(1, unread.size()));
              }
            });
  }

  /** Whether the check can use an answer. If not, as after a change of epoch, it begins again. */
  private boolean goesOn(long connection, Outcome outcome) {
    if (memory.connection() != connection) {
      isTrusted();
      return false;
    }
    if (outcome != Outcome.ACK) {
      process.clock().after(config.pauseNanos(), () -> askEpoch(connection));
    }
    return outcome == Outcome.ACK;
  }

  private void lacks(String lost) {
    evidence.wentBack = true;
    if (Long.bitCount(rollbacks) <= 1) { // ever more seldom, because a lying host can repeat it
      LOG.warn(
          "replica {}: memory {} went back: it lacks {}, which it had before its restart. It was"
              + " restored from an older copy, or its disk lost writes. It counts as emptied. The log"
              + " takes it up again once {} replicas have noticed that, or after a restart without"
              + " its store",
          process.self(),
          number(),
          lost,
          config.faults() + 1);
    }
    memory.retire(config.region());
    release(); // Memories counts none of its answers from now on.
  }
}
