package org.remora.apps.agreement;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OpenFiles;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.Report;
import org.remora.byzantine.RotatingOmega;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.AgreeBehaviour;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.crash.Consensus;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Neighbourhoods;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.socket.LocalMachine;
import org.remora.socket.SocketMachine;
import org.remora.verbs.VerbsMachine;

/**
 * Runs one instance of consensus on a real backend instead of the simulator. The {@code remora
 * agree} command uses this class.
 */
final class RunningAgreement {
  /**
   * How long each leader leads: long enough for a decision of Paxos over trusted links on a busy
   * machine.
   */
  private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final AgreePlan plan;
  private final RunningMachine machine;
  private final HeartbeatOmega.Settings detector;
  private final NavigableMap<Integer, AgreeReport.Decision> decisions = new TreeMap<>();
  private final NavigableMap<Integer, Report> paths = new TreeMap<>();
  private final NavigableSet<Integer> aborted = new TreeSet<>();
  private final NavigableSet<Integer> crashedProcesses = new TreeSet<>();
  private final NavigableSet<Integer> crashedMemories = new TreeSet<>();

  /** Decisions that the processes' threads report to this one. */
  private final BlockingQueue<Decided> news = new LinkedBlockingQueue<>();

  private RunningAgreement(AgreePlan plan, RunningMachine machine) {
    this.plan = plan;
    this.machine = machine;
    HeartbeatOmega.Settings settings = HeartbeatOmega.Settings.DEFAULT;
    detector = plan.algorithm().countsProcesses() ? settings.withMessages() : settings;
  }

  private record Decided(int process, @Nullable Value value, long nanos, @Nullable Report path) {}

  private record Crash(long nanos, int number, IntConsumer kill) {}

  /**
   * Runs until every live process has decided, or the time is up.
   *
   * @param card the address of the card, for verbs
   * @param sockets the directory for Unix-domain sockets; null for TCP
   * @throws BadInputException if the backend is not available on this machine
   */
  static AgreeReport run(
      AgreePlan plan, Duration timeout, @Nullable InetAddress card, @Nullable Path sockets)
      throws InterruptedException {
    try (RunningMachine machine = machine(plan, card, sockets)) {
      return new RunningAgreement(plan, machine).run(timeout);
    } catch (IOException e) {
      throw new BadInputException(
          "cannot start the "
              + Names.of(plan.backend())
              + " backend on this machine: "
              + e.getMessage());
    }
  }

  private static RunningMachine machine(
      AgreePlan plan, @Nullable InetAddress card, @Nullable Path sockets) throws IOException {
    int processes = plan.processes();
    int memories = plan.memories();
    @Nullable IntFunction<Signer> signers =
        AgreeAlgorithm.isByzantine(plan.algorithm().commandName()) ? signers(processes) : null;
    @Nullable Neighbourhoods graph = plan.algorithm().graph();
    IntFunction<ProcessSet> used = graph == null ? p -> ProcessSet.all(memories) : graph::set;
    return switch (plan.backend()) {
      case SOCKET -> {
        // Both ends of every connection are in this JVM.
        OpenFiles.need(
            processes + " processes over sockets",
            IntStream.rangeClosed(1, processes)
                .mapToLong(p -> 2L * (processes - 1 + used.apply(p).size()) + OpenFiles.OF_NODE)
                .sum(),
            "use fewer processes");
        SocketMachine.Settings settings =
            SocketMachine.of(processes, memories).onlyMemories(used).seed(plan.seed());
        settings = sockets == null ? settings : settings.unixSockets(sockets);
        yield (signers == null ? settings : settings.signers(signers)).build();
      }
      case VERBS -> {
        VerbsMachine.Settings settings =
            VerbsMachine.of(processes, memories, Objects.requireNonNull(card))
                .onlyMemories(used)
                .seed(plan.seed());
        yield (signers == null ? settings : settings.signers(signers)).build();
      }
      default -> {
        LocalMachine.Settings settings = LocalMachine.of(processes, memories).seed(plan.seed());
        yield (signers == null ? settings : settings.signers(signers)).build();
      }
    };
  }

  /** Signers with new keys, which are lost after the run. */
  private static IntFunction<Signer> signers(int processes) {
    List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(processes).toList();
    Membership membership = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    Ed25519 implementation = Ed25519.best();
    return p -> new Ed25519Signer(implementation, p, keys.get(p - 1), membership);
  }

