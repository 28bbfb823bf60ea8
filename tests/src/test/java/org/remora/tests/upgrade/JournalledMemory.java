package org.remora.tests.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/** A memory host with a journal and an incarnation file, and three processes that use it. */
final class JournalledMemory implements AutoCloseable {
  // The regions of the recorded journals. Those of format 2 lack FENCED.
  static final Region SLOTS =
      Region.of(
          3, "slots", 64, 64, Permission.soleWriter(1, 3), new LegalChange.SoleWriterForOneself(3));
  static final Region WORDS = Region.ofWords(4, "words", 4, Permission.open(3), LegalChange.NEVER);
  static final Region FENCED = Region.fenced(5, "fenced", 3, 1, 2, 64);

  private static final Endpoint ANYWHERE = Endpoint.tcp("127.0.0.1", 0);
  private static final PreSharedKeys KEYS = PreSharedKeys.ofGroup(new byte[16]);

  private final MemoryHost host;
  private final List<SocketProcess> processes = new ArrayList<>();

  JournalledMemory(Path journal, Path incarnationFile) throws IOException {
    host =
        MemoryHost.of(1, ANYWHERE, KEYS)
            .durable(new Durability(journal, Durability.Policy.EACH))
            .incarnationFile(incarnationFile)
            .start();
    SocketProcess.Group group =
        new SocketProcess.Group(List.of(ANYWHERE, ANYWHERE, ANYWHERE), List.of(host.endpoint()));
    for (int p = 1; p <= 3; p++) {
      processes.add(SocketProcess.of(p, group, KEYS).start());
    }
  }

  /** The recorded value of a register of {@link #SLOTS}. */
  static Value slot(int register) {
    if (register % 3 == 0) {
      return Value.BOTTOM;
    }
    return register == 5 ? Value.EMPTY : Value.of("value " + register);
  }

  /** Fails if the memory has another region with the same id. */
  void define(Region region) throws Exception {
    for (SocketProcess process : processes) {
      process.defineAt(1, region).get(60, TimeUnit.SECONDS);
    }
  }

  /** Runs an operation as process p, and waits for the result that it passes to the consumer. */
  <T> T ask(int p, BiConsumer<Memory, Consumer<T>> operation) throws Exception {
    CompletableFuture<T> result = new CompletableFuture<>();
    SocketProcess process = processes.get(p - 1);
    process.execute(() -> operation.accept(process.memory(1), result::complete));
    return result.get(60, TimeUnit.SECONDS);
  }

  List<Value> read(Region region) throws Exception {
    return ask(1, (m, to) -> m.readRange(region, 0, region.registers(), (o, v) -> to.accept(v)));
  }

  Outcome write(int p, int slot, Value value) throws Exception {
    return ask(p, (m, to) -> m.write(SLOTS, slot, value, to::accept));
  }

  List<Value> readFenced(long epoch) throws Exception {
    return ask(1, (m, to) -> m.at(epoch).readRange(FENCED, 0, 6, (o, v) -> to.accept(v)));
  }

  /** Writes the first register of process p. */
  Outcome writeFenced(int p, long epoch, Value value) throws Exception {
    return ask(p, (m, to) -> m.at(epoch).write(FENCED, 2 * (p - 1), value, to::accept));
  }

  /** Asks for an epoch, and returns the current one. */
  long wish(int p, long epoch) throws Exception {
    return this.<Long>ask(p, (m, to) -> m.wish(FENCED, epoch, (o, now) -> to.accept(now)));
  }

  @Override
  public void close() {
    processes.forEach(SocketProcess::close);
    host.close();
  }
}
