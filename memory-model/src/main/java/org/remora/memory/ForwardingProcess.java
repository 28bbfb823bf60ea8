package org.remora.memory;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A process that forwards every call to another process, unless a subclass overrides the method.
 * Tests and simulated Byzantine processes extend this class to replace some of a program's
 * operations. It is as thread-safe as the other process.
 */
public class ForwardingProcess implements ProcessContext {
  /** The process to which this one forwards. */
  protected final ProcessContext process;

  /** Forwards to {@code process}. */
  protected ForwardingProcess(ProcessContext process) {
    this.process = Objects.requireNonNull(process);
  }

  @Override
  public int self() {
    return process.self();
  }

  @Override
  public EarlierRuns earlierRuns() {
    return process.earlierRuns();
  }

  @Override
  public int processes() {
    return process.processes();
  }

  @Override
  public int memories() {
    return process.memories();
  }

  @Override
  public Memory memory(int number) {
    return process.memory(number);
  }

  @Override
  public Memory memory(int number, long incarnation) {
    return process.memory(number, incarnation);
  }

  @Override
  public void distrustMemories(int lying) {
    process.distrustMemories(lying);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return process.links(channel, notation);
  }

  @Override
  public void mark(String text) {
    process.mark(text);
  }

  @Override
  public Clock clock() {
    return process.clock();
  }

  @Override
  public Coin coin() {
    return process.coin();
  }

  @Override
  public Signer signer() {
    return process.signer();
  }

  @Override
  public void execute(Runnable task) {
    process.execute(task);
  }

  @Override
  public boolean simulateUntil(BooleanSupplier condition, long nanosMax) {
    return process.simulateUntil(condition, nanosMax);
  }

  @Override
  public void pollUntil(BooleanSupplier condition, long nanosMax) {
    process.pollUntil(condition, nanosMax);
  }

  @Override
  public boolean isEventLoop() {
    return process.isEventLoop();
  }

  @Override
  public void onEnd(Consumer<Throwable> listener) {
    process.onEnd(listener);
  }
}
