package org.remora.byzantine.log.format;

import java.util.List;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.registers.OwnSlot;

/**
 * The numbers of a {@code ByzantineLog}, which explains and checks them, and the limits and the
 * layout of the region that follow from them.
 */
public record Config(
    int number,
    int processes,
    int faults,
    int ring,
    int entryBytes,
    long patienceNanos,
    int checkpointEvery,
    int entriesMax,
    int checkpointBytes,
    int chunkBytes,
    int clients,
    int administrator,
    int lyingMemories,
    String regionName,
    ProcessSet removed,
    ProcessSet removedMemories,
    List<String> features) {
  /** Upper bound for the numbers of a request and a signature of its own. */
  public static final int REQUEST_BYTES = 128;

  private static final int SMALL_RING_BYTES = 64 * 1024;

  /**
   * The most checkpoints that a correct process signs before one of them becomes stable: those at
   * regular intervals of entries and of bytes, and one at the end of the log.
   */
  public int checkpointsMax() {
    long entries = (long) entriesMax + ring;
    long regular = entries / checkpointEvery + entries * entryBytes / checkpointBytes;
    return (int) Math.min(Math.min(entries, regular) + 2, Integer.MAX_VALUE);
  }

  /** Whether every memory is believed. */
  public boolean trustsMemories() {
    return lyingMemories == 0;
  }

  /** The replicas, without the removed ones. */
  public ProcessSet replicas() {
    return ProcessSet.all(processes).without(removed);
  }

  /** n − f: the fewest replicas that are correct. */
  public int correct() {
    return processes - removed.size() - faults;
  }

  /**
   * The size of a quorum of the memories up to this number. Two quorums share a memory that does
   * not lie.
   */
  public int quorum(int memories) {
    return (memories - removedMemories.size() + lyingMemories) / 2 + 1;
  }

  /** The bytes of waiting requests from one replica or client at which a replica refuses more. */
  public long waitingBytes() {
    return Math.max(2L * entryBytes, 2L * checkpointBytes / (processes + clients));
  }

  /** How many replicas and clients the log was founded with. Its identity covers their keys. */
  public int founders() {
    return processes + clients;
  }

  /**
   * The bytes of results that are kept for one replica or client. They suffice for all unanswered
   * requests of a client, unless a result is larger than an entry.
   */
  public long resultBytes() {
    return (long) Request.UNANSWERED_MAX * entryBytes;
  }

  /** The bytes of all kept results. The f liars alone cannot displace the results of others. */
  public long allResultBytes() {
    return (faults + 2) * resultBytes();
  }

  /** The most bytes of a command. */
  public int commandBytes() {
    return entryBytes - REQUEST_BYTES;
  }

  /** The most bytes of a command or question of a client. */
  public int clientBytes() {
    return commandBytes() - Operation.HEADER_BYTES;
  }

  /** The delay that does not count as slow yet: 1/64 of the timeout. */
  public long promptNanos() {
    return Math.max(1, patienceNanos / 64);
  }

  /** The delay that never counts as slow, however fast the machines are: 1/256 of the timeout. */
  public long jitterNanos() {
    return Math.max(1, patienceNanos / 256);
  }

  /** The pause before a memory or process that could not help is asked again. */
  public long pauseNanos() {
    return Math.max(1, patienceNanos / 32);
  }

  /** A quarter of the timeout. */
  public long turnNanos() {
    return Math.max(1, patienceNanos / 4);
  }

  /** Whether a full ring is so large that reading all of it would block a thin link. */
  public boolean hasLargeRing() {
    return (long) ring * entryBytes > SMALL_RING_BYTES;
  }

  /** Whether the region's name contains the identity of the log. */
  public boolean isNamed() {
    return regionName.startsWith("byzantine-log-");
  }

  /** The region that every memory must hold. */
  public Region region() {
    int entryBytesMax =
        RingEntry.HEADER_BYTES
            + entryBytes
            + Roster.SIGNED_BYTES_MAX
            + (trustsMemories() ? 0 : RingEntry.HASH_BYTES);
    return Region.fenced(
        number,
        regionName,
        processes,
        faults,
        share(),
        Math.max(certificateBytes() + stableBytes(), entryBytesMax));
  }

  /** Upper bound for a certificate, including the head that it proves. */
  private int certificateBytes() {
    return 256
        + Roster.BYTES_MAX
        + (faults + 1) * (2 * Integer.BYTES + Certificate.SIGNATURE_BYTES_MAX);
  }

  /** Upper bound for the proof of a stable checkpoint. */
  private int stableBytes() {
    return 256 + processes * (2 * Integer.BYTES + Certificate.SIGNATURE_BYTES_MAX);
  }

  /** Upper bound for the f + 1 reports of an epoch. */
  public int reportsBytes() {
    return Integer.BYTES
        + (faults + 1) * (certificateBytes() + stableBytes() + 256 + Roster.BYTES_MAX);
  }

  /** The number of registers of each process. */
  public int share() {
    return OwnSlot.REGISTERS + ring;
  }

  /** The first register of a process, where its mark begins. */
  public int firstRegister(int process) {
    return (process - 1) * share();
  }

  /** Whether a register belongs to a mark; else it is of a ring. */
  public boolean isMark(int register) {
    return register % share() < OwnSlot.REGISTERS;
  }

  /** The register for an entry in a process's ring. */
  public int ringRegister(int process, long index) {
    return firstRegister(process) + OwnSlot.REGISTERS + (int) (index % ring);
  }
}
