package org.remora.group.decisions;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.crash.log.Reconfigurable;
import org.remora.group.Member;
import org.remora.memory.Links;
import org.remora.memory.LoopFuture;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Lets a member wait until all others are done with the group. It uses messages, not the log: the
 * log stops when the first members have left, and its state would outlive this run.
 *
 * <p>A member that is done says so to all others, and acknowledges their messages from then on. It
 * leaves when all have acknowledged its own. An acknowledgement may be lost when its sender leaves,
 * so the member also leaves a second after all have said that they are done. A liar can only be
 * silent, or speak too early about itself.
 */
final class Farewell {
  /** Above the channels of the logs and of single decisions. */
  private static final int CHANNEL = Integer.MAX_VALUE - 16;

  private static final Value DONE = Value.of("done");
  private static final Value ACKNOWLEDGED = Value.of("acknowledged");
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Node node;
  private final Links links;
  private final CompletableFuture<ProcessSet> missing;
  private ProcessSet busy;
  private ProcessSet unaware;

  private Farewell(Node node, ProcessSet members, CompletableFuture<ProcessSet> missing) {
    this.node = node;
    this.missing = missing;
    links = node.links(CHANNEL, Value::asText);
    busy = members.without(ProcessSet.of(node.self()));
    unaware = busy;
  }

  /**
   * Tells the others that this member is done. Call it once.
   *
   * @return the members that are not done after {@code nanosMax}. Fails if this member stops
   */
  static CompletableFuture<ProcessSet> say(Member member, long nanosMax) {
    Node node = member.node();
    CompletableFuture<ProcessSet> missing = new LoopFuture<>(node);
    node.onEnd(missing::completeExceptionally);
    var unused =
        member
            .log()
            .feature(Reconfigurable.class)
            .map(changing -> changing.members())
            .orElseGet(() -> CompletableFuture.completedFuture(member.group().members()))
            .whenComplete(
                (now, thrown) -> {
                  if (thrown == null) {
                    node.execute(() -> new Farewell(node, now.replicas(), missing).start(nanosMax));
                  } else {
                    missing.completeExceptionally(thrown);
                  }
                });
    return missing;
  }

  private void start(long nanosMax) {
    links.onReceive(this::received);
    busy.stream().forEach(other -> links.send(other, DONE));
    node.clock().after(busy.isEmpty() ? 0 : nanosMax, () -> missing.complete(busy));
  }

  private void received(int from, Value message) {
    ProcessSet sender = ProcessSet.of(from);
    if (message.equals(DONE)) {
      links.send(from, ACKNOWLEDGED);
    } else {
      unaware = unaware.without(sender);
    }
    boolean wasLast = busy.equals(sender);
    busy = busy.without(sender);
    if (unaware.isEmpty()) {
      missing.complete(busy);
    } else if (wasLast) {
      node.clock().after(LINGER_NANOS, () -> missing.complete(busy));
    }
  }
}
