package org.remora.apps.agreement;

import static org.remora.apps.agreement.ExploredWorld.PROCESSES_MAX;
import static org.remora.apps.agreement.WorldOptions.check;

import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.BroadcastWorld;
import org.remora.checking.CheapQuorumWorld;
import org.remora.checking.LinksWorld;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.internal.Names;

/**
 * Sets up small systems that run the Byzantine fault-tolerant algorithms, so that {@code remora
 * check --exhaustive} can try all their executions. Each system is an {@link ExploredWorld}: a few
 * processes and memories that run one algorithm, or one part of it.
 */
final class ByzantineWorlds {
  private ByzantineWorlds() {}

  /** The world of the algorithm {@code runs}, with the named mutation; null for none. */
  static ExploredWorld of(HuntOptions options, AgreeAlgorithm runs, @Nullable String mutation) {
    WorldOptions world = options.world();
    check(
        world.processCrashes(PROCESSES_MAX).isEmpty(),
        "omit --crash-process: for Byzantine algorithms, --exhaustive already explores every"
            + " crash");
    if (runs instanceof AgreeAlgorithm.Byzantine byzantine) {
      @Nullable Mutation broken =
          mutation == null ? null : Names.constant(Mutation.class, mutation);
      if (byzantine.algorithm() == ByzantineAlgorithm.ROBUST_BACKUP) {
        return robustBackup(options, broken);
      } else if (byzantine.algorithm() == ByzantineAlgorithm.PREFERENTIAL_PAXOS) {
        return preferentialPaxos(options, broken);
      } else if (byzantine.algorithm() == ByzantineAlgorithm.CHEAP_QUORUM) {
        return cheapQuorum(options, broken);
      }
    }
    throw new BadInputException(
        "--exhaustive does not support "
            + world.algorithm()
            + ". The option supports all crash-only algorithms, cheap-quorum, and parts of two"
            + " others: the broadcast of robust-backup, and the choice among the inputs in"
            + " preferential-paxos."
            + " Use --runs for random executions");
  }

  /** Explores the broadcast with Byzantine senders, or the links above it. */
  private static ExploredWorld robustBackup(HuntOptions options, @Nullable Mutation mutation) {
    boolean few = mutation == Mutation.TOO_FEW_PROCESSES;
    int processes = ExploredWorld.processes(options.world(), few ? 4 : 3);
    int memories = ExploredWorld.memories(options.world(), processes, 1);
    int byzantine = faulty(options, processes, few ? 2 : 1);
    check(
        byzantine > 0,
        "--faulty-processes must be at least 1 to check robust-backup with --exhaustive");
    if (mutation == Mutation.HISTORY_UNCHECKED) {
      check(
          processes == 3 && byzantine == 1,
          "with --mutation history-unchecked, --exhaustive needs 3 processes, one of them"
              + " Byzantine");
      LinksWorld links = new LinksWorld(memories, mutation);
      return new ExploredWorld("robust-backup (its links)", processes, memories, 1, links::history);
    }
    BroadcastWorld world = new BroadcastWorld(processes, byzantine, memories, mutation);
    switch (mutation) {
      case COMPARE_SIGNATURES -> world.signsTwice();
      case SIGN_WITHOUT_DOMAIN -> world.othersSend();
      case SIGN_WITHOUT_RUN -> world.secondRun();
      case null, default -> {}
    }
    return new ExploredWorld(
        "robust-backup (its broadcast)", processes, memories, byzantine, world::explorer);
  }

  /** Explores which values processes adopt from a Byzantine one. */
  private static ExploredWorld preferentialPaxos(HuntOptions options, @Nullable Mutation mutation) {
    int processes = ExploredWorld.processes(options.world(), 3);
    int memories = ExploredWorld.memories(options.world(), processes, 1);
    check(
        processes == 3 && faulty(options, processes, 1) == 1,
        "--exhaustive supports preferential-paxos only with 3 processes, one of them Byzantine");
    LinksWorld links = new LinksWorld(memories, mutation);
    return new ExploredWorld(
        "preferential-paxos (what is adopted)", processes, memories, 1, links::preference);
  }

  private static ExploredWorld cheapQuorum(HuntOptions options, @Nullable Mutation mutation) {
    int processes = ExploredWorld.processes(options.world(), 2);
    int memories = ExploredWorld.memories(options.world(), processes, 1);
    int byzantine = faulty(options, processes, processes > 2 ? 1 : 0);
    check(
        byzantine <= 1,
        "--faulty-processes: with --exhaustive, cheap-quorum allows at most one Byzantine process");
    CheapQuorumWorld world = new CheapQuorumWorld(processes, memories, byzantine, mutation);
    if (mutation == Mutation.STOP_SERVING) {
      world.serving();
    } else if (mutation == Mutation.COUNT_REFUSALS) {
      world.refusing();
    }
    String name = ByzantineAlgorithm.CHEAP_QUORUM.commandName();
    return new ExploredWorld(name, processes, memories, byzantine, world::explorer);
  }

  private static int faulty(HuntOptions options, int processes, int otherwise) {
    @Nullable Integer given = options.faultyProcesses(processes - 1);
    int faulty = given == null ? otherwise : given;
    check(
        faulty < processes,
        "at least one process must be correct, but these options make all of them faulty");
    return faulty;
  }
}
