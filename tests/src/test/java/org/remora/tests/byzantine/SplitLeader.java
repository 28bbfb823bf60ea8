package org.remora.tests.byzantine;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.cheapquorum.CheapQuorumRegisters;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Statement;
import org.remora.checking.byzantine.Mutation;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Behaviour;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * A Byzantine leader that shows A to process 2 alone, and completes every proof of A that it can.
 * Then it shows B to process 3, which joins late. If n − 1 processes were enough for unanimity,
 * process 2 would decide A, and process 3 would have a proof of B.
 */
final class SplitLeader {
  private static final Value A = Value.of("A");
  private static final Value B = Value.of("B");
  private static final ByzantineAlgorithm ALGORITHM = ByzantineAlgorithm.FAST_AND_ROBUST;
  private static final ByzantineInstance INSTANCE =
      ByzantineInstance.of(1, 3)
          .withTiming(
              new ByzantineInstance.Timing(
                  2_000, 16_000, 300_000, ByzantineInstance.Timing.DEFAULT.paxos()));

  /** The setting for the correct process that leads the backup. */
  private static final String BACKUP_LEADER = "backup";

  private final ProcessContext leader;

  private SplitLeader(ProcessContext leader) {
    this.leader = leader;
  }

  /** Fast &amp; Robust against this leader. It must keep agreement. */
  static Trial trial(@Nullable Mutation mutation) {
    Behaviour split =
        Behaviour.of("split-leader", assault -> new SplitLeader(assault.process()).start());
    return Trial.of(() -> new Followers(mutation))
        .worlds(
            Worlds.of(3, 1)
                .adversarial(0)
                .flights(Flights.UNIFORM, Flights.UNEVEN)
                .setting(BACKUP_LEADER, 2, 3)
                .including(List.of(), new TreeMap<>(Map.of(1, split))))
        .require(Requirement.agreement())
        .eventsMax(60_000);
  }

  /** The correct processes. Process 3 joins after the leader has shown B. */
  private static final class Followers implements Program {
    private final @Nullable Mutation mutation;
    private int backupLeader;

    Followers(@Nullable Mutation mutation) {
      this.mutation = mutation;
    }

    @Override
    public List<Region> regions(int processes, int memories) {
      return ALGORITHM.regions(INSTANCE);
    }

    @Override
    public void define(Plan plan, Machine machine) {
      backupLeader = plan.number(BACKUP_LEADER);
      Program.super.define(plan, machine);
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      process.clock().after(process.self() == 3 ? 170_000 : 0, () -> join(process, input, decide));
    }

    private void join(ProcessContext process, Value input, Consumer<Value> decide) {
      ScriptedOmega omega =
          ScriptedOmega.start(process, 1, List.of(new ScriptedOmega.Change(0, backupLeader)));
      ByzantineConsensus part =
          mutation == null
              ? ALGORITHM.join(process, omega, INSTANCE)
              : mutation.join(ALGORITHM, process, omega, INSTANCE);
      part.propose(input).thenAccept(decide);
    }
  }

  private void start() {
    show(A);
    complete();
    leader.clock().after(150_000, () -> show(B));
  }

  private void show(Value value) {
    Signed proposal = new Signed(value, sign(Statement.Kind.LEADER_VALUE, value));
    leader
        .memory(1)
        .write(
            CheapQuorumRegisters.leaderRegion(INSTANCE),
            CheapQuorumRegisters.LEADER_VALUE,
            proposal.encode(),
            outcome -> {});
    write(
        CheapQuorumRegisters.VALUE,
        new Signed(proposal.encode(), sign(Statement.Kind.COPY, value)).encode());
  }

  /** Writes a proof of A by itself and process 2, once that has signed. */
  private void complete() {
    leader
        .memory(1)
        .read(
            CheapQuorumRegisters.region(INSTANCE, 2),
            CheapQuorumRegisters.VALUE,
            (outcome, register) -> {
              Signed copy = Signed.decode(register, 10_000);
              if (copy == null) {
                leader.clock().after(2_000, this::complete);
                return;
              }
              SortedMap<Integer, Value> signatures = new TreeMap<>();
              signatures.put(1, sign(Statement.Kind.COPY, A));
              signatures.put(2, copy.signature());
              write(CheapQuorumRegisters.PROOF, new Certificate(A, signatures).encode());
            });
  }

  private void write(int register, Value content) {
    Region own = CheapQuorumRegisters.region(INSTANCE, 1);
    leader.memory(1).write(own, register, content, outcome -> {});
  }

  private Value sign(Statement.Kind kind, Value value) {
    return leader
        .signer()
        .sign(
            new Statement(kind, INSTANCE.number(), CheapQuorumRegisters.LEADER, 0, value).encode());
  }
}
