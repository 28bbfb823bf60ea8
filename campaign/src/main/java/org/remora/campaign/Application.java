package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.remora.admin.ServiceHost;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/** The program at the replicas of one run: its requests, and the checks of their answers. */
abstract class Application {
  final CampaignRun run;
  final Plan plan;
  final Random random;

  /** The highest position in any answer. Positions count the commands, from 1. */
  long answered;

  /** The requests of one caller, until its process ends. */
  interface Requests {
    CompletableFuture<?> command();

    CompletableFuture<?> read();
  }

  Application(CampaignRun run) {
    this.run = run;
    plan = run.plan;
    random = new Random(plan.seed());
  }

  /** Runs on the machine. Returns a {@link Member} or a {@link ServiceHost}. */
  abstract AutoCloseable start(Machine machine, MemberStarter starter) throws IOException;

  /** A further state machine for a liar. */
  abstract StateMachine twin();

  abstract Requests at(Caller caller, Member member);

  /** Starts a client. Runs on its machine. */
  Requests client(Caller caller, Group group, int key) throws IOException {
    throw new UnsupportedOperationException(plan.subject().name() + " has no clients");
  }

  /** The state machine of a learner. */
  StateMachine ofLearner() {
    throw new UnsupportedOperationException(plan.subject().name() + " has no learners");
  }

  /** The position of a backup. */
  abstract long positionOf(Iterator<Value> parts);

  /** Whether the members append entries without a caller. */
  abstract boolean hasClock();

  /**
   * Whether the service may go on working without a caller, for a time that the run cannot know.
   */
  boolean mayNeverRest() {
    return false;
  }

  /** Compares the states with all answers, once the group is whole. */
  abstract void checkState() throws IOException;

  /** Takes a step that only this application knows. */
  void take(Feature kind, Random own) throws IOException {
    throw new UnsupportedOperationException(plan.subject().name() + " cannot take " + kind);
  }

  /** Runs before a machine's disk changes. */
  void beforeWrite(SimMachine host, SimDisk.Operation operation, Path path) {}

  /** Checks the position of an answer against the least one that its request allows. */
  final void saw(Object caller, long position, long least) {
    run.require(
        position >= least,
        Oracle.ONE_HISTORY,
        () -> caller + " got position " + position + ", but expected at least " + least);
    answered = Math.max(answered, position);
  }
}
