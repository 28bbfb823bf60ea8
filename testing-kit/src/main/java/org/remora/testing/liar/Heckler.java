package org.remora.testing.liar;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.testing.edit.Draft;
import org.remora.testing.edit.Part;

/**
 * The liar that never stops. On a timer of its own it repeats one message of each kind that it has
 * seen, mostly with a number that rises each time, such as the round.
 */
final class Heckler {
  private static final int THEMES_MAX = 18;

  /** While the correct processes are silent, its pause doubles after so many turns. */
  private static final int IDLE_TURNS = 4;

  /**
   * The pause stays below this fraction of their longest timer, so that it can keep resetting it.
   */
  private static final int TURNS_IN_TIMEOUT = 8;

  private record Theme(Outlet outlet, Value message, Part own, String counter, int number) {}

  private final Liar liar;
  private final Forgery forgery;
  private final Network network;
  private final @Nullable Usurper usurper;
  private final Set<Value> learned = new HashSet<>();
  private final Map<Long, Theme> themes = new LinkedHashMap<>();

  /** The rise of a number in each turn. With n, a liar keeps the lead among rotating leaders. */
  private final int step;

  private Clock.Timer timer;
  long pauseNanos = Clock.DELAY_NANOS;
  int turns;
  private int idleTurns;

  Heckler(Liar liar, Forgery forgery, Usurper usurper) {
    this.liar = liar;
    this.forgery = forgery;
    network = liar.coalition.network;
    SplittableRandom random = forgery.random(0);
    step = new int[] {0, 1, 1, liar.process.processes()}[random.nextInt(4)];
    this.usurper = random.nextBoolean() ? usurper : null;
    timer = liar.process.clock().after(pauseNanos, this::speak);
  }

  /** Learns a message. Each of its numbers gives a theme. */
  void learn(Outlet outlet, Value message) {
    if (themes.size() < THEMES_MAX && learned.add(message)) {
      Draft own = forgery.draft(liar.self(), forgery.parse(message), forgery.random(0)).adopt();
      List<String> counters = own.counters();
      for (String counter :
          step == 0 || counters.isEmpty()
              ? List.of("")
              : counters.subList(0, Math.min(4, counters.size()))) {
        themes.computeIfAbsent(
            own.kindWithout(counter),
            kind ->
                new Theme(
                    outlet,
                    message,
                    own.message(),
                    counter,
                    forgery.number(liar.self(), kind, -2)));
      }
    }
  }

  /** A correct process has spoken, so the liar returns to its full speed. */
  void wake() {
    idleTurns = 0;
    if (pauseNanos > Clock.DELAY_NANOS) {
      pauseNanos = Clock.DELAY_NANOS;
      timer.cancel();
      timer = liar.process.clock().after(0, this::speak);
    }
  }

  private void speak() {
    if (network.hasEnded() && !liar.coalition.persists) {
      return;
    }
    turns++;
    forgery.spend(1);
    themes.values().stream().filter(theme -> forgery.allows(theme.number)).forEach(this::say);
    if (usurper != null) {
      usurper.attackAgain();
    }
    if (++idleTurns % IDLE_TURNS == 0) {
      long timeout = forgery.longestTimer(liar.correct());
      pauseNanos = Math.max(pauseNanos, Math.min(2 * pauseNanos, timeout / TURNS_IN_TIMEOUT));
    }
    timer = liar.process.clock().after(pauseNanos, this::speak);
  }

  private void say(Theme theme) {
    Value bytes =
        forgery.write(
            forgery
                .draft(liar.self(), theme.own, forgery.random(0))
                .raise(theme.counter, (long) step * turns));
    if (bytes != null) {
      forgery.record(
          theme.number,
          liar.self(),
          () ->
              theme.outlet.describe(
                  theme.message,
                  theme.own,
                  "again and again under its own name"
                      + (theme.counter.isEmpty() ? "" : ", with an ever higher " + theme.counter)));
      network.unnoticed(() -> theme.outlet.toAll().accept(bytes));
    }
  }
}
