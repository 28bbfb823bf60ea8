package org.remora.group.sparse;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.remora.crash.Consensus;
import org.remora.crash.HybridInstance;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The numbered instances of one process. Thread-safe.
 *
 * <p>A restarted process votes again from the first phase. That is safe: the votes are in the
 * memories, and agreement holds for any number of processes that offer votes there. Only the
 * process's number must not come to stand for a second value. So its first proposal is on the disk
 * before it is used, and is its proposal in all later runs.
 */
final class NumberedInstances {
  private static final Logger LOG = LoggerFactory.getLogger(SparseNode.class);

  private final SparseCluster cluster;
  private final Node process;
  private final NodeDirectory directory;
  private final Map<Integer, Consensus> joined = new HashMap<>();

  NumberedInstances(SparseCluster cluster, Node process, NodeDirectory directory) {
    this.cluster = cluster;
    this.process = process;
    this.directory = directory;
  }

  /** Takes up all instances in the directory, to vote in them or to answer for their decisions. */
  void resume() throws IOException {
    for (int instance : directory.instances()) {
      // Under a later plan nobody votes in them.
      if (cluster.generation() == 0 || directory.decision(instance).isPresent()) {
        var _ = join(instance);
      }
    }
  }

  synchronized Consensus join(int instance) throws IOException {
    Consensus part = joined.get(instance);
    if (part == null) {
      part = joinNew(instance);
      joined.put(instance, part);
    }
    return part;
  }

  private Consensus joinNew(int instance) throws IOException {
    HybridInstance parameters = cluster.instance(instance);
    Optional<Value> decided = directory.decision(instance);
    Optional<Value> proposed = directory.proposal(instance);
    boolean mayPropose = directory.join(instance);
    // The votes of an instance are in the memories of the first plan.
    boolean votes = cluster.generation() == 0;
    AtomicBoolean isOver = new AtomicBoolean();
    ProcessContext run =
        new ForwardingProcess(process) {
          @Override
          public Links links(int channel, Function<Value, String> notation) {
            Links all = super.links(channel, notation);
            return decided.isPresent()
                ? all
                : new InstanceLinks(all, this, cluster.witnesses(self()), isOver::get);
          }

          @Override
          public EarlierRuns earlierRuns() {
            return votes || decided.isPresent() ? EarlierRuns.NONE : EarlierRuns.SOME;
          }
        };
    if (decided.isPresent()) {
      return parameters.rejoin(run, decided.get());
    }
    if (votes) {
      // Each neighbour defines the regions: a memory must serve them even if its process never
      // runs.
      cluster.graph().set(process.self()).stream()
          .forEach(
              node -> parameters.regions(node).forEach(region -> process.define(node, region)));
    }
    Kept part = new Kept(instance, parameters.join(run), mayPropose);
    var unusedEnd = part.decision().whenComplete((value, failure) -> isOver.set(true));
    if (votes && proposed.isPresent()) {
      var _ = part.propose(proposed.get());
    }
    return part;
  }

  /** Keeps the proposal before it is used, and the decision before it is reported. */
  private final class Kept implements Consensus {
    private final int instance;
    private final Consensus part;
    private final boolean mayPropose;
    private final CompletableFuture<Value> stored;

    Kept(int instance, Consensus part, boolean mayPropose) {
      this.instance = instance;
      this.part = part;
      this.mayPropose = mayPropose;
      stored = part.decision().thenApply(this::keep);
    }

    private Value keep(Value decided) {
      try {
        directory.keep(instance, decided);
      } catch (IOException e) {
        // The decision holds all the same.
        LOG.warn(
            "node {} cannot store the decision of instance {}, and must learn it from the others"
                + " after a restart: {}",
            process.self(),
            instance,
            e.toString());
      }
      return decided;
    }

    @Override
    public synchronized CompletableFuture<Value> propose(Value value) {
      if (value.isBottom() || value.length() > SparseCluster.VALUE_BYTES_MAX || stored.isDone()) {
        var _ = part.propose(value); // refuses a bad value
      } else if (cluster.generation() > 0) {
        return CompletableFuture.failedFuture(
            new IllegalStateException(SparseCluster.NO_INSTANCES));
      } else if (!mayPropose) {
        LOG.warn(
            "node {} votes in instance {}, but cannot propose: an earlier run has joined it without noting its proposal",
            process.self(),
            instance);
      } else {
        try {
          var _ = part.propose(directory.propose(instance, value));
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }
      return decision();
    }

    @Override
    public CompletableFuture<Value> decision() {
      return stored.copy();
    }

    @Override
    public void close() {
      part.close();
    }
  }
}
