package org.remora.byzantine.common;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.memory.ProcessContext;

/**
 * Collects the proofs of Byzantine behaviour that one process has found. It keeps at most one proof
 * per Byzantine process and kind of violation.
 */
public final class Findings {
  private final List<Finding> found = new ArrayList<>();
  private final @Nullable ProcessContext finder;

  /** No findings yet. */
  public Findings() {
    this(null);
  }

  /** Also marks each finding in the trace of a process. */
  public Findings(@Nullable ProcessContext finder) {
    this.finder = finder;
  }

  /** Records a finding, unless there is already one of this kind for this process. */
  public void record(int process, Finding.Guilt guilt, long round) {
    if (found.stream().noneMatch(f -> f.process() == process && f.guilt() == guilt)) {
      found.add(new Finding(process, guilt, round));
      if (finder != null) {
        finder.mark(
            "catches p" + process + ": " + guilt.name().toLowerCase(Locale.ROOT).replace('_', ' '));
      }
    }
  }

  /** All findings so far. */
  public List<Finding> list() {
    return List.copyOf(found);
  }
}
