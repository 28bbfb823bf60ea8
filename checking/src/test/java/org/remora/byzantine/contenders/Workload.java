package org.remora.byzantine.contenders;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Sends the commands and reads of clients at random times, and checks the answers. The state
 * machine answers a command with its position in the log, and a read with the number of commands.
 */
public final class Workload {
  private final boolean reads;

  /** The number of commands that each client has sent, and the number that it has yet to send. */
  private final Map<Integer, Integer> sent = new TreeMap<>();

  private final Map<Integer, Integer> unsent = new TreeMap<>();
  private final Set<String> open = new TreeSet<>();

  /** The answered commands, by position. */
  private final Map<Long, String> positions = new TreeMap<>();

  /** The highest number in any answer. */
  private long answered;

  private @Nullable String wrong;

  /** With {@code reads}, a client sends a read with each command. */
  public Workload(boolean reads) {
    this.reads = reads;
  }

  /** Lets a client send {@code commands} commands, and any that an earlier log has left unsent. */
  public void start(int number, ByzantineClient client, ProcessContext process, int commands) {
    unsent.merge(number, commands, Integer::sum);
    send(number, client, process);
  }

  private void send(int number, ByzantineClient client, ProcessContext process) {
    String command = number + "." + sent.merge(number, 1, Integer::sum);
    expect(
        command, answered + 1, client.append(Value.of(command)).thenApply(at -> note(command, at)));
    if (reads) {
      expect("read " + command, answered, client.read(Value.EMPTY));
    }
    if (unsent.merge(number, -1, Integer::sum) > 0) {
      process.clock().after(process.coin().below(60_000), () -> send(number, client, process));
    }
  }

  private Value note(String command, Value position) {
    String other = positions.put(position.word(), command);
    if (other != null) {
      wrong = command + " and " + other + " are both at position " + position.word();
    }
    return position;
  }

  private void expect(String request, long least, CompletableFuture<Value> answer) {
    open.add(request);
    var _ =
        answer
            .thenApply(Value::word)
            .whenComplete((count, failure) -> {
              open.remove(request);
              if (failure != null) {
                wrong = request + " failed: " + failure;
              } else if (count < least) {
                wrong = request + " was answered with " + count + ", expected at least " + least;
              } else {
                answered = Math.max(answered, count);
              }
            });
  }

  /** Whether all requests are sent and answered. */
  public boolean isAnswered() {
    return open.isEmpty() && unsent.values().stream().allMatch(left -> left == 0);
  }

  Set<String> unanswered() {
    return open;
  }

  /** Describes a wrong answer; null if there was none. */
  @Nullable String wrong() {
    return wrong;
  }

  /** Describes an answer that contradicts the commands of a replica; null if there is none. */
  @Nullable String contradiction(int replica, List<String> applied) {
    for (Map.Entry<Long, String> each : positions.entrySet()) {
      if (each.getKey() <= applied.size()
          && !applied.get((int) (each.getKey() - 1)).equals(each.getValue())) {
        return "replica " + replica + " has no " + each + " in " + applied;
      }
    }
    return null;
  }
}
