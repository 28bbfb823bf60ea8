package org.remora.checking;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.checking.byzantine.BareParts;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Program;
import org.remora.sim.explore.Property;

/**
 * Small systems (worlds) of three processes in which the explorer, a model checker, tries all
 * executions of trusted links. These links carry the messages of an algorithm such as Paxos. A
 * receiver accepts a message only if that algorithm allows the sender to send it. The links are
 * built on a broadcast through shared registers. In that broadcast, a process confirms a message
 * with a first-level (L1) signature. The L1 signatures of a quorum form a second-level (L2)
 * certificate.
 *
 * <p>Process 1 is Byzantine. It has two candidates for the one message that it sends: an honest
 * message, which the algorithm allows, and a lie, which the algorithm does not allow. The explorer
 * checks that the lie misleads no correct process, and that the honest message is accepted in some
 * execution. At any time process 1 may write any of these values to its registers:
 *
 * <ul>
 *   <li>either of the two messages;
 *   <li>its L1 signature of either message;
 *   <li>any L2 certificate made of that signature and L1 signatures of correct processes.
 * </ul>
 */
public final class LinksWorld {
  private static final Value A = Value.of("A");
  private static final Value B = Value.of("B");
  private static final int PROCESSES = 3;

  private final ByzantineInstance instance = BroadcastWorld.instance(PROCESSES, 1);
  private final int memories;
  private final @Nullable Mutation mutation;

  /** Creates worlds with this number of memories. */
  public LinksWorld(int memories, @Nullable Mutation mutation) {
    this.memories = memories;
    this.mutation = mutation;
  }

  /**
   * Process 1 sends its input A to all, as its protocol requires, or A to process 2 and B to
   * process 3. The received value counts as the decision.
   */
  public Explorer history() {
    Value honest = BareParts.linksMessage(A, List.of(A, A, A));
    Value lie = BareParts.linksMessage(A, List.of(A, A, B));
    return explorer(
        (process, decide) -> BareParts.links(process, instance, mutation, decide),
        instance.faults(),
        List.of(honest, lie),
        List.of(Property.agreement(), Property.sometimesDecided(A)));
  }

  /**
   * In Preferential Paxos, process 1 proposes A honestly, or B with a priority for which it has no
   * evidence. The value that a process adopts counts as its decision. Here f is set to 2, so that a
   * process adopts the first input that it receives. This is possible because the checked property
   * does not depend on a majority.
   */
  public Explorer preference() {
    ByzantineInstance first = BroadcastWorld.instance(PROCESSES, 2);
    return explorer(
        (process, decide) -> BareParts.preference(process, first, mutation, decide),
        first.faults(),
        List.of(BareParts.preferenceMessage(A, 0), BareParts.preferenceMessage(B, 1)),
        List.of(
            Property.always(
                "a priority without evidence is ignored", adopted -> !adopted.containsValue(B)),
            Property.sometimesDecided(A)));
  }

  private Explorer explorer(
      Program program, int faults, List<Value> messages, List<Property> properties) {
    return new BroadcastWorld(PROCESSES, faults, memories, mutation)
        .explorer(program, ProcessSet.of(1), messages)
        .properties(properties);
  }
}
