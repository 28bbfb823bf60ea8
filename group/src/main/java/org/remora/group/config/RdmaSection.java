package org.remora.group.config;

import java.util.Locale;

/**
 * The section {@code rdma} of a group file. A number is −1 if the file does not set it.
 *
 * @param isGiven whether the file has the section
 * @param isFast whether it has the profile {@code fast}, whose defaults the other components have
 * @param answerFrom {@code disk}, {@code ram}, or empty for the disk of each memory that has one
 */
record RdmaSection(
    boolean isGiven,
    boolean isFast,
    String answerFrom,
    int spinMicros,
    int resendMicros,
    int trafficClass,
    int serviceLevel) {
  private static final int FAST_SPIN_MICROS = 1_000;

  /** Reads the section. A file without it has the defaults. */
  static RdmaSection of(YamlMap top) {
    if (!top.has("rdma")) {
      return new RdmaSection(false, false, "", -1, -1, -1, -1);
    }
    YamlMap rdma = top.map("rdma", FileSection.RDMA);
    boolean isFast = rdma.has("profile") && rdma.value("profile", RdmaSection::isFast);
    int spinMicros = number(rdma, "spin-micros", 0, 1_000_000);
    return new RdmaSection(
        true,
        isFast,
        rdma.valueOr("answer-from", isFast ? "ram" : "", RdmaSection::place),
        isFast && spinMicros < 0 ? FAST_SPIN_MICROS : spinMicros,
        number(rdma, "resend-micros", 10, 10_000_000),
        number(rdma, "traffic-class", 0, 255),
        number(rdma, "service-level", 0, 15));
  }

  private static boolean isFast(String profile) {
    if (!profile.equalsIgnoreCase("fast")) {
      throw new IllegalArgumentException("must be fast, or left out, not " + profile);
    }
    return true;
  }

  private static String place(String text) {
    String place = text.toLowerCase(Locale.ROOT);
    if (!place.equals("disk") && !place.equals("ram")) {
      throw new IllegalArgumentException("must be disk or ram, not " + text);
    }
    return place;
  }

  private static int number(YamlMap rdma, String key, int min, int max) {
    return rdma.valueOr(key, -1, text -> (int) MemorySettings.number(text, min, max));
  }

  boolean answersFromRam() {
    return answerFrom.equals("ram");
  }

  boolean demandsDisks() {
    return answerFrom.equals("disk");
  }
}
