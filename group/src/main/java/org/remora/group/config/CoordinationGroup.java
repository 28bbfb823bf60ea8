package org.remora.group.config;

import org.remora.group.Group;

/** The settings of a group file that only the coordination service reads. */
public final class CoordinationGroup {
  private CoordinationGroup() {}

  /** The setting {@code hide-sessions}. */
  public static boolean hidesSessions(Group group) {
    return GroupFile.of(group).hidesSessions;
  }
}
