package org.remora.verbs.channel.frame;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Credit-based flow control for the frames ({@link ChannelFrame}) of one channel. It guarantees
 * that a receiver is never overrun, and that no sender waits for ever. Below, end A receives DATA
 * frames from end B. The other direction works in the same way.
 *
 * <p>B needs one credit for each DATA frame. Each buffer that A posts for data is worth one credit.
 * The total number of credits that A has issued since the start is called the grant. Every frame
 * from A carries the current grant. A CREDIT frame has no data, and is sent only to deliver the
 * grant. At most two CREDIT frames from A may be unacknowledged. Every frame from B acknowledges
 * all CREDIT frames that B has received.
 *
 * <p><b>No overrun.</b> Every frame needs a buffer posted at the other end. At each end,
 *
 * <pre>buffers posted >= grant - DATA frames received + buffers set aside,</pre>
 *
 * <p>where {@value #SET_ASIDE} buffers are set aside for the frames that need no credit: one HELLO,
 * one END, one CLOSE, and two CREDIT frames. Two buffers suffice for CREDIT frames, because B posts
 * such a frame's buffer again before it acknowledges the frame.
 *
 * <p><b>No deadlock.</b> End A issues new credits with the next frame that it sends. It sends a
 * separate CREDIT frame when B has no credit left, or when the credits that wait to be issued cover
 * at least half of A's receive buffers.
 *
 * <p>Suppose that A wants to issue more credits, but its last two CREDIT frames are unacknowledged.
 * If B has used a credit from those two frames, its DATA frame is in flight and carries an
 * acknowledgement. Otherwise B still has those credits. If B has nothing to send, it needs no more.
 * If B does send, its DATA frame carries the acknowledgement that A waits for. In no case do both
 * ends wait for each other.
 */
public final class Credits {
  /** Buffers posted beyond the grant, for HELLO, END, CLOSE and two CREDIT frames. */
  public static final int SET_ASIDE = 5;

  private static final int UNTOLD_MAX = 2;

  /** A larger grant is invalid: no peer can have more buffers. */
  private static final int GRANT_MAX = 1 << 20;

  // Received.
  private int framesReceived;
  private int dataReceived;
  private int creditsReceived;
  private int creditsTold;
  private int granted;

  /** Buffers posted for DATA frames but not granted to the peer yet. */
  private int grantable;

  // Sent.
  private int framesSent;
  private int dataSent;
  private int creditsSent;
  private int creditsAcknowledged;
  private int peerGrant;

  /** Creates the counts of a new channel, in which neither end has credit. */
  public Credits() {}

  /** Counts a received frame of any kind; returns the problem with it, or null. */
  public @Nullable String arrived(ChannelFrame frame) {
    if (frame.sequence != framesReceived) {
      return "the peer sent frame " + frame.sequence + " in place of " + framesReceived;
    }
    framesReceived++;
    if (frame.grant - peerGrant < 0 || frame.grant - dataSent > GRANT_MAX) {
      return "the peer sent an invalid flow-control grant of " + frame.grant;
    }
    int told = frame.controls - creditsAcknowledged;
    if (told < 0 || told > creditsSent - creditsAcknowledged) {
      return "the peer acknowledged an impossible number of CREDIT frames";
    }
    peerGrant = frame.grant;
    creditsAcknowledged = frame.controls;
    return null;
  }

  /** Counts a received DATA frame; returns the problem with it, or null. */
  public @Nullable String dataArrived() {
    if (granted - dataReceived <= 0) {
      return "the peer sent a DATA frame without having flow-control credit for it";
    }
    dataReceived++;
    return null;
  }

  /**
   * Counts a received CREDIT frame, whose buffer is posted again; returns the problem with it, or
   * null.
   */
  public @Nullable String creditArrived() {
    creditsReceived++;
    return creditsReceived - creditsTold > UNTOLD_MAX
        ? "the peer sent too many CREDIT frames"
        : null;
  }

  /** Called when a buffer was posted for one more DATA frame. */
  public void posted() {
    grantable++;
  }

  /** Whether the peer has granted another DATA frame. */
  public boolean maySendData() {
    return peerGrant - dataSent > 0;
  }

  /** Whether a CREDIT frame is due and allowed. */
  public boolean isCreditDue(int receiveBuffers) {
    return grantable > 0
        && (granted == dataReceived || 2 * grantable >= receiveBuffers)
        && creditsSent - creditsAcknowledged < UNTOLD_MAX;
  }

  /** Writes the header of a frame that is sent now, which grants all buffers posted so far. */
  public void encode(
      ChannelFrame frame, ByteBuffer data, int kind, int flags, int bytes, int messageLength) {
    dataSent += kind == ChannelFrame.DATA ? 1 : 0;
    creditsSent += kind == ChannelFrame.CREDIT ? 1 : 0;
    granted += grantable;
    grantable = 0;
    creditsTold = creditsReceived;
    frame.encode(data, kind, flags, framesSent++, bytes, messageLength, granted, creditsReceived);
  }
}
