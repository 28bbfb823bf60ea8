package org.remora.memory;

import java.util.Iterator;

/**
 * An {@link Archive} (a process's storage for recovery) that stores nothing. It reports every
 * record as stored, so that no caller waits for a record to reach the disk.
 */
final class NoArchive implements Archive {
  @Override
  public long recover(Recovery recovery) {
    return 0;
  }

  @Override
  public boolean isWhole() {
    return false;
  }

  @Override
  public void append(long number, Value record) {}

  @Override
  public long kept() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean wantsSnapshot() {
    return false;
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {}

  @Override
  public Staging stage() {
    return Staging.inMemory();
  }

  @Override
  public void hurry() {}

  @Override
  public String trouble() {
    return "";
  }

  @Override
  public void close() {}
}
