package org.remora.byzantine.log.format;

import java.util.function.IntFunction;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Names the incarnations of the memories that count in an epoch. Every signature over a {@link
 * LogHead} covers a roster, and a certificate needs the same one from all its signers. So all
 * certificates of an epoch have one roster. {@code Memories} has the rules for changing it.
 *
 * <pre>
 *   roster       since 8 | one bit for each pending memory 8 | incarnation of each memory 8
 *   signature    length of the roster 1 | roster | the signer's bytes
 *   certificate  its content is: head | roster. Its signatures are the signers' bytes only
 * </pre>
 *
 * <p>Missing bytes read as zeros, so any input is a roster.
 */
public record Roster(Value bytes) {
  /** The most memories of a log: their roster's length must fit in a byte. */
  public static final int MEMORIES_MAX = 29;

  /** The most bytes of a roster. */
  public static final int BYTES_MAX = (2 + MEMORIES_MAX) * Long.BYTES;

  /** The most bytes of a signature with its roster. */
  public static final int SIGNED_BYTES_MAX = 1 + BYTES_MAX + Certificate.SIGNATURE_BYTES_MAX;

  /** The roster with which a log begins: the first incarnation of every memory. */
  public static final Roster FIRST = new Roster(Value.EMPTY);

  /**
   * The roster's entry for one memory.
   *
   * @param incarnation 0 for the memory's first incarnation, while its number is not known
   * @param pending whether the incarnation is only announced. Then none of this memory counts
   */
  public record Seat(long incarnation, boolean pending) {}

  /** The epoch that made the last change; 0 for {@link #FIRST}. */
  public long since() {
    return word(0);
  }

  /** The entry of a memory. */
  public Seat seat(int memory) {
    return new Seat(word(1 + memory), (word(1) >>> memory & 1) == 1);
  }

  private long word(int place) {
    int from = place * Long.BYTES;
    return bytes.length() < from + Long.BYTES ? 0 : bytes.slice(from, Long.BYTES).word();
  }

  /** The roster with these seats from {@code epoch} on; this one if no seat differs. */
  public Roster with(long epoch, int memories, IntFunction<Seat> seats) {
    ValueWriter incarnations = new ValueWriter();
    long pending = 0;
    boolean differs = false;
    for (int memory = 1; memory <= memories; memory++) {
      Seat seat = seats.apply(memory);
      incarnations.putBytes(Value.ofWord(seat.incarnation));
      pending |= seat.pending ? 1L << memory : 0;
      differs |= !seat.equals(seat(memory));
    }
    return differs
        ? new Roster(
            new ValueWriter()
                .putBytes(Value.ofWord(epoch))
                .putBytes(Value.ofWord(pending))
                .putBytes(incarnations.toValue())
                .toValue())
        : this;
  }

  /** The content of a certificate for a head, which is also the statement that is signed. */
  public Value content(LogHead head) {
    return new ValueWriter(LogHead.BYTES + bytes.length())
        .putBytes(head.encode())
        .putBytes(bytes)
        .toValue();
  }

  /** The roster that a certificate claims. */
  public static Roster of(Certificate certificate) {
    Value content = certificate.content();
    int length = content.length() - LogHead.BYTES;
    return length <= 0 ? FIRST : new Roster(content.slice(LogHead.BYTES, length));
  }

  /** Puts this roster before a signer's bytes. */
  public Value attach(Value signature) {
    return new ValueWriter(1 + bytes.length() + signature.length())
        .putByte(bytes.length())
        .putBytes(bytes)
        .putBytes(signature)
        .toValue();
  }

  /** The roster that was {@linkplain #attach attached} to a signature. Any input is safe. */
  public static Roster attachedTo(Value signed) {
    int length = signed.length() == 0 ? 0 : signed.byteAt(0) & 0xFF;
    return length == 0 || length > BYTES_MAX || length >= signed.length()
        ? FIRST
        : new Roster(signed.slice(1, length));
  }

  /** The signer's bytes of a signature with an attached roster. Any input is safe. */
  public static Value detach(Value signed) {
    int from = 1 + attachedTo(signed).bytes.length();
    return from > signed.length() ? Value.EMPTY : signed.slice(from, signed.length() - from);
  }
}
