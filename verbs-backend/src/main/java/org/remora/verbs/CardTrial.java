package org.remora.verbs;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.remote.Authentication;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * Tries a card with a memory and two processes in this JVM. The card refuses one of their writes,
 * so the trial also replaces a queue pair and connects the new one.
 */
final class CardTrial {
  private static final long STEP_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  /** On a busy machine an attempt to connect may time out. */
  private static final int ATTEMPTS_MAX = 4;

  private static final long LOOK_MILLIS = 20;
  private static final int BYTES = 1 << 20;

  private static final Region REGION =
      Region.of(
          1,
          "trial",
          BYTES / 1_024,
          1_024,
          Permission.soleWriter(1, 2),
          new LegalChange.SoleWriterForOneself(2));

  private CardTrial() {}

  /**
   * Runs the trial at an address of a card.
   *
   * @throws IOException with the step that failed
   */
  static void run(InetAddress address) throws IOException {
    Value secret = Authentication.nonce();
    IntFunction<PeerAuthentication> members = member -> PeerAuthentication.ofGroup(member, secret);
    try (MemoryHost host =
        MemoryHost.listen(1, 2, new InetSocketAddress(address, 0), members.apply(3))) {
      host.define(REGION);
      try (VerbsMachine machine =
          VerbsMachine.of(2, List.of(host.address()), address).authentication(members).build()) {
        VerbsProcess first = machine.verbs(1);
        expect(Outcome.ACK, "a write", first, CardTrial::write);
        expect(Outcome.ACK, "a revocation", machine.verbs(2), takeAs(2));
        expect(Outcome.NAK, "a write without permission", first, CardTrial::write);
        expect(Outcome.ACK, "a change of permission", first, takeAs(1));
        expect(Outcome.ACK, "a write on a new queue pair", first, CardTrial::write);
      }
    }
  }

  private static void write(Memory memory, Memory.Completion completion) {
    memory.write(REGION, 0, Value.of("trial"), completion);
  }

  private static BiConsumer<Memory, Memory.Completion> takeAs(int process) {
    return (memory, completion) ->
        memory.changePermission(REGION, Permission.soleWriter(process, 2), completion);
  }

  private static void expect(
      Outcome expected,
      String step,
      VerbsProcess process,
      BiConsumer<Memory, Memory.Completion> operation)
      throws IOException {
    BlockingQueue<Outcome> ended = new ArrayBlockingQueue<>(1);
    process.execute(() -> operation.accept(process.memory(1), ended::add));
    long start = System.nanoTime();
    String trouble = null;
    while (trouble == null) {
      Outcome outcome;
      try {
        outcome = ended.poll(LOOK_MILLIS, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the trial was interrupted");
      }
      if (outcome == expected) {
        return;
      } else if (outcome != null) {
        trouble = "it ended as " + outcome;
      } else if (process.transport.failures() >= ATTEMPTS_MAX
          || System.nanoTime() - start > STEP_NANOS_MAX) {
        trouble = process.transport.trouble(1);
      } else {
        trouble = process.failure().map(Throwable::toString).orElse(null);
      }
    }
    throw new IOException(step + " failed in a trial with a memory on this card: " + trouble);
  }
}
