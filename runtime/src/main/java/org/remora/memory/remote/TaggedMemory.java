package org.remora.memory.remote;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/** A {@link RemoteMemory}, for operations tagged with one epoch. */
final class TaggedMemory extends ForwardingMemory {
  private final RemoteMemory client;
  private final long epoch;

  TaggedMemory(RemoteMemory client, long epoch) {
    super(client);
    this.client = client;
    this.epoch = epoch;
  }

  @Override
  public @Nullable Memory successor() {
    Memory next = super.successor();
    return next == null ? null : next.at(epoch);
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    Objects.requireNonNull(completion);
    readRange(
        region,
        register,
        1,
        (outcome, values) ->
            completion.completed(outcome, values.isEmpty() ? Value.BOTTOM : values.get(0)));
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    client.readRange(0, region, first, count, true, epoch, completion);
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    client.write(region, register, value, true, epoch, completion);
  }
}
