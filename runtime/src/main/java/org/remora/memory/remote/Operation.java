package org.remora.memory.remote;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * An operation of one process on a remote memory, stored in a reusable slot of the client's queue.
 * A {@link RemoteConnection} reads the fields to post the operation; a subclass may add fields that
 * its transport needs.
 */
public class Operation {

  /** The kinds of operation. */
  public enum Kind {
    /** Reads {@link #register}. */
    READ,
    /** Reads {@link #count} registers from {@link #register} on. */
    READ_RANGE,
    /** Writes {@link #value}. */
    WRITE,
    /** Sets a word to {@link #desired} if it is {@link #expected}. */
    COMPARE_AND_SWAP,
    /** Asks for the permission that {@link #value} encodes. */
    CHANGE_PERMISSION,
    /** Defines the region that {@link #value} describes. */
    DEFINE,
    /** Asks a region with a fence to move to {@link #epoch}. */
    WISH,
    /** Asks the host to end the incarnation in {@link #value}; see {@link Memory#retire}. */
    RETIRE
  }

  /** The kind of this operation. */
  public Kind kind = Kind.READ;

  /** The region, as this process has defined it; null once the operation has ended. */
  public @Nullable Region region;

  /** The first register. */
  public int register;

  /** How many registers are read. */
  public int count;

  /** The host may omit values whose number is lower; see {@link Memory#readRangeFrom}. */
  public long least;

  /** The word that a compare-and-swap expects. */
  public long expected;

  /** The word that a compare-and-swap sets. */
  public long desired;

  /** Whether a read or write is tagged with {@link #epoch}. */
  public boolean tagged;

  /** The epoch that a tagged operation or a wish names. */
  public long epoch;

  /**
   * The value to write, or an encoded permission or region. The connection may drop it once sent.
   */
  public @Nullable Value value;

  /**
   * The host must not execute the operation, which ends as NAK: the host has no region that could
   * take it. Set before the operation is posted, or by the connection itself.
   */
  public boolean refused;

  /** There was no room to keep the value. The host cannot execute the operation. */
  boolean dropped;

  /** How many bytes the operation has of those that may wait. */
  int waitingBytes;

  /** Null once the operation has ended. */
  @Nullable Object completion;

  /** An empty slot. */
  public Operation() {}

  /**
   * Whether the connection must only keep the operation's place: the host must not execute it, and
   * its end is reported like that of the others.
   */
  public final boolean isEmpty() {
    return refused || dropped;
  }

  final void clear() {
    value = null;
    region = null;
    completion = null;
    refused = false;
    dropped = false;
    tagged = false;
    waitingBytes = 0;
  }

  /** Takes over a definition, to send it again. */
  final void takeDefinition(Operation other) {
    kind = other.kind;
    region = other.region;
    value = other.value;
    waitingBytes = other.waitingBytes;
    completion = other.completion;
  }
}
