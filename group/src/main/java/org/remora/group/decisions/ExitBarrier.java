package org.remora.group.decisions;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;

/**
 * Lets a member wait until all others are done with the group. It uses messages, not the log: the
 * log stops when the first members have left, and its state would outlive this run.
 *
 * <p>A member that is done says so to all others, and acknowledges their messages from then on. It
 * leaves when all have acknowledged its own. An acknowledgement may be lost when its sender leaves,
 * so a member that was done and is unreachable counts as well. A reachable one must acknowledge:
 * its message may be from an earlier run, and its present run may have new work. For the same
 * reason an acknowledgement repeats a random number of the message. A liar can only be silent, or
 * speak too early about itself.
 */
public final class ExitBarrier {
  /** Above the channels of the logs and of single decisions. */
  private static final int CHANNEL = Integer.MAX_VALUE - 16;

  private static final String DONE = "done ";
  private static final String ACKNOWLEDGED = "acknowledged ";
  private static final int MESSAGE_BYTES_MAX = 64;
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Node node;
  private final Links links;
  private final CompletableFuture<ProcessSet> missing;
  private final long nonce;
  private ProcessSet busy;
  private ProcessSet unaware;

  private ExitBarrier(Node node, ProcessSet members, CompletableFuture<ProcessSet> missing) {
    this.node = node;
    this.missing = missing;
    nonce = node.nonceBelow(Long.MAX_VALUE);
    links = node.links(CHANNEL, Value::asText);
    busy = members.without(ProcessSet.of(node.self()));
    unaware = busy;
  }

  /**
   * Tells the others that this member is done. Call it once.
   *
   * @return the members that are not done after {@code nanosMax}. Fails if this member stops
   */
  public static CompletableFuture<ProcessSet> say(Member member, long nanosMax) {
    Node node = member.node();
    CompletableFuture<ProcessSet> missing = new LoopFuture<>(node);
    node.onEnd(
        why -> missing.completeExceptionally(new ClosedReplicaException(String.valueOf(why))));
    var _ =
        member
            .log()
            .feature(Reconfigurable.class)
            .map(changing -> changing.members().thenApply(Configuration::replicas))
            .orElseGet(() -> CompletableFuture.completedFuture(present(member.group())))
            .whenComplete((now, thrown) -> {
              if (thrown == null) {
                node.execute(() -> new ExitBarrier(node, now, missing).start(nanosMax));
              } else {
                missing.completeExceptionally(thrown);
              }
            });
    return missing;
  }

  private static ProcessSet present(Group group) {
    return group.members().replicas().without(group.removed());
  }

  private void start(long nanosMax) {
    links.onReceive(this::received);
    busy.stream().forEach(other -> links.send(other, Value.of(DONE + nonce)));
    node.clock().after(busy.isEmpty() ? 0 : nanosMax, () -> missing.complete(notDone()));
  }

  private void received(int from, Value message) {
    ProcessSet sender = ProcessSet.of(from);
    String text =
        message.isBottom() || message.length() > MESSAGE_BYTES_MAX ? "" : message.asText();
    if (text.startsWith(DONE)) {
      links.send(from, Value.of(ACKNOWLEDGED + text.substring(DONE.length())));
    } else if (text.equals(ACKNOWLEDGED + nonce)) {
      unaware = unaware.without(sender);
    } else {
      return;
    }
    boolean wasLast = busy.equals(sender);
    busy = busy.without(sender);
    if (unaware.isEmpty()) {
      missing.complete(busy);
    } else if (wasLast) {
      node.clock().after(LINGER_NANOS, this::linger);
    }
  }

  private void linger() {
    if (notDone().isEmpty()) {
      missing.complete(ProcessSet.none());
    } else if (!missing.isDone()) {
      node.clock().after(LINGER_NANOS, this::linger);
    }
  }

  private ProcessSet notDone() {
    return unaware.stream()
        .filter(other -> links.unreachableNanos(other) == 0)
        .mapToObj(ProcessSet::of)
        .reduce(busy, ProcessSet::union);
  }
}
