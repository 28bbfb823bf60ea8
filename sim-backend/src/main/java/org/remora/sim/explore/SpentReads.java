package org.remora.sim.explore;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.table.HeapDigest;
import org.remora.sim.explore.table.Interner;

/**
 * Reduces the work of the explorer (the model checker) by completing a read at once when the
 * process no longer needs its answer.
 *
 * <p>A process sends a read to all memories, and continues when a majority has answered. The reads
 * at the remaining memories are then <em>spent</em>.
 *
 * <p>A spent read can still matter, because a process has only one read of the same registers in
 * flight per memory. If the process starts a second read of those registers, that read waits. It is
 * <em>submitted</em> (sent to the memory) only when the spent read completes, that is, when its
 * answer arrives. If a third read starts meanwhile, it replaces the waiting read. By the rules of
 * {@link Explorer#readsMajorities}, which the program must obey, a spent read delays nothing else.
 *
 * <p>Claim: the explorer misses no outcome if every spent read completes at once. For the proof,
 * take an execution in which a spent read A completes later, or never. Change the execution so that
 * A completes at once. This affects only the read that waits for A, if there is one. Call that read
 * B. It is now submitted sooner. There are three cases, by what happened to B in the original
 * execution:
 *
 * <ol>
 *   <li><b>B was submitted.</b> A read may stay in flight for any length of time. So let B take
 *       effect and complete at the same times as in the original execution.
 *   <li><b>B waited for ever.</b> Let it now stay in flight for ever.
 *   <li><b>A newer read C replaced B</b>, and then waited for A. In the changed execution B is
 *       already in flight when C starts, so C waits for B instead. The process started C only when
 *       it no longer needed B, so B is spent and can take the role of A. Let B complete when A
 *       originally did. Then C is submitted at the same time as before.
 * </ol>
 *
 * <p>In all cases the process otherwise continues as before. So do the other processes, because a
 * read changes nothing. The outcome is therefore the same.
 *
 * <p>After this change, B may be a spent read that completes late. If so, apply the same argument
 * to B, and so on, until every spent read completes at once.
 *
 * <p>The explorer tests whether a read is spent. It gives the process an instrumented answer, and
 * detects whether the process inspects or stores that answer.
 */
final class SpentReads {
  private final List<Integer> inputs;
  private final Function<List<Integer>, RecordingProcess> run;
  private final Interner<InFlight> inFlight;
  private final List<Integer> spent = new ArrayList<>();
  private RecordingProcess process;

  /** The digest of the process after its last spent read. */
  private Optional<String> digest = Optional.empty();

  /**
   * Prepares to end reads of a process.
   *
   * @param inputs all inputs that the process has had
   * @param run creates a process that has had the given inputs
   */
  SpentReads(
      RecordingProcess process,
      List<Integer> inputs,
      Function<List<Integer>, RecordingProcess> run,
      Interner<InFlight> inFlight) {
    this.process = process;
    this.inputs = inputs;
    this.run = run;
    this.inFlight = inFlight;
  }

  /** An answer to a read that detects whether it is looked at. */
  static final class Unseen extends AbstractList<Value> implements HeapDigest.Fixture {
    private boolean seen;

    InFlight.Answer to(InFlight.Request read) {
      return read.answer(new MemoryOperation.Result(Outcome.ACK, this, 0));
    }

    @Override
    public Value get(int index) {
      seen = true;
      return Value.BOTTOM;
    }

    @Override
    public int size() {
      seen = true;
      return 0;
    }

    /** Called by {@link HeapDigest} if the process keeps the answer. */
    @Override
    public String identity() {
      seen = true;
      return "unseen";
    }
  }

  /**
   * Ends the spent ones among some reads.
   *
   * @param last the last input if it was silent; then only reads like the one that it answered are
   *     tried, which saves work. Otherwise {@link ProcessAutomaton#START}: all reads are tried
   */
  void end(List<InFlight.Request> reads, int last) {
    InFlight answered = last < 0 ? null : inFlight.get(last);
    boolean like = true;
    for (InFlight.Request read : reads) {
      boolean isLike =
          last == ProcessAutomaton.START
              || (answered instanceof InFlight.Answer answer
                  && answer.operation().equals(read.operation()));
      if (isLike && like && process.reads().contains(read)) {
        // Reads like the last one are either all spent or all not.
        like = end(read) || last == ProcessAutomaton.START;
      }
    }
  }

  private boolean end(InFlight.Request read) {
    if (!isUnseen(read)) {
      // The test answer has changed the process, so replace it by a new one with the same
      // inputs.
      process = run.apply(inputs);
      process.takeEmitted();
      return false;
    }
    int number = inFlight.number(read);
    inputs.add(number);
    spent.add(number);
    return true;
  }

  /**
   * Answers a read with a test answer. Returns whether the process neither looks at the answer, nor
   * keeps it, nor reacts.
   */
  private boolean isUnseen(InFlight.Request read) {
    int decisions = process.decisions();
    Unseen answer = new Unseen();
    try {
      process.answered(answer.to(read));
    } catch (RuntimeException lookedAtIt) {
      return false;
    }
    if (answer.seen || !process.takeEmitted().isEmpty() || process.decisions() > decisions) {
      return false;
    }
    Optional<String> now = HeapDigest.of(process.roots());
    if (now.isEmpty() || answer.seen) {
      return false;
    }
    digest = now;
    return true;
  }

  /** The digest of the process after the spent reads have ended; empty if it is opaque. */
  Optional<String> digest() {
    return digest.isPresent() ? digest : HeapDigest.of(process.roots());
  }

  /** The process after the spent reads have ended. */
  RecordingProcess process() {
    return process;
  }

  /** The numbers of the spent reads. */
  int[] spent() {
    return spent.stream().mapToInt(n -> n).toArray();
  }
}
