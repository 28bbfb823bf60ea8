package org.remora.memory.internal;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A wrapper that delegates every call to another {@link Memory}, unless a subclass overrides the
 * method. The exception is {@link #readRangeFrom}: it calls the wrapper's own {@link #readRange},
 * so that a subclass sees every read. {@link ForwardingProcess} is the same kind of wrapper for a
 * process. Used on the event loop only.
 */
public class ForwardingMemory implements Memory {
  /** The client to which this one forwards. */
  protected final Memory memory;

  /** Forwards to {@code memory}. */
  protected ForwardingMemory(Memory memory) {
    this.memory = Objects.requireNonNull(memory);
  }

  @Override
  public int number() {
    return memory.number();
  }

  @Override
  public long incarnation() {
    return memory.incarnation();
  }

  @Override
  public @Nullable Memory successor() {
    return memory.successor();
  }

  @Override
  public boolean isReachable() {
    return memory.isReachable();
  }

  @Override
  public long connection() {
    return memory.connection();
  }

  @Override
  public @Nullable String refusal(Region region) {
    return memory.refusal(region);
  }

  @Override
  public void retire(Region region) {
    memory.retire(region);
  }

  @Override
  public boolean isDurable() {
    return memory.isDurable();
  }

  @Override
  public boolean forcesEachWrite() {
    return memory.forcesEachWrite();
  }

  @Override
  public boolean isLocal() {
    return memory.isLocal();
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    memory.read(region, register, completion);
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    memory.readRange(region, first, count, completion);
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    memory.write(region, register, value, completion);
  }

  @Override
  public void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion) {
    memory.compareAndSwap(region, register, expected, desired, completion);
  }

  @Override
  public boolean supportsCompareAndSwap() {
    return memory.supportsCompareAndSwap();
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    memory.changePermission(region, permission, completion);
  }

  @Override
  public void wish(Region region, long epoch, WordCompletion completion) {
    memory.wish(region, epoch, completion);
  }

  /**
   * {@inheritDoc}
   *
   * <p>The result comes from the other client, without the overrides of a subclass. So a subclass
   * that overrides operations must override this method, too.
   */
  @Override
  public Memory at(long epoch) {
    return memory.at(epoch);
  }

  @Override
  public boolean supportsFences() {
    return memory.supportsFences();
  }
}
