package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.IntConsumer;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.remora.memory.Costs;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;

/** Detectors that slow down without work. Times are in milliseconds. */
class HeartbeatPaceTest {
  private static final long NANOS = 1_000_000;
  private static final HeartbeatOmega.Settings ADAPTIVE = HeartbeatOmega.Settings.NETWORK;
  private static final HeartbeatOmega.Settings PLAIN = ADAPTIVE.calm(0);

  /** The writes of three processes to three memories in a second. */
  private static final long FAST = 900;

  private static final long SLOW = 18;

  /** A process whose connections break on demand. It may lose all its messages. */
  private static final class Host extends ForwardingProcess {
    IntConsumer breaks = from -> {};
    boolean loses;

    Host(ProcessContext process) {
      super(process);
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = super.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          if (!loses) {
            links.send(to, message);
          }
        }

        @Override
        public void broadcast(Value message) {
          links.broadcast(message);
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive(receiver);
        }

        @Override
        public void onBreak(IntConsumer listener) {
          breaks = listener;
        }
      };
    }
  }

  /** Three detectors after their start, with the shortest timeouts. Process 1 leads. */
  private static final class Trio {
    final SimWorld world;
    final List<Host> hosts = new ArrayList<>();
    final List<Omega> omegas = new ArrayList<>();
    final List<Integer> changes = new ArrayList<>();

    Trio(long seed, HeartbeatOmega.Settings third, List<Fault> faults) {
      world = SimWorld.of(3, 3).seed(seed).faults(faults).build();
      world.defineEverywhere(HeartbeatOmega.region(3));
      for (int p = 1; p <= 3; p++) {
        Host host = new Host(world.process(p));
        Omega omega = HeartbeatOmega.start(host, p == 3 ? third : ADAPTIVE);
        omega.allowIdle(() -> {});
        hosts.add(host);
        omegas.add(omega);
      }
      run(7_000);
      assertThat(omegas).allMatch(omega -> omega.leader() == 1);
      omegas.forEach(omega -> omega.onChange(() -> changes.add(omega.leader())));
    }

    void run(long millis) {
      boolean[] over = {false};
      world.after(millis * NANOS, () -> over[0] = true);
      assertThat(world.run(() -> over[0], 10_000_000)).isEqualTo(SimWorld.End.DONE);
    }

    void work(int process) {
      world.process(process).execute(omegas.get(process - 1)::busy);
    }

    void breakFrom(int other, int at) {
      world.process(at).execute(() -> hosts.get(at - 1).breaks.accept(other));
    }

    long writesInASecond() {
      long before = world.costs().memoryWrites();
      run(1_000);
      return world.costs().memoryWrites() - before;
    }

    /** The time until the processes 2 and 3 name process 2. */
    long failover() {
      long from = world.now();
      world.run(() -> omegas.get(1).leader() == 2 && omegas.get(2).leader() == 2, 1_000_000);
      return (world.now() - from) / NANOS;
    }
  }

  private static Trio trio(long seed) {
    return new Trio(seed, ADAPTIVE, List.of());
  }

  @Test
  void anIdleGroupBeatsTwiceASecondAndSendsNothing() {
    Trio trio = trio(1);
    Costs before = trio.world.costs();
    trio.run(60_000);
    Costs after = trio.world.costs();
    assertThat(after.memoryWrites() - before.memoryWrites()).isBetween(59 * SLOW, 62 * SLOW);
    assertThat(after.memoryReads() - before.memoryReads()).isBetween(59 * SLOW, 62 * SLOW);
    assertThat(after.messages()).isEqualTo(before.messages());
    assertThat(trio.omegas).allMatch(Omega::isIdle);
  }

  @Test
  void workAtOneProcessWakesAllEvenIfItsMessagesAreLost() {
    for (boolean loses : List.of(false, true)) {
      Trio trio = trio(1);
      trio.hosts.get(2).loses = loses;
      trio.work(3);
      trio.run(loses ? 520 : 1);
      assertThat(trio.omegas).noneMatch(Omega::isIdle);
      assertThat(trio.writesInASecond()).isBetween(FAST - 9, FAST + 9);
      trio.run(2_000);
      assertThat(trio.writesInASecond()).isLessThan(2 * SLOW);
    }
  }

  @Test
  void aMemberThatDoesNotAdaptKeepsAllFastWhileItRuns() {
    Trio trio = new Trio(1, PLAIN, List.of());
    assertThat(trio.writesInASecond()).isBetween(FAST - 9, FAST + 9);
    trio.world.crashProcess(3);
    trio.run(10_000);
    assertThat(trio.writesInASecond()).isLessThan(SLOW);
  }

  @Test
  void theOthersRestWithoutAMemberThatKnowsTheSlowPace() {
    Trio trio = trio(1);
    trio.work(3);
    trio.run(100);
    trio.world.crashProcess(3);
    trio.run(5_000);
    assertThat(trio.writesInASecond()).isLessThan(SLOW);
  }

  @Property(tries = 10, edgeCases = EdgeCasesMode.NONE)
  void anIdleLeaderIsReplacedAfterItsRest(@ForAll long seed) {
    Random random = new Random(seed);
    Trio trio = trio(seed);
    trio.run(random.nextInt(500));
    trio.world.crashProcess(1);
    boolean breaks = random.nextBoolean();
    if (breaks) {
      trio.breakFrom(1, 2);
      trio.breakFrom(1, 3);
    }
    assertThat(trio.failover()).isLessThan(breaks ? 550 : 1_150);
  }

  @Property(tries = 6, edgeCases = EdgeCasesMode.NONE)
  void workAtAnyProcessMakesTheFailoverFast(@ForAll long seed) {
    Trio trio = trio(seed);
    int worker = 1 + new Random(seed).nextInt(3);
    for (int i = 0; i < 5; i++) {
      trio.work(worker);
      trio.run(1_000);
    }
    trio.world.crashProcess(1);
    assertThat(trio.failover()).isLessThan(160);
  }

  /** The delays of the memories are below the shortest timeout, so they explain no suspicion. */
  @Search
  @Property(tries = 20, edgeCases = EdgeCasesMode.NONE)
  void noChangeOfPaceDeposesTheLeader(@ForAll long seed) {
    Random random = new Random(seed);
    List<Fault> faults = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      long since = random.nextLong(7_000 * NANOS, 40_000 * NANOS);
      int from = 1 + random.nextInt(3);
      faults.add(
          new Fault.SlowLink(
              from, from % 3 + 1, since, since + 5_000 * NANOS, random.nextLong(1, 3_000 * NANOS)));
    }
    boolean breaks = random.nextBoolean();
    for (int memory = 1; memory <= (breaks ? 2 : 3); memory++) {
      faults.add(new Fault.SlowMemory(memory, 0, 60_000 * NANOS, random.nextLong(1, 15 * NANOS)));
    }
    Trio trio = new Trio(seed, ADAPTIVE, faults);
    for (int i = 0; i < 15; i++) {
      int p = 1 + random.nextInt(3);
      trio.hosts.get(p - 1).loses = random.nextBoolean();
      if (breaks && random.nextBoolean()) {
        trio.breakFrom(p % 3 + 1, p);
      } else {
        trio.work(p);
      }
      trio.run(random.nextInt(1_900, 3_200));
    }
    assertThat(trio.changes).isEmpty();
  }
}
