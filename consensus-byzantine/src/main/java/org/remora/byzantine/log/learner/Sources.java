package org.remora.byzantine.log.learner;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.AnswerTimes;
import org.remora.byzantine.log.client.Exchanges;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a learner's polls, and records which replicas are silent, refuse it, or have lied. */
final class Sources {
  private static final Logger LOG = LoggerFactory.getLogger(Learner.class);

  /** A correct replica answers each poll when the next one arrives, one timeout later. */
  private static final int TIMEOUTS_OF_SILENCE = 4;

  private final Config config;
  private final Clock clock;
  private final Exchanges.Carrier carrier;
  private final int needed;
  private final Consumer<Reply> rejected;
  private final Runnable returned;
  private final long started;
  private final AnswerTimes times;

  // By replica.
  private final Value[] tickets;
  private final long[] heard;

  /**
   * By replica, the time of its last poll for decisions, and their number since its last answer.
   */
  private final long[] asked;

  private final int[] unanswered;
  private final @Nullable Reply[] rejections;
  private final BitSet liars = new BitSet();

  private boolean closed;

  /**
   * The sources of one session.
   *
   * @param rejected gets a refusal, or the end of the log, once {@code needed} replicas agree on it
   * @param returned runs when a replica answers after a long silence
   */
  Sources(
      Config config,
      Clock clock,
      Exchanges.Carrier carrier,
      int needed,
      Consumer<Reply> rejected,
      Runnable returned) {
    this.config = config;
    this.clock = clock;
    this.carrier = carrier;
    this.needed = needed;
    this.rejected = rejected;
    this.returned = returned;
    started = clock.now();
    times = new AnswerTimes(config.processes(), config::patienceNanos);
    asked = new long[config.processes() + 1];
    unanswered = new int[asked.length];
    tickets = new Value[config.processes() + 1];
    Arrays.setAll(tickets, p -> p == 0 ? Value.EMPTY : carrier.sign(0, Poll.admission(p)));
    heard = new long[tickets.length];
    Arrays.fill(heard, Long.MIN_VALUE);
    rejections = new Reply[tickets.length];
  }

  /** Sends a poll. {@code result} gets the content of the answer and the replica, if one comes. */
  void ask(int replica, Poll.Kind kind, long index, int chunk, ObjIntConsumer<Value> result) {
    if (!closed) {
      Value poll = new Poll(tickets[replica], kind, index, chunk).encode();
      long sent = clock.now();
      boolean fetches = kind != Poll.Kind.DECISIONS;
      if (!fetches) {
        asked[replica] = sent;
        unanswered[replica]++;
      }
      carrier.ask(
          replica,
          poll,
          answer -> {
            if (fetches) {
              times.answered(replica, clock.now() - sent);
            } else {
              unanswered[replica] = 0;
            }
            received(replica, Reply.decode(answer), result);
          });
    }
  }

  /**
   * Whether a report of a replica may be under way. A replica keeps only one poll for decisions, so
   * it has answered one of two, unless they were lost.
   */
  boolean isBusy(int replica) {
    return unanswered[replica] >= 2 && clock.now() - asked[replica] < times.lostNanos(replica);
  }

  private void received(int replica, @Nullable Reply reply, ObjIntConsumer<Value> result) {
    if (closed) {
      return;
    }
    if (Math.max(heard[replica], started) < silentBefore(replica)) {
      returned.run();
    }
    heard[replica] = clock.now();
    if (reply == null) {
      accuse(replica, "a malformed answer");
    } else if (reply.kind() == Reply.Kind.RESULT) {
      rejections[replica] = null;
      result.accept(reply.content(), replica);
    } else if (reply.kind() == Reply.Kind.REFUSED || reply.kind() == Reply.Kind.SUCCEEDED) {
      rejections[replica] = reply;
      if (Arrays.stream(rejections).filter(reply::equals).count() >= needed) {
        rejected.accept(reply);
      }
    }
  }

  /** Records that a replica has sent something that no correct one sends. */
  void accuse(int replica, String what) {
    if (!liars.get(replica)) {
      liars.set(replica);
      LOG.error("replica {} is proven Byzantine: it has sent {}. Replace it", replica, what);
    }
  }

  boolean hasLied(int replica) {
    return liars.get(replica);
  }

  List<Integer> liars() {
    return liars.stream().boxed().toList();
  }

  List<Integer> silent() {
    return config.replicas().stream().filter(p -> heard[p] < silentBefore(p)).boxed().toList();
  }

  /** A replica counts as silent if its last answer came before this time. */
  private long silentBefore(int replica) {
    return clock.now()
        - Math.max(TIMEOUTS_OF_SILENCE * config.patienceNanos(), times.lostNanos(replica));
  }

  /** Sends no more polls, and ignores all answers. */
  void close() {
    closed = true;
  }
}
