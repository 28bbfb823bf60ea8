package org.remora.byzantine.log.context;

import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/**
 * A part of a replica, with the contents of its {@link Context} as fields, so that its steps read
 * like pseudocode. This class has no behaviour. Other parts are passed to a part's own constructor.
 */
public abstract class ReplicaPart {
  /** The settings of the log. */
  protected final Config config;

  /** The process of this replica. */
  protected final ProcessContext process;

  /** The number of that process. */
  protected final int self;

  /** The clock of that process. */
  protected final Clock clock;

  /** The safety rules, of which a test may break one. */
  protected final ByzantineLogRules rules;

  /** The log's region in each memory. */
  protected final Region region;

  /** The leader and the actives of each epoch. */
  protected final ActiveSets sets;

  /** Makes and checks signatures. */
  protected final Proofs proofs;

  /** This replica's epoch, and whether it has stopped. */
  protected final Status status;

  /** The links to the other replicas. */
  protected final Peers peers;

  /** The clients of the memories. */
  protected final Memories memories;

  /** The size of a quorum of the memories. */
  protected final int quorum;

  /** A part of the replica that has this context. */
  protected ReplicaPart(Context context) {
    config = context.config();
    process = context.process();
    self = context.self();
    clock = context.clock();
    rules = context.rules();
    region = context.region();
    sets = context.sets();
    proofs = context.proofs();
    status = context.status();
    peers = context.peers();
    memories = context.memories();
    quorum = context.quorum();
  }
}
