package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Records what replicas and clients ask and get in a random run, and checks it against what the
 * {@link Journal}s apply. It outlives every restart, so it notices a lost command.
 */
final class Ledger {
  private final Set<String> asked = new HashSet<>();

  /** The requests of correct replicas and clients that wait for an answer. */
  private final Set<String> open = new TreeSet<>();

  /** The answered commands, by position. */
  private final Map<Long, String> positions = new HashMap<>();

  /** The most commands that any run of a correct replica has applied. */
  private List<String> longest = List.of();

  /** The highest number of applied commands in any answer. */
  private long answered;

  private @Nullable String wrong;

  /** Allows a command to be applied. */
  void ask(String command) {
    asked.add(command);
  }

  void open(String name) {
    open.add(name);
  }

  void close(String name) {
    open.remove(name);
  }

  /** Stops waiting for the requests of a run that has ended. */
  void abandon(String prefix) {
    open.removeIf(name -> name.startsWith(prefix));
  }

  /**
   * Waits for an answer. It may fail only for an {@code excused} reason, or if it was abandoned.
   */
  void expect(String name, CompletableFuture<?> answer, Predicate<Throwable> excused) {
    open(name);
    var _ =
        answer.whenComplete((result, why) -> {
          if (open.remove(name) && why != null && !excused.test(why)) {
            fail(name + " failed: " + why);
          }
        });
  }

  /** A command must come after all that was answered before it was sent. */
  void append(String command, CompletableFuture<Value> answer, Predicate<Throwable> excused) {
    ask(command);
    long least = answered + 1;
    expect(
        command,
        answer.thenAccept(position -> {
          atLeast(command, position, least);
          String other = positions.put(position.word(), command);
          if (other != null) {
            fail(command + " and " + other + " are both at position " + position.word());
          }
        }),
        excused);
  }

  /** The number of applied commands only grows, so a read must not be below an earlier answer. */
  void read(String name, CompletableFuture<Value> answer, Predicate<Throwable> excused) {
    long least = answered;
    expect(
        name + " read", answer.thenAccept(count -> atLeast(name + " read", count, least)), excused);
  }

  private void atLeast(String name, Value count, long least) {
    if (count.word() < least) {
      fail(name + " was answered with " + count.word() + ", expected at least " + least);
    }
    answered = Math.max(answered, count.word());
  }

  /** Compares the commands of a correct replica with those of all others and with the answers. */
  void compare(int replica, List<String> applied, Predicate<String> mayRepeat) {
    int common = Math.min(applied.size(), longest.size());
    if (!applied.subList(0, common).equals(longest.subList(0, common))) {
      fail("replica " + replica + " has applied " + applied + ", another run " + longest);
    }
    longest = applied.size() > longest.size() ? new ArrayList<>(applied) : longest;
    Set<String> once = new HashSet<>();
    for (int i = 0; i < applied.size(); i++) {
      String command = applied.get(i);
      if (!asked.contains(command)) {
        fail("nobody may ask for \"" + command + "\" in " + applied);
      } else if (!once.add(command) && !mayRepeat.test(command)) {
        fail("applied twice: " + command);
      } else if (!positions.getOrDefault(i + 1L, command).equals(command)) {
        fail(positions.get(i + 1L) + " was answered with position " + (i + 1) + " of " + applied);
      }
    }
  }

  void fail(String why) {
    wrong = wrong == null ? why : wrong;
  }

  /** The first violation; null if there was none. */
  @Nullable String wrong() {
    return wrong;
  }

  Set<String> unanswered() {
    return open;
  }

  /** The number of commands that every correct replica must have in the end. */
  long length() {
    return Math.max(answered, longest.size());
  }
}
