package org.remora.sim;

/**
 * A way in which the disk of a simulated process differs, at a restart, from what it had confirmed.
 * Real archives have checksums, so damaged bytes never reach an algorithm: the algorithm finds only
 * the part before the damage. The simulator produces that effect directly.
 */
public enum DiskLie {
  /** The snapshot or one record is damaged. It is missing, with all records after it. */
  FLIPPED_BIT,

  /** Up to eight of the last confirmed records never reached the disk. */
  LOST_WRITE,

  /** The last confirmed record is incomplete, and therefore missing. */
  TORN_WRITE,

  /** The disk was restored from a copy of some earlier moment, perhaps with an older snapshot. */
  OLDER_COPY,

  /** The disk has the files of another process of the same world. */
  OTHER_MEMBER,

  /** The disk has the files of a process of {@linkplain SimDisks#otherGroup another world}. */
  OTHER_GROUP
}
