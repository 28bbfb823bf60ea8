package org.remora.apps.group;

import org.remora.apps.common.BadInputException;

/** The action {@code lead} for a Byzantine group. */
final class ByzantineLead {
  private ByzantineLead() {}

  static int run(ClientCommand parent, int replica) {
    throw new BadInputException(
        "no client can choose the leader of a Byzantine group; an orderly stop of the leader hands over");
  }
}
