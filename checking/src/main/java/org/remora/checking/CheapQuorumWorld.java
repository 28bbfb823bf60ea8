package org.remora.checking;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.cheapquorum.CheapQuorumRegisters;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Statement;
import org.remora.checking.byzantine.BareParts;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.explore.Adversary;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.IdealSignature;
import org.remora.sim.explore.Property;

/**
 * A small system (a world) in which the explorer, a model checker, tries all executions of Cheap
 * Quorum. At most one process is Byzantine: either a follower or the leader. A Byzantine leader
 * signs two values, A and B. At any time, the Byzantine process may write any of the following to
 * its registers at any memory:
 *
 * <ul>
 *   <li>a value that the leader has signed, or a copy of such a value with its own signature added;
 *   <li>a panic flag, which tells the other processes to abort;
 *   <li>a proof of unanimity (the signatures of all processes for one value), once the correct
 *       processes have made their signatures.
 * </ul>
 *
 * <p>These writes may be torn: a reader may see them half done. The Byzantine process may also
 * request every legal change of permission. Time-outs may expire at any time.
 *
 * <p>The value that a process reports to the explorer as its decision encodes how Cheap Quorum
 * ended at that process. The format is {@code decision|abort value:evidence}, with {@code -} for a
 * part that is missing. The evidence for the abort value is 0 for none, 1 for the signature of the
 * leader, and 2 for a proof of unanimity. A process keeps running after it has decided, so it may
 * still abort later. Examples:
 *
 * <ul>
 *   <li>{@code A|-}: it decided A and did not abort.
 *   <li>{@code A|A:2}: it decided A, and later aborted with A and a proof of unanimity.
 *   <li>{@code -|B:0}: it did not decide, and aborted with B and no evidence.
 * </ul>
 */
public final class CheapQuorumWorld {
  private static final Value A = Value.of("A");
  private static final Value B = Value.of("B");

  private final ByzantineInstance instance;
  private final int processes;
  private final int memories;
  private final int byzantine;
  private final @Nullable Mutation mutation;
  private boolean serving;
  private boolean refusing;

  /**
   * Creates a world.
   *
   * @param byzantine the Byzantine process; 0 for none
   */
  public CheapQuorumWorld(int processes, int memories, int byzantine, @Nullable Mutation mutation) {
    instance = BroadcastWorld.instance(processes, byzantine == 0 ? 0 : 1);
    this.processes = processes;
    this.memories = memories;
    this.byzantine = byzantine;
    this.mutation = mutation;
  }

  /** Also checks that all processes abort in the end if one has. */
  public CheapQuorumWorld serving() {
    serving = true;
    return this;
  }

  /**
   * Replaces the leader's region at every memory by one that another process has defined first.
   * Nobody can revoke the leader's write permission for it.
   */
  public CheapQuorumWorld refusing() {
    refusing = true;
    return this;
  }

  private Region leaderRegion() {
    Region region = CheapQuorumRegisters.leaderRegion(instance);
    return refusing
        ? Region.of(
            region.id(),
            region.name(),
            region.registers(),
            region.registerBytes(),
            region.initial(),
            LegalChange.NEVER)
        : region;
  }

  /** Creates the explorer of this world. */
  public Explorer explorer() {
    List<Region> regions = new ArrayList<>();
    regions.add(leaderRegion());
    for (int p = 1; p <= processes; p++) {
      regions.add(CheapQuorumRegisters.region(instance, p));
    }
    List<Property> properties = new ArrayList<>();
    properties.add(Property.always("agreement", outcomes -> decided(outcomes).size() <= 1));
    properties.add(Property.always("every abort carries the decision", this::carriesDecision));
    properties.add(
        Property.always("one proof of unanimity", outcomes -> aborted(outcomes, ":2").size() <= 1));
    if (serving) {
      int correct = processes - (byzantine == 0 ? 0 : 1);
      properties.add(
          Property.leadsTo(
              "a process that has decided goes on serving",
              outcomes -> abortedCount(outcomes) > 0,
              outcomes -> abortedCount(outcomes) == correct));
    }
    properties.add(
        Property.sometimes("a process aborts the fast path", o -> !aborted(o, "").isEmpty()));
    properties.add(Property.sometimes("a process decides", o -> !decided(o).isEmpty()));
    boolean several = processes - instance.faults() > 1;
    if (several) {
      properties.add(
          Property.sometimes(
              "one process decides on the fast path while another aborts",
              CheapQuorumWorld::isMixed));
    }
    if (byzantine == 1) {
      properties.add(Property.sometimes("A is decided", o -> decided(o).contains("A")));
      properties.add(Property.sometimes("B is decided", o -> decided(o).contains("B")));
      if (several) {
        properties.add(
            Property.sometimes(
                "two processes abort the fast path and pass different values to the backup",
                o -> aborted(o, ":1").size() == 2));
      }
    }
    return Explorer.of(processes, memories, this::start)
        .regions(regions)
        .adversary(byzantine == 0 ? Adversary.of() : adversary())
        .expiriesUnbounded()
        .readsMajorities()
        .decisionsMax(2)
        .properties(properties)
        .memoriesAlike(memories > 1);
  }

