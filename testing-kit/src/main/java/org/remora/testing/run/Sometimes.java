package org.remora.testing.run;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.testing.Requirement;
import org.remora.testing.Run;

/**
 * A requirement on a whole test. No single run breaks it.
 *
 * @param name the situation
 * @param reached whether a run has reached it
 */
public record Sometimes(String name, Predicate<Run> reached) implements Requirement {
  @Override
  public @Nullable String broken(Run run) {
    return null;
  }
}
