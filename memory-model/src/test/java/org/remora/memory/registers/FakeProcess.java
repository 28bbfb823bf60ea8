package org.remora.memory.registers;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** One of two processes. It has only memories and timers, and the test drives both. */
final class FakeProcess implements ProcessContext {
  private final int self;
  final List<FakeMemory> fakes;

  /** What the timers that were set would run. */
  final List<Runnable> timers = new ArrayList<>();

  EarlierRuns earlierRuns = EarlierRuns.NONE;

  FakeProcess(int self, int memories) {
    this.self = self;
    fakes = IntStream.rangeClosed(1, memories).mapToObj(FakeMemory::new).toList();
  }

  /** Memory {@code number}. */
  FakeMemory fake(int number) {
    return fakes.get(number - 1);
  }

  @Override
  public int self() {
    return self;
  }

  @Override
  public EarlierRuns earlierRuns() {
    return earlierRuns;
  }

  @Override
  public int processes() {
    return 2;
  }

  @Override
  public int memories() {
    return fakes.size();
  }

  @Override
  public Memory memory(int number) {
    return fake(number);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Clock clock() {
    return new Clock() {
      @Override
      public long now() {
        return 0;
      }

      @Override
      public Timer after(long delayNanos, Runnable expiry) {
        timers.add(expiry);
        return () -> timers.remove(expiry);
      }
    };
  }

  @Override
  public Coin coin() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Signer signer() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void execute(Runnable task) {
    throw new UnsupportedOperationException();
  }
}