  private void start(ProcessContext process, Consumer<Value> decide) {
    BareParts.cheapQuorum(
        process, instance, mutation, process.self() == 1 ? A : B, new Outcome(decide));
  }

  /** Records how Cheap Quorum ended for one process. */
  private static final class Outcome implements BareParts.CheapQuorumListener {
    private final Consumer<Value> decide;
    private String decided = "-";

    Outcome(Consumer<Value> decide) {
      this.decide = decide;
    }

    @Override
    public void decided(Value value) {
      decided = text(value);
      decide.accept(Value.of(decided + "|-"));
    }

    @Override
    public void aborted(@Nullable Abort abort, boolean proven) {
      if (abort == null || !proven) {
        throw new IllegalStateException("Cheap Quorum aborted without valid evidence: " + abort);
      }
      decide.accept(Value.of(decided + "|" + text(abort.value()) + ":" + abort.priority()));
    }
  }

  /**
   * Whether every process that aborts carries the decision: with the leader's signature at least if
   * the leader decided, and with a proof of unanimity if a follower did.
   */
  private boolean carriesDecision(SortedMap<Integer, Value> outcomes) {
    for (var outcome : outcomes.entrySet()) {
      String decision = text(outcome.getValue()).substring(0, 1);
      if (!decision.equals("-")) {
        boolean byLeader = outcome.getKey() == CheapQuorumRegisters.LEADER;
        for (Value other : outcomes.values()) {
          String abort = text(other).substring(2);
          if (!abort.equals("-")
              && !abort.equals(decision + ":2")
              && !(byLeader && abort.equals(decision + ":1"))) {
            return false;
          }
        }
      }
    }
    return true;
  }

  private static Set<String> decided(SortedMap<Integer, Value> outcomes) {
    TreeSet<String> decided = new TreeSet<>();
    outcomes.values().forEach(outcome -> decided.add(text(outcome).substring(0, 1)));
    decided.remove("-");
    return decided;
  }

  /** The values of all aborts whose priority ends with {@code priority}. */
  private static Set<String> aborted(SortedMap<Integer, Value> outcomes, String priority) {
    TreeSet<String> aborted = new TreeSet<>();
    for (Value outcome : outcomes.values()) {
      String abort = text(outcome).substring(2);
      if (!abort.equals("-") && abort.endsWith(priority)) {
        aborted.add(abort.substring(0, 1));
      }
    }
    return aborted;
  }

  private static long abortedCount(SortedMap<Integer, Value> outcomes) {
    return outcomes.values().stream().filter(o -> !text(o).endsWith("|-")).count();
  }

  private static boolean isMixed(SortedMap<Integer, Value> outcomes) {
    return outcomes.values().stream().anyMatch(o -> text(o).endsWith("|-"))
        && outcomes.values().stream().anyMatch(o -> text(o).startsWith("-"));
  }

  private static String text(Value value) {
    return new String(value.toBytes(), StandardCharsets.US_ASCII);
  }

  private Adversary adversary() {
    Region leader = CheapQuorumRegisters.leaderRegion(instance);
    Region own = CheapQuorumRegisters.region(instance, byzantine);
    Adversary adversary =
        Adversary.of(byzantine)
            .mayChange(byzantine, leader, Permission.readOnly(processes))
            .mayWrite(
                byzantine, own, CheapQuorumRegisters.PANIC, Value.of(new byte[] {1}), List.of());
    for (Value value : byzantine == 1 ? List.of(A, B) : List.of(A)) {
      Value signature = signature(1, Statement.Kind.LEADER_VALUE, value);
      Signed signed = new Signed(value, signature);
      List<Value> leaders = byzantine == 1 ? List.of() : List.of(signature);
      if (byzantine == 1) {
        adversary =
            adversary.mayWrite(
                1, leader, CheapQuorumRegisters.LEADER_VALUE, signed.encode(), List.of());
      }
      IntFunction<Value> copies = p -> signature(p, Statement.Kind.COPY, value);
      Value copy = new Signed(signed.encode(), copies.apply(byzantine)).encode();
      adversary = adversary.mayWrite(byzantine, own, CheapQuorumRegisters.VALUE, copy, leaders);
      int unanimity = BareParts.unanimity(processes, mutation);
      for (Proof proof : Proof.all(value, unanimity, processes, ProcessSet.of(byzantine), copies)) {
        adversary =
            adversary.mayWrite(
                byzantine, own, CheapQuorumRegisters.PROOF, proof.certificate(), proof.needs());
      }
    }
    return adversary;
  }

  private Value signature(int process, Statement.Kind kind, Value value) {
    return IdealSignature.of(
        process,
        BareParts.statement(instance, mutation, kind, CheapQuorumRegisters.LEADER, 0, value));
  }
}
