package org.remora.apps.qualify;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.verbs.CardProbe;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.VerbsMachine;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * The steps of the check "write, restart, read". A host that answers from its disk saves nothing
 * when it stops. So a write is lost if the host's processor did not see it before the answer.
 *
 * @param card the address of the writer's card
 */
record RestartCheck(InetAddress card, int waitSeconds) {
  static final String PROPERTY = "an acknowledged write survives a restart of the host";

  private static final int REGISTERS = 256;
  private static final Region REGION =
      Region.of(1, "restart", REGISTERS, 8_192, Permission.open(1), LegalChange.NEVER);

  /** Starts the memory, with the contents of its journal. */
  static MemoryHost serve(InetSocketAddress at, Path journal) throws IOException {
    return MemoryHost.of(1, 1, at)
        .authentication(PeerAuthentication.none())
        .regions(List.of(REGION))
        .store(new Durability(journal, Durability.Policy.EACH).open(1, false, null))
        .start();
  }

  /** The values range from inline ones to those of several packets. */
  private static Value valueOf(int register) {
    return Value.of("%8d".formatted(register).repeat(1 + 4 * register));
  }

  /** Writes all registers at once, and returns their number. */
  int write(InetSocketAddress host) throws IOException, InterruptedException {
    List<Outcome> outcomes = new ArrayList<>();
    List<Outcome> all =
        at(
            host,
            (memory, done) -> {
              for (int register = 0; register < REGISTERS; register++) {
                memory.write(
                    REGION,
                    register,
                    valueOf(register),
                    outcome -> {
                      outcomes.add(outcome);
                      if (outcomes.size() == REGISTERS) {
                        done.accept(outcomes);
                      }
                    });
              }
            });
    if (all.stream().anyMatch(outcome -> outcome != Outcome.ACK)) {
      throw new IOException("a write was not acknowledged");
    }
    return REGISTERS;
  }

  /** Counts the registers that lack their values. */
  CardProbe.Check read(InetSocketAddress host) throws IOException, InterruptedException {
    List<Value> values =
        at(
            host,
            (memory, done) ->
                memory.readRange(REGION, 0, REGISTERS, (outcome, read) -> done.accept(read)));
    if (values.isEmpty()) {
      throw new IOException("the read after the restart has failed");
    }
    long lost =
        IntStream.range(0, REGISTERS).filter(i -> !values.get(i).equals(valueOf(i))).count();
    return new CardProbe.Check(PROPERTY, REGISTERS, lost, "");
  }

  private <T> T at(InetSocketAddress host, BiConsumer<Memory, Consumer<T>> operation)
      throws IOException, InterruptedException {
    try (VerbsMachine machine =
        VerbsMachine.of(1, List.of(host), card)
            .authentication(member -> PeerAuthentication.none())
            .build()) {
      CompletableFuture<T> ended = new CompletableFuture<>();
      machine
          .process(1)
          .execute(() -> operation.accept(machine.process(1).memory(1), ended::complete));
      return ended.get(waitSeconds, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the memory did not answer within " + waitSeconds + " s", e);
    }
  }
}
