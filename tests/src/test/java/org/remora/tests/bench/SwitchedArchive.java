package org.remora.tests.bench;

import java.util.Iterator;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * An archive that can be switched off while its replica runs, so that {@link StoreCost} can measure
 * one group with and without archives. While it is off, it discards records and reports them as
 * kept. Its files are therefore useless for a recovery.
 */
final class SwitchedArchive implements Archive {
  private final Archive real;
  private final BooleanSupplier isOn;

  /** The number of the last record of the log. */
  private long last;

  /** The number of the last record of the real archive, which allows no gaps. */
  private long stored;

  SwitchedArchive(Archive real, BooleanSupplier isOn) {
    this.real = real;
    this.isOn = isOn;
  }

  @Override
  public long recover(Recovery recovery) {
    return real.recover(recovery);
  }

  @Override
  public boolean isWhole() {
    return real.isWhole();
  }

  @Override
  public void append(long number, Value record) {
    last = number;
    if (isOn.getAsBoolean()) {
      real.append(++stored, record);
    }
  }

  @Override
  public long kept() {
    return last - (stored - real.kept());
  }

  @Override
  public boolean wantsSnapshot() {
    return isOn.getAsBoolean() && real.wantsSnapshot();
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    last = number;
    real.snapshot(stored, parts);
  }

  @Override
  public void finishSnapshot() {
    real.finishSnapshot();
  }

  @Override
  public String keepDiverged(long index, Iterator<Value> parts) {
    return real.keepDiverged(index, parts);
  }

  @Override
  public Optional<Resolution> resolution() {
    return real.resolution();
  }

  @Override
  public String keepReplayed(long index, Iterator<Value> parts) {
    return real.keepReplayed(index, parts);
  }

  @Override
  public String liftBar() {
    return real.liftBar();
  }

  @Override
  public void resolved() {
    real.resolved();
  }

  @Override
  public Staging stage() {
    return real.stage();
  }

  @Override
  public void hurry() {
    real.hurry();
  }

  @Override
  public void gatherAtMost(int records) {
    real.gatherAtMost(records);
  }

  @Override
  public String trouble() {
    return real.trouble();
  }

  @Override
  public void close() {
    real.close();
  }
}
