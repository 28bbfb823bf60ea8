package org.remora.testing.run;

import java.util.Collection;
import java.util.stream.Stream;
import org.remora.memory.Value;
import org.remora.testing.Requirement;

/**
 * Checks agreement and validity on a set of decisions. {@link Requirement} uses these checks for a
 * simulated run. They work for decisions from any other backend too.
 */
public final class Decisions {
  private Decisions() {}

  /**
   * Whether no two decisions differ.
   *
   * @param decided all decisions of processes that are not Byzantine, also if they crashed later
   */
  public static boolean agree(Stream<Value> decided) {
    return decided.distinct().count() <= 1;
  }

  /**
   * Weak validity: whether every decision is an input, or some process is Byzantine.
   *
   * @param decided all decisions of processes that are not Byzantine, also if they crashed later
   */
  public static boolean areValid(
      Stream<Value> decided, Collection<Value> inputs, boolean anyByzantine) {
    return anyByzantine || decided.allMatch(inputs::contains);
  }
}
