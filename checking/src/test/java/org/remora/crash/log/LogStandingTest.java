package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.Configuration.Change.Kind;
import org.remora.log.LogStatus;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * The lowest live process cannot always lead: it may be far behind, reach only a minority of the
 * memories, or be no member. The log must then go on with another leader. Runs with heartbeats in
 * memory, in virtual time.
 */
class LogStandingTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final long PERIOD = 20 * DELAY;
  private static final HeartbeatOmega.Settings DETECTOR =
      new HeartbeatOmega.Settings(PERIOD, 15, 6, 2, false);
  private static final LogSettings SETTINGS =
      LogSettings.of(1)
          .withRing(8, 4)
          .withTransfer(500, 64)
          .withTiming(
              new LogSettings.Timing(
                  4 * DELAY,
                  40 * DELAY,
                  3 * DELAY,
                  4 * DELAY,
                  60 * DELAY,
                  100 * DELAY,
                  40 * DELAY,
                  20 * DELAY));

  private SimWorld world = SimWorld.of(3, 3).build();
  private final Journal journal = new Journal();
  private final Replica[] replicas = new Replica[4];
  private final List<String> told = new ArrayList<>();
  private long number;

  LogStandingTest() {
    define();
  }

  private void define() {
    world.defineEverywhere(HeartbeatOmega.region(3));
    world.defineEverywhere(ReplicatedLog.region(SETTINGS, 3));
  }

  private void join(ProcessContext process, ProcessSet members) {
    int self = process.self();
    replicas[self] =
        ReplicatedLog.join(
            process,
            HeartbeatOmega.start(process, DETECTOR),
            journal.new Recorder(self),
            SETTINGS,
            new Configuration(0, members, ProcessSet.all(3)),
            new ReplicaListener() {
              @Override
              public void leaderChanged(int leader, long proposal) {
                told.add(leader == self ? self + " leads" : self + " follows " + leader);
              }

              @Override
              public void restored(long index) {
                told.add(self + " restored");
              }

              @Override
              public void memorySilent(int memory) {
                told.add(self + " misses " + memory);
              }

              @Override
              public void memoryAnswers(int memory) {
                told.add(self + " has " + memory);
              }
            });
  }

  private void appendNow(int process) {
    Value command = Value.ofWord(++number);
    journal.append(command);
    await(replicas[process].append(command));
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 2_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private void run(int periods) {
    long until = world.now() + periods * PERIOD;
    world.process(2).clock().after(periods * PERIOD, () -> {});
    world.run(() -> world.now() >= until, 10_000_000);
  }

  private ReplicaStatus status(int process) {
    return await(replicas[process].status());
  }

  /** A replica that comes late, and is the lowest, fetches what it misses before it leads. */
  @Test
  void oneThatIsFarBehindDoesNotStopTheLog() {
    join(world.process(2), ProcessSet.all(3));
    join(world.process(3), ProcessSet.all(3));
    run(20);
    for (int i = 0; i < 400; i++) {
      appendNow(2);
    }
    told.clear();

    join(world.process(1), ProcessSet.all(3));
    long longest = 0;
    boolean ledBefore = false;
    while (!told.contains("1 restored")) {
      long begun = world.now();
      appendNow(2);
      longest = Math.max(longest, world.now() - begun);
      ledBefore |= told.contains("1 leads");
    }

    assertThat(ledBefore).isFalse();
    assertThat(status(1).transferring() || status(1).applied() > 300).isTrue();
    // One try to lead, before it knew: far less than a snapshot of 64 bytes at a time takes.
    assertThat(longest).isLessThan(10 * PERIOD);
    run(40);
    appendNow(3);
    assertThat(status(1).leads()).as("%s", told).isTrue();
    assertThat(journal.violations()).isEmpty();
  }

  /** The leader reaches one memory of three, in which the others see its heartbeats. */
  @Test
  void oneThatReachesAMinorityOfTheMemoriesLetsAnotherLead() {
    boolean[] cut = {false};
    join(new Cut(world.process(1), ProcessSet.of(2, 3), () -> cut[0]).context(), ProcessSet.all(3));
    join(world.process(2), ProcessSet.all(3));
    join(world.process(3), ProcessSet.all(3));
    for (int i = 0; i < 20; i++) {
      appendNow(2);
    }
    assertThat(status(1).leads()).isTrue();

    cut[0] = true;
    for (int i = 0; i < 20; i++) {
      appendNow(2);
    }
    assertThat(status(2).leads()).isTrue();
    assertThat(status(1).summary().health()).isEqualTo(LogStatus.Health.CUT_OFF);
    run(60);
    appendNow(3);
    assertThat(told).contains("1 misses 2", "1 misses 3").doesNotContain("1 misses 1");
    assertThat(journal.violations()).isEmpty();
  }

  /** The leader reaches two memories, of which one has lost its contents. */
  @Test
  void oneThatReachesAMinorityOfTheContentsLetsAnotherLead() {
    Fault rebirth = new Fault.MemoryRebirth(1, 1_000 * PERIOD, ProcessSet.none());
    world = SimWorld.of(3, 3).faults(List.of(rebirth)).build();
    define();
    boolean[] cut = {false};
    join(new Cut(world.process(1), ProcessSet.of(2), () -> cut[0]).context(), ProcessSet.all(3));
    join(world.process(2), ProcessSet.all(3));
    join(world.process(3), ProcessSet.all(3));
    appendNow(2);
    assertThat(status(1).leads()).isTrue();
    cut[0] = true;
    run(900);
    assertThat(status(1).leads()).isTrue();
    assertThat(world.now()).isLessThan(1_000 * PERIOD);

    run(110);
    appendNow(3);
    assertThat(status(2).leads()).isTrue();
    assertThat(journal.violations()).isEmpty();
  }

  @Test
  void oneThatIsRemovedWhileItLeadsAndGoesOnRunningLetsAnotherLead() {
    for (int p = 1; p <= 3; p++) {
      join(world.process(p), ProcessSet.all(3));
    }
    appendNow(1);
    assertThat(await(replicas[1].change(new Configuration.Change(Kind.REMOVE_REPLICA, 1))))
        .isTrue();
    for (int i = 0; i < 20; i++) {
      appendNow(2);
    }
    assertThat(status(2).leads()).isTrue();
    run(100);
    assertThat(status(1).leads()).isFalse();
    assertThat(status(2).leads()).isTrue();

    assertThat(await(replicas[2].change(new Configuration.Change(Kind.ADD_REPLICA, 1)))).isTrue();
    run(100);
    appendNow(3);
    assertThat(status(1).leads()).isTrue();
    assertThat(journal.violations()).isEmpty();
  }

  @Test
  void aSpareThatIsTheLowestDoesNotLead() {
    for (int p = 1; p <= 3; p++) {
      join(world.process(p), ProcessSet.of(2, 3));
    }
    run(5);
    for (int i = 0; i < 20; i++) {
      appendNow(3);
    }
    assertThat(status(2).leads()).isTrue();
    assertThat(journal.violations()).isEmpty();
  }

  /** A process that gets no answers from some memories while it is cut off. */
  private record Cut(ProcessContext process, ProcessSet memories, BooleanSupplier isCut) {
    ProcessContext context() {
      return (ProcessContext)
          Proxy.newProxyInstance(
              Cut.class.getClassLoader(),
              new Class<?>[] {ProcessContext.class},
              (proxy, method, arguments) -> {
                Object result = invoke(process, method, arguments);
                return result instanceof Memory memory && memories.contains(memory.number())
                    ? memory(memory)
                    : result;
              });
    }

    private Memory memory(Memory memory) {
      return (Memory)
          Proxy.newProxyInstance(
              Cut.class.getClassLoader(),
              new Class<?>[] {Memory.class},
              (proxy, method, arguments) ->
                  method.getReturnType() == void.class && isCut.getAsBoolean()
                      ? null
                      : invoke(memory, method, arguments));
    }

    private static Object invoke(Object target, java.lang.reflect.Method method, Object[] arguments)
        throws Throwable {
      try {
        return method.invoke(target, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }
  }

  /** Names process 1, and its own process from the moment on in which that may lead. */
  private static final class Prompt implements Omega {
    private final int self;
    private int leader = 1;
    private Runnable listener = () -> {};

    Prompt(int self) {
      this.self = self;
    }

    @Override
    public int leader() {
      return leader;
    }

    @Override
    public void onChange(Runnable newListener) {
      listener = newListener;
    }

    @Override
    public void standBack(boolean back) {
      int next = back ? 1 : self;
      if (next != leader) {
        leader = next;
        listener.run();
      }
    }
  }

  /**
   * Process 1 adds process 2, and makes another change. Process 2 learns both from one message, and
   * is named in the middle of that. Then process 1 crashes.
   */
  @Test
  void aTermBeginsAfterAllThatIsLearnedTogether() {
    LogSettings.Timing quiet = LogWorld.quiet(16, 4).timing();
    LogSettings.Timing timing =
        new LogSettings.Timing(
            quiet.pollNanos(),
            1_000 * DELAY,
            quiet.noticeNanos(),
            quiet.retryNanos(),
            quiet.retryNanosMax(),
            quiet.resendNanos(),
            quiet.silenceNanos(),
            quiet.holdBackNanos());
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3)
                .faults(List.of(new Fault.SlowLink(1, 2, 0, 700 * DELAY, 100_000 * DELAY))),
            LogWorld.quiet(16, 4).withTiming(timing),
            (world, process) ->
                process == 1
                    ? ScriptedOmega.start(world.process(1), 1, List.of())
                    : new Prompt(process),
            new Configuration(0, ProcessSet.of(1), ProcessSet.all(3)),
            null);
    log.appendNow(1, 1);
    log.runTo(520); // process 2 has just read, and does so again after 1,000
    Replica first = log.replicas.get(0);
    assertThat(log.await(first.change(new Configuration.Change(Kind.ADD_REPLICA, 2)))).isTrue();
    assertThat(log.await(first.change(new Configuration.Change(Kind.REMOVE_MEMORY, 3)))).isTrue();
    log.appendNow(1, 2);
    log.appendNow(1, 3);
    assertThat(log.world.now()).isLessThan(700 * DELAY);
    log.runTo(710);
    // The leader sends the last entries to a process that waits for one of them.
    CompletableFuture<Value> next = log.append(2, 4);
    log.run(() -> log.machines.get(1).size() == 3, 100_000);
    assertThat(log.world.now()).isLessThan(1_000 * DELAY);
    log.world.crashProcess(1);
    assertThat(log.await(next).word()).isEqualTo(3);
    assertThat(log.journal.violations()).isEmpty();
  }
}
