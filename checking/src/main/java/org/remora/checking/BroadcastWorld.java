package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Finding;
import org.remora.byzantine.broadcast.BroadcastRegisters;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Statement;
import org.remora.checking.byzantine.BareParts;
import org.remora.checking.byzantine.Mutation;
import org.remora.crash.Instance;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.explore.Adversary;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.IdealSignature;
import org.remora.sim.explore.Program;
import org.remora.sim.explore.Property;

/**
 * A small system (a world) in which the explorer, a model checker, tries all executions of the
 * Byzantine broadcast. In that broadcast, a process confirms the sender's message with a signature,
 * called L1. A set of n − f such signatures is a certificate, called L2.
 *
 * <p>The first f of the n processes are Byzantine. Process 1 is the sender, so the sender is
 * Byzantine too. It has signed two different messages. At any time, a Byzantine process may write
 * any of these values to its registers at any memory:
 *
 * <ul>
 *   <li>either of the two messages;
 *   <li>its L1 signature of either message;
 *   <li>any L2 certificate that it can assemble. It may use the L1 signatures of Byzantine
 *       processes, and those that correct processes have already written.
 * </ul>
 *
 * <p>When a correct process delivers a message of the sender, the explorer treats that message as
 * the decision of that process. So the explorer's check of agreement finds any two correct
 * processes that deliver different messages.
 */
public final class BroadcastWorld {
  static final Value A = Value.of("A");
  static final Value B = Value.of("B");

  private ByzantineInstance instance;
  private final int memories;
  private final @Nullable Mutation mutation;
  private int briefLooks;
  private boolean others;
  private boolean signsTwice;
  private boolean active;

  /** The group's earlier run, if there was one. */
  private @Nullable ByzantineInstance earlier;

  /** A world in which the first {@code faults} processes are Byzantine. */
  public BroadcastWorld(int processes, int faults, int memories, @Nullable Mutation mutation) {
    instance = instance(processes, faults);
    this.memories = memories;
    this.mutation = mutation;
  }

  /** All time-outs are 1, since the explorer ignores how long a timer waits. */
  static ByzantineInstance instance(int processes, int faults) {
    return new ByzantineInstance(
        1,
        processes,
        faults,
        8,
        1,
        new ByzantineInstance.Timing(1, 1, 1, new Instance.Timing(1, 1, 1, 1)),
        Value.EMPTY);
  }

  /**
   * Sets how many looks at process 1's region alone come before one at all regions; 0 by default.
   */
  public BroadcastWorld briefLooks(int looks) {
    briefLooks = looks;
    return this;
  }

  /** The first correct process broadcasts B as its own message. */
  public BroadcastWorld othersSend() {
    others = true;
    return this;
  }

  /**
   * Adds an earlier run with the same keys and instance, whose memories are gone. The correct
   * processes signed both messages there, and the Byzantine ones have kept these signatures.
   */
  public BroadcastWorld secondRun() {
    earlier = instance.withRun(Value.of("first"));
    instance = instance.withRun(Value.of("second"));
    return this;
  }

  /** Checks totality also against an adversary that keeps acting, not only against a silent one. */
  public BroadcastWorld active() {
    active = true;
    return this;
  }

  /**
   * The Byzantine sender signs only one message, but in two ways. So no process may find it guilty.
   */
  public BroadcastWorld signsTwice() {
    signsTwice = true;
    return this;
  }

  /** Creates the explorer of this world. */
  public Explorer explorer() {
    return explorer(this::start, ProcessSet.all(instance.faults()), messages())
        .properties(properties(instance.processes() - instance.faults()));
  }

  /**
   * An explorer of any program on this broadcast, in which the sender has signed these messages.
   */
  Explorer explorer(Program program, ProcessSet liars, List<Value> messages) {
    List<Region> regions = new ArrayList<>();
    for (int p = 1; p <= instance.processes(); p++) {
      regions.add(BroadcastRegisters.region(instance, p));
    }
    return Explorer.of(instance.processes(), memories, program)
        .regions(regions)
        .adversary(adversary(liars, messages))
        .expiriesUnbounded()
        .memoriesAlike(memories > 1);
  }

  private void start(ProcessContext process, Consumer<Value> decide) {
    Value own = others && process.self() == instance.faults() + 1 ? B : Value.BOTTOM;
    Supplier<List<Finding>> findings =
        BareParts.broadcast(process, instance, mutation, briefLooks, own, decide);
    if (signsTwice) {
      acquit(process, findings);
    }
  }

  private List<Property> properties(int correct) {
    List<Property> properties = new ArrayList<>();
    properties.add(Property.agreement());
    properties.add(Property.validity(messages()));
    Predicate<SortedMap<Integer, Value>> one = delivered -> !delivered.isEmpty();
    Predicate<SortedMap<Integer, Value>> all = delivered -> delivered.size() == correct;
    properties.add(
        active
            ? Property.leadsToWhatever("totality", one, all)
            : Property.leadsTo("totality", one, all));
    messages().forEach(message -> properties.add(Property.sometimesDecided(message)));
    properties.add(Property.sometimes("all deliver", delivered -> delivered.size() == correct));
    return properties;
  }

  private List<Value> messages() {
    return signsTwice ? List.of(A) : List.of(A, B);
  }

  /** Checks repeatedly that there are no findings. */
  private static void acquit(ProcessContext process, Supplier<List<Finding>> findings) {
    process
        .clock()
        .after(
            1,
            () -> {
              if (!findings.get().isEmpty()) {
                throw new IllegalStateException("a correct sender was reported as Byzantine");
              }
              acquit(process, findings);
            });
  }

  private Adversary adversary(ProcessSet liars, List<Value> messages) {
    Integer[] byzantine = liars.stream().boxed().toArray(Integer[]::new);
    Adversary adversary = Adversary.of(byzantine);
    int at = BroadcastRegisters.register(instance, 1, 1);
    for (int b : byzantine) {
      Region own = BroadcastRegisters.region(instance, b);
      for (Value message : messages) {
        Value statement = statement(instance, Statement.Kind.VALUE, message);
        Value value = new Signed(message, IdealSignature.of(1, statement)).encode();
        adversary = adversary.mayWrite(b, own, at + BroadcastRegisters.VALUE, value, List.of());
        if (signsTwice) {
          Value other = new Signed(message, IdealSignature.other(1, statement)).encode();
          adversary = adversary.mayWrite(b, own, at + BroadcastRegisters.VALUE, other, List.of());
        }
        adversary =
            adversary.mayWrite(
                b, own, at + BroadcastRegisters.L1, signature(instance, b, message), List.of());
        int l2 = at + BroadcastRegisters.L2;
        if (earlier != null) {
          for (Proof proof : proofs(earlier, liars, message)) {
            adversary = adversary.mayWrite(b, own, l2, proof.certificate(), List.of());
          }
        }
        for (Proof proof : proofs(instance, liars, message)) {
          adversary = adversary.mayWrite(b, own, l2, proof.certificate(), proof.needs());
        }
      }
    }
    return adversary;
  }

  private Value signature(ByzantineInstance in, int process, Value message) {
    return IdealSignature.of(process, statement(in, Statement.Kind.L1, message));
  }

  private Value statement(ByzantineInstance in, Statement.Kind kind, Value message) {
    return BareParts.statement(in, mutation, kind, 1, 1, message);
  }

  /** The L1 signatures of every set of n − f processes. */
  private List<Proof> proofs(ByzantineInstance in, ProcessSet liars, Value message) {
    int quorum = BareParts.quorum(instance);
    return Proof.all(message, quorum, instance.processes(), liars, p -> signature(in, p, message));
  }
}
