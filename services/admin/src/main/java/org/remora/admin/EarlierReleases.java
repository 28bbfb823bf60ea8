package org.remora.admin;

import java.io.UncheckedIOException;
import java.util.Map;

/** Recognises the replicas of releases 0.1 to 0.4 by their status, which names no release. */
final class EarlierReleases {
  /** The field that release 0.4 added. The clients of 0.4 still look for it. */
  static final String FOLLOWS_MACHINES = "followsMachines";

  private EarlierReleases() {}

  /**
   * Whether a replica would stop at a change of machines, as those before 0.4 do. Release 0.4 also
   * does unless each machine has a replica and a memory.
   */
  static boolean stopsAtMachineChange(Map<String, Object> status, boolean areWhole) {
    return !status.containsKey(FOLLOWS_MACHINES)
        || (!areWhole && "0.4".equals(status.get("release")));
  }

  /** The status with the field {@code release} at its end, if it lacks that. */
  static String withRelease(String status) {
    Map<String, Object> fields;
    try {
      fields = Json.parse(status);
    } catch (UncheckedIOException notJson) {
      return status; // The caller shows or refuses the answer as it is.
    }
    int end = status.lastIndexOf('}');
    if (fields.containsKey("release") || !fields.containsKey("replica") || end < 0) {
      return status;
    }
    String release = fields.containsKey(FOLLOWS_MACHINES) ? "0.4" : "0.3 or earlier";
    return status.substring(0, end) + ",\"release\":\"" + release + "\"}";
  }
}
