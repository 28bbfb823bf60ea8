package org.remora.ordering.chain;

/**
 * The rules on which the safety of the chains rests. The service keeps all of them. Tests leave out
 * one at a time, and must find the damage.
 *
 * <p>A quorum is f + 1 replicas on the Byzantine log, so one of them is correct. On the crash log
 * it is one replica.
 */
enum Rule {
  /**
   * Only replicas send commands, each under the number that the log has authenticated. Otherwise a
   * liar could cast the votes of others.
   */
  AUTHENTIC_SENDER,

  /**
   * A sender's commands take effect in the order of their numbers. The log may reorder them, which
   * would mix up a stream's envelopes and the pieces of a large one.
   */
  IN_ORDER,

  /**
   * Nothing that a sender has sent after a refused item takes effect. A client's stream ends at its
   * first refusal, and an envelope that is sent again must not be overtaken.
   */
  STOP_AT_REFUSAL,

  /** An unfinished item has a largest size. Otherwise a liar could fill every replica's heap. */
  BOUND_PIECES,

  /** A replica has a limited number of joins that wait for a quorum, for the same reason. */
  BOUND_JOINS,

  /** A channel begins when a quorum has joined it. Otherwise a liar could invent a channel. */
  JOIN_BY_QUORUM,

  /**
   * Joins count together only if their blocks are equal in every byte. No hash covers a block's
   * signatures, so a liar that completes the quorum could otherwise replace them.
   */
  JOIN_BY_EQUAL_BYTES,

  /**
   * A name has one channel, as long as enough orderers serve it. A second one, for example from an
   * older configuration block, would show peers other blocks under the same name.
   */
  KEEP_NAME,

  /** A channel ends when its last orderer has left. Otherwise one could end it for the others. */
  END_WHEN_ALL_LEFT,

  /**
   * Among liars, every envelope is checked when it is applied. The log orders any bytes that a
   * replica has signed, and one malformed envelope stops a channel at all peers.
   */
  CHECK_ENVELOPES,

  /**
   * Among liars, that check includes the rules of peers. Otherwise a liar could order a client's or
   * an administrator's mistake that all correct orderers refuse.
   */
  CHECK_FOR_PEERS,

  /**
   * An earlier check counts only if it used the configuration that is in force. An update in
   * between may have revoked the envelope's creator, or lowered the largest size.
   */
  CURRENT_CONFIG,

  /**
   * An earlier check counts only until the creator's certificate expires. Otherwise the replica
   * that has made the check would order an envelope that the others refuse.
   */
  VERDICTS_EXPIRE,

  /**
   * Among liars, f orderers must not be able to sign a block that peers accept. Otherwise they
   * could fork the chain without the log.
   */
  NEEDS_CORRECT_SIGNER,

  /**
   * Among liars, {@code apply} refuses an update with which the group's members could not go on. No
   * later block could repair it, and a liar could order it although all other orderers refuse it.
   */
  MEMBERS_CAN_SIGN,

  /**
   * A member counts as a signer only if it has signed with that key. Certificates are public, so a
   * liar could otherwise pose as a consenter that does not exist.
   */
  PROVEN_IDENTITY,

  /**
   * A stored introduction that was refused is refused in a replay too. Otherwise the entries after
   * it would be judged by other rules than the first time: see {@link EarlierEntries}.
   */
  REPLAY_REFUSALS,

  /**
   * A successor forgets the votes, clock and identity of a replica that was replaced or removed.
   * They may be a liar's, and would count together with those of f further liars.
   */
  FORGET_REPLACED,

  /** A repeat is not ordered again. Fabric's gateway sends each transaction to every orderer. */
  ORDER_ONCE,

  /**
   * Among liars, the time is the highest that a quorum has reached. So it lies between two correct
   * clocks, and a liar can neither expire a certificate nor keep an expired one valid.
   */
  TIME_BY_QUORUM,

  /**
   * Among liars, a block is cut before it is full only if a quorum asks for that. Otherwise a liar
   * could force blocks of one envelope.
   */
  CUT_BY_QUORUM,

  /** A timeout cuts only the block that it names. A late one would cut the next block too early. */
  CUT_NAMED_BLOCK,

  /**
   * A snapshot is complete only when all blocks before it are on this replica's disk. It holds no
   * blocks, and replaces the entries from which they could be cut again: on this disk, or at the
   * replica that receives it.
   */
  BLOCKS_BEFORE_SNAPSHOT
}
