package org.remora.byzantine.log.request;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.state.FeatureSwitch;
import org.remora.log.internal.FeatureTable;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Appends the commands of {@link FeatureSwitch}, one at a time for each feature, as requests of
 * this replica.
 */
public final class FeatureProposer implements ReleaseExchange.Owner {
  private final Context context;
  private final FeatureSwitch features;
  private final RequestPool requests;

  /** By feature, the last request. If it fails, the exchange proposes the feature again. */
  private final Map<String, CompletableFuture<Value>> pending = new TreeMap<>();

  /** Has proposed nothing yet. */
  public FeatureProposer(Context context, FeatureSwitch features, RequestPool requests) {
    this.context = context;
    this.features = features;
    this.requests = requests;
  }

  @Override
  public ProcessSet replicas() {
    return context.config().replicas();
  }

  @Override
  public FeatureTable features() {
    return features.table();
  }

  @Override
  public boolean isClosed() {
    return context.status().isStopped();
  }

  @Override
  public Value endorse(String feature) {
    return features.endorse(feature);
  }

  @Override
  public boolean propose(String feature, SortedMap<Integer, Value> endorsements) {
    Value command = FeatureSwitch.command(feature, features.select(feature, endorsements));
    CompletableFuture<Value> last = pending.get(feature);
    // With too few valid signatures, the command would reach the state machine.
    if ((last != null && !last.isDone()) || features.switchedOnBy(command) == null) {
      return true;
    }
    if (command.length() > context.config().commandBytes()) {
      return false;
    }
    CompletableFuture<Value> next = new CompletableFuture<>();
    pending.put(feature, next);
    requests.append(command, next);
    return true;
  }
}
