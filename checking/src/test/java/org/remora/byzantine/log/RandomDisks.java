package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.ProcessContext;
import org.remora.sim.DiskLie;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Plan;

/**
 * The disks of a random execution. Any number of replicas restart with their disks, also all at
 * once. Disks are slow, and full for a while. Liars and lying disks are at most f together.
 */
final class RandomDisks {
  /** The setting that gives the replicas disks: the longest force or job, in delays. */
  static final String SETTING = "disks";

  private static final long D = Clock.DELAY_NANOS;
  private static final List<DiskLie> LIES = List.of(DiskLie.values());

  private final Plan plan;
  private final SimWorld world;

  RandomDisks(Plan plan, SimWorld world) {
    this.plan = plan;
    this.world = world;
  }

  /** Adds disks and their faults to a plan in which at most f replicas lie or restart. */
  static Plan add(Plan plan, int replicas, SplittableRandom random) {
    List<Fault> faults = new ArrayList<>(plan.faults());
    // The plan's own restarts may overlap the previous run, so their disks may miss signatures.
    Set<Integer> faulty = new TreeSet<>();
    for (int p = 1; p <= replicas; p++) {
      if (plan.isFaulty(p) || restarts(plan, p)) {
        faulty.add(p);
      }
    }
    while (faulty.size() < (replicas - 1) / 2 && random.nextInt(4) > 0) {
      faulty.add(1 + random.nextInt(replicas));
    }
    for (int p : faulty) {
      if (!plan.isByzantine(p) && random.nextInt(4) > 0) {
        faults.add(new Fault.LyingDisk(p, LIES.get(random.nextInt(LIES.size()))));
      }
    }
    long nanos = 0;
    for (int round = random.nextInt(6); round > 0; round--) {
      nanos += 1 + random.nextLong((random.nextBoolean() ? 100 : 500) * D);
      boolean all = random.nextBoolean();
      for (int p = 1; p <= replicas; p++) {
        if (!plan.isByzantine(p) && (all || random.nextBoolean())) {
          faults.add(new Fault.ProcessRestart(p, nanos, 0));
        }
      }
    }
    return plan.withFaults(faults).withSetting(SETTING, String.valueOf(1 << random.nextInt(6)));
  }

  private static boolean restarts(Plan plan, int process) {
    return plan.faults().stream()
        .anyMatch(fault -> fault instanceof Fault.ProcessRestart r && r.process() == process);
  }

  /** The archive of a new run. It is never full once {@code calm} holds. */
  Archive open(ProcessContext process, BooleanSupplier calm) {
    if (!plan.settings().containsKey(SETTING)) {
      return Archive.NONE;
    }
    Coin coin = process.coin();
    Clock clock = process.clock();
    long most = plan.number(SETTING) * D;
    LateDisk disk = new LateDisk(world.disks().open(process), clock, () -> 1 + coin.below(most));
    long rarity = 1L << coin.below(8);
    disk.wantsSnapshot = () -> coin.below(rarity) == 0;
    if (coin.below(4) == 0) {
      long from = coin.below(400 * D);
      clock.after(from, () -> disk.trouble = calm.getAsBoolean() ? "" : "the disk is full");
      clock.after(from + 1 + coin.below(400 * D), () -> disk.trouble = "");
    }
    return disk;
  }

  /** Whether a replica has stopped because it was given the files of another one. */
  boolean hasRefused(ByzantineReplica replica) {
    return plan.faults().contains(new Fault.LyingDisk(replica.process(), DiskLie.OTHER_MEMBER))
        && replica
            .failure()
            .filter(why -> why.getMessage().contains("belongs to replica"))
            .isPresent();
  }
}
