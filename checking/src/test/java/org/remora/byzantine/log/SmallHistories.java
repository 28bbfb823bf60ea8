package org.remora.byzantine.log;

/**
 * The histories of a {@link SmallWorld}. A history is a number: its entries in base 16. An entry is
 * twice its epoch, plus 1 for the second entry that a lying or restarted leader signs at the same
 * place.
 */
final class SmallHistories {
  private SmallHistories() {}

  static int length(int history) {
    return (35 - Integer.numberOfLeadingZeros(history)) / 4;
  }

  static int extended(int history, int epoch, int variant) {
    return (history << 4) | (2 * epoch + variant);
  }

  static boolean continues(int history, int other) {
    int more = length(history) - length(other);
    return more >= 0 && history >> (4 * more) == other;
  }

  static boolean isAbove(int epoch, int history, int otherEpoch, int other) {
    return epoch > otherEpoch || (epoch == otherEpoch && length(history) > length(other));
  }
}
