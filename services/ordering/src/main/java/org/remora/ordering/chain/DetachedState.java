package org.remora.ordering.chain;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.crash.log.StateMachine;
import org.remora.ordering.ledger.ChannelKey;

/** The state of all channels outside an orderer. It stores no block. Not thread-safe. */
public final class DetachedState {
  private final int self;
  private final Machine machine;
  private Collection<Chain> chains = List.of();

  /** The initial state, as the orderer with these settings would have it. */
  public DetachedState(Chains.Settings settings) {
    self = settings.self();
    machine =
        new Machine(
            settings, Chains.RULES, new Verdicts(Chains.RULES, Runnable::run, 0), new Watcher());
  }

  /** It takes commands and snapshots. */
  public StateMachine machine() {
    return machine;
  }

  /** By name, the number of blocks of each channel. */
  public SortedMap<String, Long> heights() {
    SortedMap<String, Long> heights = new TreeMap<>();
    chains.forEach(chain -> heights.put(chain.name, chain.height()));
    return heights;
  }

  /** The same for the ledgers that this orderer keeps. */
  public Map<ChannelKey, Long> ledgers() {
    Map<ChannelKey, Long> heights = new LinkedHashMap<>();
    for (Chain chain : chains) {
      long serial = chain.ledgerSerial(self);
      if (serial != 0) {
        heights.put(new ChannelKey(chain.name, serial, chain.identity()), chain.height());
      }
    }
    return heights;
  }

  private final class Watcher implements Machine.Observer {
    @Override
    public void applied(Directory now) {
      chains = now.chains();
    }

    @Override
    public Runnable barrier() {
      return () -> {};
    }
  }
}
