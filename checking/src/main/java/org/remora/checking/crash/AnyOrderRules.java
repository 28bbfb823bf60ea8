package org.remora.checking.crash;

import org.remora.crash.log.context.LogRules;

/**
 * The rules as they apply to a session without an order, such as one of the store's HTTP clients.
 * An ordered session repeats a command that is lost, which would hide that loss from the checkers.
 */
public class AnyOrderRules extends LogRules {
  /** All other rules are kept. */
  public AnyOrderRules() {}

  @Override
  public final boolean keepsOrder() {
    return false;
  }
}
