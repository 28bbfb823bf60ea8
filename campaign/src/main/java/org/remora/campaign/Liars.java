package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.remora.byzantine.log.Liar;
import org.remora.log.LogStatus;
import org.remora.memory.Names;

/** The steps in which a machine of a Byzantine group lies. */
final class Liars {
  /** A command takes about 2 ms without a liar. */
  private static final Duration FAST = Duration.ofMillis(20);

  /** The numbers of the replicas that have lied. */
  final Set<Integer> numbers = new HashSet<>();

  private final CampaignRun run;
  private final Deployment group;

  Liars(CampaignRun run, Deployment group) {
    this.run = run;
    this.group = group;
  }

  /** Restarts a replica as a liar. It stays one during the next steps, until {@link #expel}. */
  void begin(Random own) throws IOException {
    run.losses.allowAll();
    Machine liar =
        own.nextBoolean()
            ? run.leader().orElse(group.machines.get(0))
            : Plan.any(group.replicas(), own);
    liar.lie = Names.of(Plan.any(List.of(Liar.values()), own));
    liar.isFaulty = true;
    numbers.add(liar.number);
    run.note(liar + " lies: " + liar.lie);
    run.situations.add(Coverage.lie(liar.lie));
    run.faults.inject(Feature.KILL, liar, Duration.ZERO, own);
    run.serveBeside(liar, run.plan.upTo(60_000, own), CampaignRun.SERVED);
  }

  /** Begins to replace a liar, which goes on meanwhile. Returns false if there is none. */
  boolean expel() throws IOException {
    for (Machine machine : group.machines) {
      if (!machine.lie.isEmpty()) {
        run.operator.replace(machine, false);
        return true;
      }
    }
    return false;
  }

  /** The liar looks at who leads before each request, up to 40 times a second. */
  void leadSlowly(Random own) throws IOException {
    run.recover();
    Machine liar = Plan.any(group.machines, own);
    Duration delay = Duration.ofMillis(8 + own.nextInt(12));
    run.note(liar + " lies, and delays its packets by " + delay.toMillis() + " ms while it leads");
    Machine witness = group.machines.get(liar.equals(group.machines.get(0)) ? 1 : 0);
    liar.ownsMemory = true;
    run.faults.inject(Feature.KILL, liar, Duration.ZERO, own);
    run.losses.allowAll();
    long usualPace = run.paceMillis;
    run.paceMillis = 50;
    long emptiedIn = 0;
    int lastPart = 0;
    for (int round = 0; round < 2_500; round++) {
      Optional<LogStatus> seen = run.status(witness);
      int leader = seen.map(LogStatus::leader).orElse(0);
      long epoch = seen.map(LogStatus::term).orElse(0L);
      boolean leads = leader == liar.number;
      liar.host.links(125_000_000, leads ? delay : Duration.ofNanos(100_000));
      // One epoch announces the new memory, and the next admits it. So its own needs no change.
      int turns = Math.floorMod(liar.number - leader, group.machines.size());
      if (!leads && ((turns >= 2 && emptiedIn != epoch) || round % 64 == 0)) {
        emptiedIn = epoch;
        liar.emptyMemory();
      }
      lastPart = round == 2_000 ? run.latencies.size() : lastPart;
      run.serveBeside(liar, Duration.ofNanos(1), CampaignRun.SERVED);
    }
    run.paceMillis = usualPace;
    liar.host.links(125_000_000, Duration.ofNanos(100_000));
    liar.ownsMemory = false;
    run.faults.inject(Feature.KILL, liar, Duration.ZERO, own);
    List<Duration> times = run.latencies.stream().skip(lastPart).sorted().toList();
    Duration median = times.get(times.size() / 2);
    run.require(
        median.compareTo(FAST) <= 0,
        Oracle.SPEED,
        () -> "the median command takes " + median.toMillis() + " ms");
  }
}
