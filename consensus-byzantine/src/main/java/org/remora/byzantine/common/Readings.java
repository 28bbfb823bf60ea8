package org.remora.byzantine.common;

import java.util.List;
import java.util.Map;
import org.remora.memory.Value;

/**
 * Selects from the results of {@link MajorityReader}s. A row is the result for one region: the
 * distinct values of each register.
 */
public final class Readings {
  private Readings() {}

  /** The only value in a register; ⊥ if there is none, or more than one. */
  public static Value only(List<Value> distinct) {
    return distinct.size() == 1 ? distinct.get(0) : Value.BOTTOM;
  }

  /** The values of one register in a row; empty if the row was not read. */
  public static List<Value> cell(Map<Integer, List<List<Value>>> rows, int row, int register) {
    List<List<Value>> found = rows.get(row);
    return found == null ? List.of() : found.get(register);
  }
}
