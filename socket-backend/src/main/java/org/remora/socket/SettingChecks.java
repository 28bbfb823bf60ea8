package org.remora.socket;

/** The checks that the settings of hosts, processes and machines share. */
final class SettingChecks {
  private SettingChecks() {}

  static <N extends Number> N positive(String setting, N number) {
    if (number.longValue() < 1) {
      throw new IllegalArgumentException(setting + " must be positive, not " + number);
    }
    return number;
  }

  static void machineSize(int processes, int memories) {
    if (processes < 1 || memories < 0) {
      throw new IllegalArgumentException(
          "the number of processes must be positive and the number of memories must not be"
              + " negative, but got "
              + processes
              + " processes and "
              + memories
              + " memories");
    }
  }
}
