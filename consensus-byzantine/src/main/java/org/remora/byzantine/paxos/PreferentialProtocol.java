package org.remora.byzantine.paxos;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.broadcast.Protocol;
import org.remora.byzantine.broadcast.ReplayedProcess;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.PriorityRule;
import org.remora.byzantine.common.Sizes;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Preferential Paxos [ABGMZ19, section 4.2]: Paxos that prefers inputs of high priority. Each input
 * comes with evidence for its priority, such as signatures.
 *
 * <p>Below, T-send and T-receive mean send and receive over {@code TrustedLinks}. On these links
 * each sender attaches its history: the messages that it has received, and the other events that
 * drove its steps. Receivers replay that history to check that the sender follows the algorithm.
 *
 * <pre>
 * propose(v, priority, evidence) at p:
 *   T-send (v, priority, evidence) to all
 *   wait until n − f inputs with valid evidence were T-received
 *   adopt the input of highest priority, and run Paxos on it
 * </pre>
 *
 * <p>The decision is one of the f + 1 inputs of highest priority. That is because every process
 * adopts the best of n − f inputs, and so misses at most f inputs. A Byzantine process must follow
 * this rule too: the other processes replay its history, and so know which input it has to adopt.
 * Inputs with invalid evidence do not count; the n − f inputs of the correct processes always
 * arrive.
 */
public final class PreferentialProtocol implements Protocol {
  /** The channel of the inputs; Paxos uses two others. */
  public static final int CHANNEL = 1;

  private final ByzantineInstance instance;
  private final PriorityRule priorities;
  private final ByzantineRules rules;
  private final Consumer<Value> adopted;
  private final Consumer<Integer> falseClaim;
  private final PaxosProtocol paxos;
  private final Links links;
  private ProcessSet heard = ProcessSet.none();
  private LocalEvent.@Nullable Input best;
  private int inputs;
  private boolean proposed;

  /**
   * Starts the protocol on a replayed process. The callbacks get the adopted input, the decision,
   * and each process that claims a priority without valid evidence.
   */
  public PreferentialProtocol(
      ReplayedProcess process,
      ByzantineInstance instance,
      PriorityRule priorities,
      ByzantineRules rules,
      Consumer<Value> adopted,
      Consumer<Value> decided,
      Consumer<Integer> falseClaim) {
    this.instance = instance;
    this.priorities = priorities;
    this.rules = rules;
    this.adopted = adopted;
    this.falseClaim = falseClaim;
    paxos = new PaxosProtocol(process, instance, rules, decided);
    links = process.links(CHANNEL, Value::toString);
    links.onReceive(this::received);
  }

  @Override
  public boolean local(Value what) {
    LocalEvent event = LocalEvent.decode(what, instance);
    if (event instanceof LocalEvent.Leader named) {
      paxos.omega().name(named.leader());
      return true;
    }
    if (event instanceof LocalEvent.Input input && !proposed) {
      proposed = true;
      links.broadcast(input.encodeFields());
      return true;
    }
    return false;
  }

  private void received(int from, Value message) {
    // Count each process once.
    if (heard.contains(from) || inputs == Sizes.quorum(instance)) {
      return;
    }
    heard = heard.union(ProcessSet.of(from));
    LocalEvent.Input input = decode(message);
    if (input == null
        || !(rules.believesPriority()
            || priorities.proves(input.value(), input.priority(), input.evidence()))) {
      falseClaim.accept(from);
      return;
    }
    inputs++;
    if (best == null || input.priority() > best.priority()) {
      best = input;
    }
    if (inputs == Sizes.quorum(instance)) {
      adopted.accept(best.value());
      paxos.propose(best.value());
    }
  }

  private LocalEvent.@Nullable Input decode(Value message) {
    try {
      return LocalEvent.Input.decode(new ValueReader(message), instance);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
