package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Run;
import org.remora.memory.Value;

/**
 * A process and a host disagree on the size of a region, as when a replica starts with a different
 * size of the log's ring buffer. The host refuses the definition. Random schedules check that the
 * process never overwrites the data of the others.
 */
final class RefusedRegionTest {
  private static final int SCHEDULES = 100;
  private static final int STEPS = 40;
  private static final int REGISTERS = 4;
  private static final Value ACKNOWLEDGED = Value.of("acknowledged");

  private static Region log(int registers) {
    return Region.of(0, "log", registers, 64, Permission.open(2), LegalChange.NEVER);
  }

  @Test
  void aRefusedRegionIsNotUsed() {
    assertThat(finds(RefusalRules.KEPT)).isFalse();
  }

  @Test
  void withoutTheRuleItIs() {
    RefusalRules broken =
        new RefusalRules() {
          @Override
          boolean respectsRefusals() {
            return false;
          }
        };
    assertThat(finds(broken)).isTrue();
  }

  @Test
  void anOperationThatDoesNotAwaitTheRefusalUsesIt() {
    RefusalRules broken =
        new RefusalRules() {
          @Override
          boolean awaitsDefinitions() {
            return false;
          }
        };
    assertThat(finds(broken)).isTrue();
  }

  private static boolean finds(RefusalRules rules) {
    for (int seed = 0; seed < SCHEDULES; seed++) {
      if (overwrites(new SplittableRandom(seed), rules)) {
        return true;
      }
    }
    return false;
  }

  private static boolean overwrites(SplittableRandom random, RefusalRules rules) {
    RegionTable host = new RegionTable();
    host.define(log(2 * REGISTERS));
    for (int register = 0; register < REGISTERS; register++) {
      assertThat(host.write(1, 0, register, ACKNOWLEDGED)).isEqualTo(Outcome.ACK);
    }
    FakeTransport transport = new FakeTransport();
    RemoteMemories memories = new RemoteMemories(transport, 1, 1_000, new Run(10, 1), rules);
    memories.start();
    Region refused = log(REGISTERS);
    FakeTransport.Connection connection = transport.last();
    connection.establish(7);
    memories.define(1, refused, new CompletableFuture<>());
    int answered = 0;
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(6)) {
        case 0 -> {
          connection.close("broken");
          while (transport.last() == connection) {
            transport.pass(RemoteMemory.RETRY_NANOS_MAX);
          }
          connection = transport.last();
          connection.establish(7);
          answered = 0;
        }
        case 1, 2 ->
            memories
                .first(1)
                .write(refused, random.nextInt(REGISTERS), Value.of("lost"), outcome -> {});
        default -> {
          if (answered < connection.posted.size()) {
            execute(connection, answered++, host);
          }
        }
      }
    }
    for (int register = 0; register < REGISTERS; register++) {
      if (!ACKNOWLEDGED.equals(host.read(1, 0, register))) {
        return true;
      }
    }
    return false;
  }

  /** The host executes the next operation of process 2, and answers it. */
  private static void execute(FakeTransport.Connection connection, int index, RegionTable host) {
    Operation operation = connection.posted.get(index);
    Value value = operation.value;
    if (operation.kind == Operation.Kind.DEFINE) {
      connection.end(index, Outcome.NAK, "another one is there");
    } else if (operation.isEmpty() || value == null) {
      connection.end(index, Outcome.ACK);
    } else {
      connection.end(index, host.write(2, 0, operation.register, value));
    }
  }
}
