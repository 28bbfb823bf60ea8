package org.remora.ordering.chain;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.hyperledger.fabric.protos.common.Block;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.ordering.ledger.ChannelKey;

/**
 * The state of all channels outside an orderer. It keeps the blocks since its last snapshot on the
 * heap. Not thread-safe.
 */
public final class DetachedState {
  private final int self;
  private final Machine machine;
  private final List<Value> blocks = new ArrayList<>();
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

  /** The parts of a backup, for {@link Beginning#restore}. */
  public Iterator<Value> backup() {
    List<Value> parts = new ArrayList<>();
    machine.capture().forEachRemaining(parts::add);
    parts.add(Beginning.BLOCKS_FOLLOW);
    parts.addAll(blocks);
    return parts.iterator();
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
    public void began(Chain chain, Block first) {
      cut(chain, first);
    }

    @Override
    public void cut(Chain chain, Block block) {
      blocks.add(Beginning.encode(chain.serial, block));
    }

    @Override
    public void changed(Directory directory, boolean restored) {
      if (restored) {
        blocks.clear(); // A snapshot has waited for the ledgers.
      }
    }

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
