package org.remora.socket.host;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.metrics.DiskMetrics;
import org.remora.socket.Durability;
import org.remora.socket.journal.FullException;
import org.remora.socket.journal.Journal;
import org.remora.socket.wire.Wire;

/**
 * A journal as the store of a memory behind an RDMA card. It keeps a copy of the contents in the
 * heap, from which the journal is compacted and repaired.
 */
public final class JournalStore implements MemoryStore {
  private final HostMemory memory;
  private final Journal journal;

  /** Opens a journal, as {@link Recovery#load} does. The memory's host enforces the limits. */
  public JournalStore(
      Durability durability, int number, boolean replacesDamaged, @Nullable Integer group)
      throws IOException {
    memory =
        Recovery.load(
            () -> new HostMemory(Integer.MAX_VALUE, Long.MAX_VALUE, Integer.MAX_VALUE),
            durability,
            number,
            replacesDamaged,
            group);
    journal = Objects.requireNonNull(memory.journal);
  }

  @Override
  public long incarnation() {
    return journal.incarnation();
  }

  @Override
  public Optional<DiskMetrics> diskMetrics() {
    return Optional.of(journal.metrics);
  }

  @Override
  public boolean forcesEachWrite() {
    return journal.isEach();
  }

  @Override
  public long renew() {
    return journal.renew();
  }

  @Override
  public long log() {
    return memory.log();
  }

  @Override
  public void setLog(long log) throws IOException {
    if (log != log()) {
      change(() -> memory.join(log));
    }
  }

  @Override
  public Run run(int process) {
    return memory.run(process);
  }

  @Override
  public void setRun(int process, Run run) throws IOException {
    if (!run.equals(run(process))) {
      change(() -> memory.admit(process, run));
    }
  }

  @Override
  public List<Region> regions() {
    return memory.regions();
  }

  @Override
  public void define(Region region) throws IOException {
    change(() -> memory.define(region));
  }

  @Override
  public Permission permission(int region) {
    return memory.table.permission(region);
  }

  @Override
  public void setPermission(int region, Permission permission) throws IOException {
    if (!permission.equals(permission(region))) {
      change(() -> memory.record(Journal.PERMISSION, region, 0, Wire.encode(permission)));
    }
  }

  @Override
  public long wished(int process, int region) {
    return memory.table.wished(process, region);
  }

  @Override
  public void wish(int process, int region, long epoch) throws IOException {
    change(() -> memory.wish(process, region, epoch));
  }

  @Override
  public Value value(int region, int register) {
    return memory.table.peek(region, register);
  }

  @Override
  public void setValue(int region, int register, Value value) throws IOException {
    if (!value.equals(value(region, register))) {
      int type = value.isBottom() ? Journal.ERASE : Journal.WRITE;
      change(() -> memory.record(type, region, register, value));
    }
  }

  @Override
  public void setComplete(boolean complete) throws IOException {
    if (complete == memory.isIncomplete()) {
      int type = complete ? Journal.COMPLETE : Journal.INCOMPLETE;
      change(() -> memory.record(type, 0, 0, Value.EMPTY));
    }
  }

  @Override
  public void force() throws IOException {
    memory.settle();
  }

  @Override
  public void inspect() {
    memory.inspect();
  }

  @Override
  public String hang() {
    return journal.hang();
  }

  @Override
  public void closeWith(BiFunction<Integer, Integer, Value> contents) throws IOException {
    memory.closeWith(contents);
  }

  @Override
  public void close() {
    memory.close();
  }

  private interface Change {
    void make() throws IOException, FullException;
  }

  private static void change(Change change) throws IOException {
    try {
      change.make();
    } catch (FullException full) {
      throw new IOException(full.getMessage(), full);
    }
  }
}
