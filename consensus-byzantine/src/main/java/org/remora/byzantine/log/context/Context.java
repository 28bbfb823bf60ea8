package org.remora.byzantine.log.context;

import java.util.function.Consumer;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.registers.Quorum;

/**
 * The surroundings of one replica's parts. The larger parts have them as the fields of {@link
 * ReplicaPart}. No other part can be reached from here, so a test can make each part alone.
 */
public record Context(
    Config config,
    ProcessContext process,
    ByzantineLogRules rules,
    Region region,
    ActiveSets sets,
    Proofs proofs,
    Status status,
    Peers peers,
    Memories memories) {
  /**
   * The context of a replica in epoch 0.
   *
   * @param stopped gets the reason when the replica stops
   */
  public static Context of(
      Config config,
      ProcessContext process,
      ByzantineLogRules rules,
      History history,
      Consumer<Throwable> stopped) {
    ActiveSets sets = new ActiveSets(config.replicas(), config.faults());
    Proofs proofs = new Proofs(config, process.self(), process.signer(), history, rules);
    Status status = new Status(process.self(), sets, stopped);
    return new Context(
        config,
        process,
        rules,
        config.region(),
        sets,
        proofs,
        status,
        new Peers(config, process, status, rules.ignored(config.removed())),
        new Memories(config, process, rules, sets, proofs, status, history));
  }

  /** The number of this replica's process. */
  public int self() {
    return process.self();
  }

  /** The clock of this replica's process. */
  public Clock clock() {
    return process.clock();
  }

  /** The size of a quorum of the memories. */
  public int quorum() {
    return rules.holds(Rule.COUNTS_QUORUMS)
        ? config.quorum(process.memories())
        : Quorum.majority(process.memories() - config.removedMemories().size());
  }
}
