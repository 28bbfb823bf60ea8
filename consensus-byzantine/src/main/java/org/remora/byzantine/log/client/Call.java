package org.remora.byzantine.log.client;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.memory.Value;

/** One operation of a client, and the replies to it. A subclass acts on the outcome. */
public abstract class Call {
  /** The number in the session; 0 for a question that is not ordered in the log. */
  public final long number;

  /** The command or question. */
  public final Operation operation;

  /** By replica, its reply. A second one of the same replica replaces the first. */
  private final @Nullable Reply[] replies;

  private int replied;
  private boolean stopped;

  /** The request in which the call is under way; null before it is sent, and once it is stopped. */
  Exchanges.@Nullable Exchange exchange;

  Value request = Value.EMPTY;

  /** A call to a log with so many replicas. */
  protected Call(long number, Operation operation, int replicas) {
    this.number = number;
    this.operation = operation;
    replies = new Reply[replicas + 1];
  }

  /** The replicas agree on a reply, which is not {@link Reply#LATER}. The call is stopped. */
  protected abstract void answered(Reply reply);

  /** The replicas do not agree on a question that is not ordered. The call is stopped. */
  protected abstract void unanswered();

  /** The signed request in which this call was last sent; empty before that. */
  public final Value request() {
    return request;
  }

  /** Sends this call no more, and ignores further replies. */
  public final void stop() {
    stopped = true;
    leave();
  }

  final boolean isStopped() {
    return stopped;
  }

  final void leave() {
    Exchanges.Exchange left = exchange;
    exchange = null;
    if (left != null) {
      left.left();
    }
  }

  final int replied() {
    return replied;
  }

  final boolean hasReplied(int replica) {
    return replies[replica] != null;
  }

  /** Counts a reply. {@code needed} equal ones of different replicas decide; then true. */
  final boolean count(int from, Reply reply, int needed) {
    boolean later = reply.kind() == Reply.Kind.LATER;
    if (stopped || (later && number > 0)) {
      return false;
    }
    replied += replies[from] == null ? 1 : 0;
    replies[from] = reply;
    int equal = 0;
    for (Reply other : replies) {
      equal += other != null && reply.equals(other) ? 1 : 0;
    }
    if (equal >= needed && !later) {
      stop();
      answered(reply);
      return true;
    }
    if (equal >= needed || (number == 0 && replied == replies.length - 1)) {
      giveUp();
    }
    return false;
  }

  final void giveUp() {
    stop();
    unanswered();
  }
}
