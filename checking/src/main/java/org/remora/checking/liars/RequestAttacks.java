package org.remora.checking.liars;

import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/** The ways in which a {@code Liar} delays, ignores and floods requests. */
public final class RequestAttacks {
  private static final int BURSTS = 4;
  private static final int BURST = 32;

  /** The distance of the liar's extra requests from those that its correct program numbers. */
  private static final int GAP = 512;

  private RequestAttacks() {}

  /** A process whose signatures are late, and which helps nobody to decide or to replace it. */
  public static ProcessContext signingSlowly(Config config, ProcessContext process) {
    return new MessageInterceptor(
        new SkippedWrites(process, memory -> true),
        (from, to, message, send) ->
            switch (message.kind()) {
              case DECIDED, CERTIFIED, LATE -> null;
              case SIGNED -> {
                process.clock().after(config.patienceNanos() / 4, send);
                yield null;
              }
              default -> message;
            });
  }

  /** A step that gives one request to one other replica, once in each epoch that the liar leads. */
  public static Runnable censorOne(Core liar) {
    long[] done = {0};
    return () -> {
      long epoch = liar.status.epoch();
      if (liar.status.leads() && epoch > done[0]) {
        done[0] = epoch;
        // The previous replica is passive, so it cannot end the epoch alone.
        int victim = 1 + Math.floorMod(liar.context.self() - 2, liar.context.config().processes());
        liar.peers.send(victim, request(liar, GAP + epoch % GAP));
      }
    };
  }

  /** A step that sends all other replicas a burst of requests. It does so a few times only. */
  public static Runnable flood(Core liar) {
    int[] sent = {0};
    return () -> {
      for (int i = 0; i < BURST && sent[0] < BURSTS * BURST; i++) {
        liar.peers.broadcast(request(liar, GAP + sent[0]++));
      }
    };
  }

  /** A valid request without effect. The liar's own pool drops it, because it has its run. */
  private static Message request(Core liar, long number) {
    Request request =
        new Request(liar.context.self(), liar.requests.run(), number, 0, Value.BOTTOM, Value.EMPTY);
    return Message.of(Kind.REQUEST, 0, liar.context.proofs().sign(request).encode());
  }
}
