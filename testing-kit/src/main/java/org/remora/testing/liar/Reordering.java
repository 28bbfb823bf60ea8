package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Lets a liar hold back and reorder its own steps: messages that it sends or receives, writes, and
 * all steps of one copy. It also tells each side the other's story, late. The {@link Tactic} of a
 * run selects among these, so that one does not hide another.
 *
 * <p>Each held message or write is a numbered edit, so shrinking keeps only those that matter.
 */
final class Reordering {
  /** A time, perhaps beyond the algorithm's longest timeout. */
  private record Delay(long nanos, boolean afterTimeout) {}

  private static final int HELD_MAX = 300;

  /** Stands for the timeout of an algorithm that has none. */
  private static final long TIMEOUT_MIN = 6 * Clock.DELAY_NANOS;

  private final Liar liar;
  private final Forgery forgery;

  /** Of eight messages or writes, so many are held back. */
  private final int outgoing;

  private final int incoming;

  /** Of three held ones, so many never go on. */
  private final int dropped;

  /**
   * Whether all messages of one kind have one fate, and whether it differs by receiver and copy.
   */
  private final boolean byKind;

  private final boolean byReceiver;
  private final boolean byCopy;

  /**
   * The kinds of messages and writes, by length and first byte, in the order of their first use.
   */
  private final Map<Long, Integer> kinds = new HashMap<>();

  /** The only kind that it withholds; −1 if it chooses at random. */
  private final int heldKind;

  /** The side whose copy talks with all processes; −1 for none. */
  private final int wide;

  /** The side whose copy holds nothing back, if there is one. */
  private final int prompt;

  private final boolean crossesCertified;

  /** The messages to other sides, while they wait; null once they leave at once. */
  private @Nullable List<Runnable> crossing;

  private final Delay sleep;

  /** The side whose copy sleeps once, and its steps until then. */
  private final int sleeper;

  private int stepsAwake;
  private @Nullable List<Runnable> asleep;
  private int held;

  Reordering(Liar liar, Forgery forgery) {
    this.liar = liar;
    this.forgery = forgery;
    SplittableRandom random = forgery.random(-101);
    Tactic tactic = forgery.tactic;
    boolean counts = tactic == Tactic.TAKE_TURNS || tactic == Tactic.CHANGE_SIDES;
    boolean mixes = tactic == Tactic.MIX;
    outgoing =
        counts
            ? random.nextInt(6) / 5
            : mixes
                ? random.nextInt(4)
                : tactic == Tactic.MOVE ? 4 + random.nextInt(5) : 2 + random.nextInt(4);
    incoming = mixes ? random.nextInt(3) : 0;
    dropped = tactic == Tactic.MOVE || tactic == Tactic.TWO_ACTS ? 3 : 1 + random.nextInt(3);
    byKind = random.nextInt(4) > 0;
    byReceiver = random.nextInt(3) == 0;
    byCopy = random.nextInt(3) == 0;
    wide =
        tactic == Tactic.TWO_ACTS
                || tactic == Tactic.CHANGE_SIDES
                || (mixes && random.nextBoolean())
            ? random.nextInt(2)
            : -1;

    crossesCertified = forgery.counters.areShared;
    sleeper =
        tactic == Tactic.CHANGE_SIDES ? -1 : random.nextInt(tactic == Tactic.TWO_ACTS ? 2 : 3);
    prompt = tactic == Tactic.TWO_ACTS && random.nextInt(6) > 0 ? sleeper : -1;
    heldKind =
        !counts && tactic != Tactic.MOVE && random.nextInt(3) > 0
            ? random.nextInt(random.nextInt(4) == 0 ? 6 : 3)
            : -1;
    stepsAwake = random.nextInt(4) > 0 ? 0 : random.nextInt(6);
    sleep = mixes ? delay(random) : afterTimeout(random);
    if (counts
        ? tactic == Tactic.CHANGE_SIDES || random.nextInt(4) > 0
        : mixes && random.nextBoolean()) {
      List<Runnable> waiting = new ArrayList<>();
      crossing = waiting;
      after(
          counts ? afterTimeout(random) : delay(random),
          () -> {
            crossing = null;
            waiting.forEach(Runnable::run);
          });
    }
  }

  /** Whether a copy hears the processes and copies of the other sides too. */
  boolean hearsAll(Copy copy) {
    return copy.side == wide;
  }

  /** Whether a message must not leave, because its number belongs to another copy. */
  boolean suppresses(Copy copy, Value message) {
    return forgery.tactic == Tactic.CHANGE_SIDES && copy.side != wide && liar.isCertified(message);
  }

