package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.remora.checking.adversary.Liar;
import org.remora.memory.internal.Names;

/** The steps in which a machine of a Byzantine group lies. */
final class Liars {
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
    Machine liar = run.leaderOrAnyReplica(own);
    liar.lie = Names.of(Plan.any(List.of(Liar.values()), own));
    liar.isFaulty = true;
    numbers.add(liar.number);
    run.note(liar + " lies: " + liar.lie);
    run.situations.add(Coverage.lie(liar.lie));
    run.faults.inject(Feature.KILL, liar, Duration.ZERO, own);
    Duration time = run.plan.upTo(60_000, own);
    List<Machine> faulty = run.losses.withSecond(liar, own);
    if (faulty.size() > 1) {
      run.situations.add(Coverage.LIAR_BESIDE_AN_OUTAGE);
      time =
          time.plus(CampaignRun.SERVED); // Otherwise the outage could end before a request is late.
      run.faults.inject(Feature.POWER_CUT, faulty.get(1), time, own);
    }
    run.serveBeside(faulty, time, CampaignRun.SERVED);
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
}
