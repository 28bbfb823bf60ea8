package org.remora.byzantine.log;

/** The states of a {@link SmallWorld} that were seen, as 64-bit fingerprints. */
final class Visited {
  private long[] table = new long[1 << 16];
  private long size;

  long size() {
    return size;
  }

  boolean add(int[] state) {
    long print = 0x9E3779B97F4A7C15L;
    for (int field : state) {
      print = (print ^ field) * 0xBF58476D1CE4E5B9L;
      print ^= print >>> 29;
    }
    if (!put(table, print == 0 ? 1 : print)) {
      return false;
    }
    if (++size * 2 > table.length) {
      long[] larger = new long[2 * table.length];
      for (long each : table) {
        if (each != 0) {
          put(larger, each);
        }
      }
      table = larger;
    }
    return true;
  }

  private static boolean put(long[] table, long print) {
    int place = (int) (print >>> 20) & (table.length - 1);
    while (table[place] != 0) {
      if (table[place] == print) {
        return false;
      }
      place = (place + 1) & (table.length - 1);
    }
    table[place] = print;
    return true;
  }
}
