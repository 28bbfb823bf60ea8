package org.remora.byzantine;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Context;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/** Lets the tests of single layers build their context. */
@SuppressWarnings("exports") // only tests of this module use it
public final class Contexts {
  private Contexts() {}

  /** The context of a process that signs without a domain. The mutation is null for none. */
  public static Context of(
      ProcessContext process, ByzantineInstance instance, @Nullable Mutation mutation) {
    ByzantineRules rules = mutation == null ? ByzantineRules.KEPT : mutation.rules();
    return Context.of(process, instance, Value.EMPTY, rules, region -> {});
  }
}
