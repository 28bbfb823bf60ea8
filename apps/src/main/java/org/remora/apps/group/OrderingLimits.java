package org.remora.apps.group;

import org.remora.apps.common.BadInputException;
import org.remora.group.Group;

/** Refuses the actions of {@code remora client} that the ordering service does not have. */
final class OrderingLimits {
  private OrderingLimits() {}

  static boolean appliesTo(Group file) {
    return file.service().orElse("").equals("ordering");
  }

  static void refuseBackup(Group file) {
    if (appliesTo(file)) {
      throw new BadInputException(
          "the ordering service has no backup and restore, because its log's state contains no"
              + " blocks; copy a stopped member's directory instead, as ORDERING.md describes");
    }
  }

  static void refuseSuccessor(Group file) {
    if (appliesTo(file) && file.toleratesLies()) {
      throw new BadInputException(
          "a Byzantine ordering service cannot change its orderers; move its"
              + " channels to a new group, as ORDERING.md describes. Its clients are set in each"
              + " channel's configuration");
    }
  }
}
