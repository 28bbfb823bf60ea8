package org.remora.socket.local;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.RegionTable;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.remote.CostCounter;
import org.remora.memory.remote.CountingSigner;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.LocalCoin;
import org.remora.memory.remote.LocalLinks;
import org.remora.memory.remote.OperationGate;
import org.remora.memory.remote.ProcessEnd;
import org.remora.socket.LocalMachine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process of a {@link LocalMachine}. It has its own event loop and uses memories in this JVM.
 */
public final class LocalProcess implements ProcessContext {
  private static final Logger LOG = LoggerFactory.getLogger(LocalMachine.class);

  /** Runs the callbacks. The machine starts and stops it. */
  public final EventLoop loop;

  /** Counts operations, messages and signatures; readable by any thread. */
  public final CostCounter costs = new CostCounter();

  private final int processes;
  private final int self;
  private final List<Memory> memories = new ArrayList<>();
  private final LocalLinks links;
  private final Coin coin;
  private final @Nullable Signer signer;

  private final boolean callerRuns;

  /** Creates process {@code self} of {@code processes}. Its loop is not started yet. */
  public LocalProcess(
      int processes,
      int self,
      SplittableRandom random,
      @Nullable Signer signer,
      List<LocalMemory> memories,
      LocalLinks links,
      boolean callerRuns) {
    this.processes = processes;
    this.self = self;
    this.links = links;
    this.callerRuns = callerRuns;
    Completions completions = new Completions(this::isStopped);
    loop = new EventLoop("remora-process-" + self, this::failed, new LocalWaiter(completions));
    links.add(self, loop, costs);
    coin = new LocalCoin(random, loop);
    this.signer = signer == null ? null : new CountingSigner(signer, costs, loop);
    OperationGate gate = new OperationGate(loop, costs);
    for (LocalMemory memory : memories) {
      this.memories.add(
          new LocalMemoryClient(self, gate, completions, memory, RegionTable.UNTAGGED));
    }
  }

  @Override
  public int self() {
    return self;
  }

  /** There was no earlier run: the memories are as old as the processes. */
  @Override
  public EarlierRuns earlierRuns() {
    return EarlierRuns.NONE;
  }

  @Override
  public int processes() {
    return processes;
  }

  @Override
  public int memories() {
    return memories.size();
  }

  @Override
  public Memory memory(int number) {
    return memories.get(number - 1);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return links.channel(self, channel);
  }

  @Override
  public Clock clock() {
    return loop;
  }

  @Override
  public Coin coin() {
    return coin;
  }

  @Override
  public Signer signer() {
    Signer known = signer;
    if (known == null) {
      throw new IllegalStateException(
          "this LocalMachine was built without a signer; set one with Settings.signers");
    }
    return known;
  }

  @Override
  public boolean isEventLoop() {
    return loop.isOwner();
  }

  @Override
  public void execute(Runnable task) {
    if (callerRuns) {
      loop.execute(task);
    } else {
      loop.put(task);
    }
  }

  @Override
  public void onEnd(Consumer<Throwable> listener) {
    ProcessEnd.listen(self, loop, listener, LOG::error);
  }

  private boolean isStopped() {
    return loop.isStopped();
  }

  private void failed(Throwable bug) {
    LOG.error("process {} stops as if crashed: its program threw an exception", self, bug);
  }
}