  private AgreeReport run(Duration timeout) throws InterruptedException {
    machine.defineEverywhere(HeartbeatOmega.region(plan.processes()));
    plan.algorithm().define(machine);
    List<Crash> crashes = crashes();
    // A process or memory that crashes at 0 never does anything.
    crash(crashes, 0);

    long start = System.nanoTime();
    for (int p = 1; p <= plan.processes(); p++) {
      ProcessContext process = machine.process(p);
      process.execute(() -> take(process, start));
    }
    while (!allDecided()) {
      long now = System.nanoTime() - start;
      crash(crashes, now);
      long left = timeout.toNanos() - now;
      if (left <= 0) {
        break;
      }
      long next = crashes.isEmpty() ? left : Math.min(left, crashes.get(0).nanos - now);
      @Nullable Decided decided = news.poll(next, TimeUnit.NANOSECONDS);
      if (decided != null) {
        note(decided);
      }
    }
    // Decisions of crashed processes count too, although the loop above did not wait for them.
    news.forEach(this::note);
    for (int p = 1; p <= plan.processes(); p++) {
      var bug = machine.failure(p);
      if (bug.isPresent()) {
        throw new IllegalStateException(bug.get());
      }
    }
    return new AgreeReport(
        plan,
        decisions,
        paths,
        crashedProcesses,
        crashedMemories,
        machine.costs(),
        timeout.toSeconds() + " s");
  }

  /** Starts a process. Called on its event loop. */
  private void take(ProcessContext process, long start) {
    Omega omega = omega(process);
    AgreeBehaviour behaviour = plan.byzantine().get(process.self());
    if (behaviour != null) {
      behaviour.start(
          AgreeBehaviour.Target.alone(
              plan.algorithm(), process, omega, plan.proposal(process.self())));
      return;
    }
    Consensus part = plan.algorithm().join(process, omega);
    var _ =
        plan.propose(process.self(), part)
            .whenComplete((value, aborted) -> {
              long nanos = System.nanoTime() - start;
              if (part instanceof ByzantineConsensus told) {
                var unusedReport =
                    told.report()
                        .thenAccept(
                            path -> news.add(new Decided(process.self(), value, nanos, path)));
              } else {
                news.add(new Decided(process.self(), value, nanos, null));
              }
            });
  }

  private Omega omega(ProcessContext process) {
    return switch (plan.algorithm().detector()) {
      case NONE -> ScriptedOmega.start(process, 1, List.of()); // not used
      case HEARTBEATS -> HeartbeatOmega.start(process, detector);
      case ROTATING -> RotatingOmega.start(process, TURN_NANOS);
    };
  }

  private void note(Decided decided) {
    if (decided.value == null) {
      aborted.add(decided.process);
    } else {
      decisions.put(decided.process, new AgreeReport.Decision(decided.value, decided.nanos));
    }
    if (decided.path != null) {
      paths.put(decided.process, decided.path);
    }
  }

  private boolean allDecided() {
    return IntStream.rangeClosed(1, plan.processes())
        .allMatch(p ->
            decisions.containsKey(p)
                || aborted.contains(p)
                || plan.byzantine().containsKey(p)
                || crashedProcesses.contains(p));
  }

  private List<Crash> crashes() {
    List<Crash> crashes = new ArrayList<>();
    IntConsumer process =
        p -> {
          machine.crashProcess(p);
          crashedProcesses.add(p);
        };
    IntConsumer memory =
        m -> {
          machine.crashMemory(m);
          crashedMemories.add(m);
        };
    plan.processCrashes().forEach((p, at) -> crashes.add(new Crash(nanos(at), p, process)));
    plan.memoryCrashes().forEach((m, at) -> crashes.add(new Crash(nanos(at), m, memory)));
    crashes.sort(Comparator.comparingLong(Crash::nanos));
    return crashes;
  }

  /** Executes the crashes that are due, and removes them from the list. */
  private static void crash(List<Crash> crashes, long now) {
    while (!crashes.isEmpty() && crashes.get(0).nanos <= now) {
      Crash due = crashes.remove(0);
      due.kill.accept(due.number);
    }
  }

  private static long nanos(long thousandthsOfMillisecond) {
    return TimeUnit.MICROSECONDS.toNanos(thousandthsOfMillisecond);
  }
}
