package org.remora.verbs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.remora.socket.Durability;
import org.remora.tests.MemoryConformance;
import org.remora.tests.RunningTestMachine;
import org.remora.tests.TestMachine;
import org.remora.tests.verbs.Pair;

/**
 * The conformance suite for memories behind a card that answer from their journals. {@code
 * PlayedCardTest} runs this.
 */
public final class StoredConformance extends MemoryConformance {
  @TempDir private Path directory;
  private int journals;

  @Override
  protected TestMachine machine(int processes, int memories, long seed) {
    try {
      VerbsMachine.Settings settings =
          VerbsMachine.of(processes, memories, InetAddress.getByName(Pair.address()));
      settings.eachHost = this::withJournal;
      return new RunningTestMachine(settings.build(), false, TimeUnit.MILLISECONDS.toNanos(50));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private MemoryHost.Settings withJournal(MemoryHost.Settings host) {
    Durability durability =
        new Durability(directory.resolve("memory-" + ++journals), Durability.Policy.NONE);
    try {
      return host.store(durability.open(host.number, false, null)).polledLocallyBy(1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  protected int rounds() {
    return 100;
  }
}
