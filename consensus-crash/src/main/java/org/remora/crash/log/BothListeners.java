package org.remora.crash.log;

import java.util.function.Consumer;
import org.remora.crash.log.context.LogRules;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies one listener, and then another. An exception from either listener is logged, and has no
 * other effect.
 */
record BothListeners(ReplicaListener first, ReplicaListener second) implements ReplicaListener {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** Wraps the user's listener, so that its exceptions do not reach the replica. */
  static ReplicaListener guarding(ReplicaListener listener, LogRules rules) {
    return rules.containsListenerFailures()
        ? new BothListeners(listener, new ReplicaListener() {})
        : listener;
  }

  private void tell(Consumer<ReplicaListener> event) {
    tell(first, event);
    tell(second, event);
  }

  private static void tell(ReplicaListener listener, Consumer<ReplicaListener> event) {
    try {
      event.accept(listener);
    } catch (Throwable thrown) { // the user's code, on which nothing here depends
      LOG.warn("a listener of a replica threw an exception; the replica continues", thrown);
    }
  }

  @Override
  public void leaderChanged(int leader, long proposal) {
    tell(each -> each.leaderChanged(leader, proposal));
  }

  @Override
  public void configurationChanged(Configuration configuration) {
    tell(each -> each.configurationChanged(configuration));
  }

  @Override
  public void resized(LogSettings settings) {
    tell(each -> each.resized(settings));
  }

  @Override
  public void behind(long applied) {
    tell(each -> each.behind(applied));
  }

  @Override
  public void restored(long index) {
    tell(each -> each.restored(index));
  }

  @Override
  public void leftBehind(int replica, long applied) {
    tell(each -> each.leftBehind(replica, applied));
  }

  @Override
  public void memorySilent(int memory) {
    tell(each -> each.memorySilent(memory));
  }

  @Override
  public void memoryAwaited(int memory) {
    tell(each -> each.memoryAwaited(memory));
  }

  @Override
  public void memoryAnswers(int memory) {
    tell(each -> each.memoryAnswers(memory));
  }

  @Override
  public void overloaded(long refused, String why) {
    tell(each -> each.overloaded(refused, why));
  }

  @Override
  public void diskFails(String why) {
    tell(each -> each.diskFails(why));
  }

  @Override
  public void ended(String why) {
    tell(each -> each.ended(why));
  }

  @Override
  public void disputed(String why) {
    tell(each -> each.disputed(why));
  }
}
