package org.remora.sim.cluster;

import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.spi.AbstractSelectableChannel;
import java.nio.channels.spi.AbstractSelectionKey;
import java.nio.channels.spi.AbstractSelector;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Worker;

/** A selector that never blocks: the worker that selects waits after its step. */
final class SimSelector extends AbstractSelector {
  private final SimCluster cluster;
  private final List<Key> keys = new ArrayList<>();
  private final Set<SelectionKey> selected = new LinkedHashSet<>();
  private @Nullable Task waiter;

  /** A simulated channel. */
  interface Source {
    int readyOps();

    /** Sets the action for each change of {@link #readyOps}. */
    void onChange(Runnable action);
  }

  SimSelector(SimPlatform process) {
    super(process.sockets());
    cluster = process.cluster;
  }

  @Override
  protected SelectionKey register(AbstractSelectableChannel channel, int ops, Object attached) {
    Key key = new Key(channel);
    key.interestOps(ops).attach(attached);
    keys.add(key);
    key.source.onChange(this::wakeup);
    return key;
  }

  @Override
  public int selectNow() {
    waiter = cluster.running;
    if (!cancelledKeys().isEmpty()) {
      keys.removeAll(cancelledKeys());
      cancelledKeys().clear();
    }
    for (Key key : keys) {
      if (key.readyOps() != 0) {
        selected.add(key);
      }
    }
    return selected.size();
  }

  @Override
  public int select(long millis) {
    if (selectNow() == 0 && waiter != null) {
      waiter.blocksNanos = millis == 0 ? Worker.IDLE : TimeUnit.MILLISECONDS.toNanos(millis);
    }
    return selected.size();
  }

  @Override
  public int select(Consumer<SelectionKey> action, long millis) {
    return select(millis) == 0 ? 0 : selectNow(action);
  }

  /** The inherited method passes the keys in the order of their identity hashes. */
  @Override
  public int selectNow(Consumer<SelectionKey> action) {
    int count = selectNow();
    selected.forEach(action);
    selected.clear();
    return count;
  }

  @Override
  public int select() {
    return select(0);
  }

  @Override
  public Selector wakeup() {
    if (waiter != null) {
      waiter.wake();
    }
    return this;
  }

  @Override
  public Set<SelectionKey> keys() {
    return new LinkedHashSet<>(keys);
  }

  @Override
  public Set<SelectionKey> selectedKeys() {
    return selected;
  }

  @Override
  protected void implCloseSelector() {}

  private final class Key extends AbstractSelectionKey {
    private final SelectableChannel channel;
    private final Source source;
    private int interests;

    Key(SelectableChannel channel) {
      this.channel = channel;
      source = (Source) channel;
    }

    @Override
    public SelectableChannel channel() {
      return channel;
    }

    @Override
    public Selector selector() {
      return SimSelector.this;
    }

    @Override
    public int interestOps() {
      return interests;
    }

    @Override
    public SelectionKey interestOps(int ops) {
      interests = ops;
      return this;
    }

    @Override
    public int readyOps() {
      return interests & source.readyOps();
    }
  }
}
