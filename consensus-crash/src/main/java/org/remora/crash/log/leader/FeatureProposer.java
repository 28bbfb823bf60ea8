package org.remora.crash.log.leader;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.log.internal.FeatureTable;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.release.Release;

/**
 * Appends the entries that switch features on.
 *
 * <p>Only a leader does so, and only in its present term. A change of the members ends the term. So
 * the entry is decided under the members whose support was checked, and never after a replica
 * without the feature has been added. A forwarded or repeated command would lack that guarantee.
 */
public final class FeatureProposer implements ReleaseExchange.Owner {
  private final LogContext core;
  private final ReplicatedState state;
  private final Leadership leadership;

  /** By feature, the term that has got its last proposal. */
  private final Map<String, Long> proposedIn = new TreeMap<>();

  /** Has proposed nothing yet. */
  public FeatureProposer(LogContext core, ReplicatedState state, Leadership leadership) {
    this.core = core;
    this.state = state;
    this.leadership = leadership;
  }

  static Command command(String feature) {
    return new Command(Command.Kind.FEATURE, 0, 0, 0, Value.of(feature));
  }

  @Override
  public ProcessSet replicas() {
    return core.rules().awaitedForFeatures(core.configuration().replicas());
  }

  @Override
  public FeatureTable features() {
    return state.features();
  }

  @Override
  public boolean isClosed() {
    return core.isClosed();
  }

  @Override
  public boolean propose(String feature, SortedMap<Integer, Value> endorsements) {
    Command command = command(feature);
    if (command.bytes() > core.settings().entryBytes()) {
      return false;
    }
    LeaderTerm term = leadership.term();
    // Each term begins with the missing base features by itself.
    if (!Release.BASE.contains(feature)
        && term != null
        && term.isLeading()
        && term.proposal != proposedIn.getOrDefault(feature, -1L)
        && term.enqueue(command)) {
      proposedIn.put(feature, term.proposal);
      term.fillSoon();
    }
    return true;
  }
}
