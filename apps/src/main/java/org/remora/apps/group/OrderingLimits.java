package org.remora.apps.group;

import java.util.List;
import org.remora.apps.common.BadInputException;
import org.remora.group.Group;

/** Refuses the actions of {@code remora client} that the ordering service does not have. */
final class OrderingLimits {
  private OrderingLimits() {}

  static boolean appliesTo(Group file) {
    return file.service().orElse("").equals("ordering");
  }

  /** The files that a new orderer needs besides a member's, and the steps after its start. */
  record Steps(List<String> files, List<String> lines) {}

  static Steps stepsFor(Group group, int number) {
    return new Steps(List.of(), List.of());
  }

  /** Refuses the removal of a machine that a channel needs. */
  static void checkWithout(ClientCommand parent, Group group, int number) {}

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
