package org.remora.group.config;

import java.util.Locale;

/**
 * The section {@code rdma} of a group file. A number is −1 if the file does not set it.
 *
 * @param isGiven whether the file has the section
 * @param answerFrom {@code disk}, {@code ram}, or empty for the disk of each memory that has one
 */
record RdmaSection(
    boolean isGiven, String answerFrom, int spinMicros, int resendMicros, int trafficClass) {
  /** Reads the section. A file without it has the defaults. */
  static RdmaSection of(YamlMap top) {
    if (!top.has("rdma")) {
      return new RdmaSection(false, "", -1, -1, -1);
    }
    YamlMap rdma = top.map("rdma", FileSection.RDMA);
    return new RdmaSection(
        true,
        rdma.has("answer-from") ? rdma.value("answer-from", RdmaSection::place) : "",
        number(rdma, "spin-micros", 0, 1_000_000),
        number(rdma, "resend-micros", 10, 10_000_000),
        number(rdma, "traffic-class", 0, 255));
  }

  private static String place(String text) {
    String place = text.toLowerCase(Locale.ROOT);
    if (!place.equals("disk") && !place.equals("ram")) {
      throw new IllegalArgumentException("must be disk or ram, not " + text);
    }
    return place;
  }

  private static int number(YamlMap rdma, String key, int min, int max) {
    return rdma.has(key)
        ? rdma.value(key, text -> (int) MemorySettings.number(text, min, max))
        : -1;
  }

  boolean answersFromRam() {
    return answerFrom.equals("ram");
  }

  boolean demandsDisks() {
    return answerFrom.equals("disk");
  }
}