  /** Takes a step of a copy, now or after its sleep. */
  void step(Copy copy, Runnable step) {
    if (copy.side == sleeper && stepsAwake-- == 0) {
      List<Runnable> steps = new ArrayList<>();
      int number = forgery.number(liar.self(), -2, sleeper);
      if (hold(
          number,
          sleep,
          () -> "all steps of its copy for side " + (sleeper + 1),
          () -> {
            asleep = null;
            steps.forEach(Runnable::run);
          })) {
        asleep = steps;
      }
    }
    if (copy.side == sleeper && asleep != null) {
      asleep.add(step);
    } else {
      step.run();
    }
  }

  /** Sends or writes a value. {@code peer} is the receiver, or the negated number of the memory. */
  void send(Copy copy, int peer, Value value, Supplier<String> text, Runnable departure) {
    int kind = kinds.computeIfAbsent(kind(value), any -> kinds.size());
    int share = heldKind < 0 ? outgoing : kind == heldKind ? 8 : 0;
    pass(
        copy.side == prompt ? 0 : share,
        copy.side,
        peer,
        value,
        () -> text.get() + (peer > 0 ? " to p" + peer : " at m" + -peer),
        departure);
  }

  /** Lets a copy receive a message. */
  void receive(Copy copy, int from, Value message, Supplier<String> text, Runnable arrival) {
    pass(
        incoming,
        -1 - copy.side,
        from,
        message,
        () -> "its reaction to " + text.get() + " of p" + from,
        arrival);
  }

  /** Returns whether it sends a message that the split keeps from its receiver. */
  boolean cross(Copy copy, int to, Value message, Supplier<String> text, Runnable departure) {
    int number = forgery.number(liar.self(), message.hashCode(), 64 * to + 32 + copy.side);
    if (!(hearsAll(copy) || (crossesCertified && liar.isCertified(message)))
        || !forgery.allows(number)) {
      return false;
    }
    Runnable late =
        () -> {
          forgery.record(
              number,
              liar.self(),
              () -> "sent " + text.get() + " of side " + (copy.side + 1) + " to p" + to);
          departure.run();
        };
    if (crossing == null) {
      send(copy, to, message, text, late);
    } else {
      crossing.add(late);
    }
    return true;
  }

  private static long kind(Value value) {
    return value.length() == 0 ? 0 : 256L * value.length() + value.byteAt(0);
  }

  private void pass(
      int share, int lane, int peer, Value value, Supplier<String> text, Runnable step) {
    long subject = byKind ? kind(value) : value.hashCode();
    SplittableRandom random =
        forgery.random(
            forgery.number(
                0, subject, (byReceiver ? 64 * peer : 0) + (byCopy || lane < 0 ? lane : 0)));
    if (random.nextInt(8) >= share
        || !hold(
            forgery.number(liar.self(), value.hashCode(), 64 * peer + lane),
            random.nextInt(3) < dropped ? null : delay(random),
            text,
            step)) {
      step.run();
    }
  }

  private static Delay delay(SplittableRandom random) {
    int dice = random.nextInt(3);
    return dice == 0
        ? afterTimeout(random)
        : new Delay(1 + random.nextLong((dice == 1 ? 16 : 4) * Clock.DELAY_NANOS), false);
  }

  private static Delay afterTimeout(SplittableRandom random) {
    return new Delay(1 + random.nextLong(6 * Clock.DELAY_NANOS), true);
  }

  /** Returns whether the step is held back. Without a delay it is never taken. */
  private boolean hold(int number, @Nullable Delay delay, Supplier<String> what, Runnable step) {
    if (!forgery.allows(number) || held++ >= HELD_MAX) {
      return false;
    }
    long[] released = {0};
    forgery.record(
        number,
        liar.self(),
        () ->
            "held back " + what.get() + (released[0] == 0 ? "" : " until " + released[0] + " ns"));
    if (delay != null) {
      after(
          delay,
          () -> {
            released[0] = liar.process.clock().now();
            step.run();
          });
    }
    return true;
  }

  private void after(Delay delay, Runnable step) {
    Clock clock = liar.process.clock();
    Runnable release =
        () -> {
          if (!liar.coalition.network.hasEnded()) {
            step.run();
          }
        };
    forgery.spend(2);
    // The timeout is looked up later, because liars start before the correct processes.
    clock.after(delay.nanos, delay.afterTimeout ? () -> clock.after(timeout(), release) : release);
  }

  private long timeout() {
    return Math.max(TIMEOUT_MIN, forgery.longestTimer(liar.correct()));
  }
}
