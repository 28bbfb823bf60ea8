package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * The commands of the ordering service, in format 1. Numbers are big-endian.
 *
 * <pre>
 * command = format:1 flags:1 sender:4 millis:8 (0:1 cut* | 1:1 run:8 number:8 frame*)
 * cut     = serial:8 block:8
 * frame   = length:4 bytes          the length's highest bit: the item continues
 * item    = 0:1 serial:8 sequence:8 envelope
 *         | 1:1 serial:8 sequence:8 envelope of a configuration
 *         | 2:1 name hash:32 block  a join
 *         | 3:1 name                a leave
 *         | 4:1 members introduction   both encoded as in a snapshot
 * name    = length:1 bytes
 * </pre>
 *
 * <p>A frame holds one item or a piece of one. A sender numbers its commands with frames from 0 in
 * each run, so that their order does not depend on the log. The encoders check nothing: they are
 * public so that tests can forge commands. All methods are thread-safe.
 */
public final class Commands {
  /** The bytes of a command before its first frame. No command has more before its first cut. */
  static final int HEADER_BYTES = 31;

  static final int FRAME_BYTES = 4;
  static final int CUT_BYTES = 16;

  /** The most bytes that an item has besides its envelope or block. */
  static final int ITEM_HEADER_BYTES_MAX = 289;

  private static final int HASH_BYTES = 32;
  private static final byte FORMAT = 1;
  private static final int CUTS_EARLY = 1;
  private static final int MORE_FOLLOWS = 2;
  private static final byte CUTS = 0;
  private static final byte FRAMES = 1;
  private static final byte ENVELOPE = 0;
  private static final byte CONFIG = 1;
  private static final byte JOIN = 2;
  private static final byte LEAVE = 3;
  private static final byte INTRODUCE = 4;

  /** Room for three certificates of the largest size. */
  private static final int INTRODUCTION_BYTES_MAX = 100 << 10;

  /**
   * The sender's report about itself, in every command.
   *
   * @param sender the sender's number. The Byzantine log's own record of the sender overrides it
   * @param millis the sender's clock, in milliseconds since 1970
   * @param cutsEarly whether the sender wants blocks cut without waiting for the batch timeout
   */
  public record Stamp(int sender, long millis, boolean cutsEarly) {}

  /**
   * A vote to cut a block whose batch timeout has passed.
   *
   * @param serial the channel's {@link Channel#serial}
   * @param block the number of the block
   */
  public record Cut(long serial, long block) {}

  /**
   * An item, or a piece of one.
   *
   * @param bytes the item's next bytes
   * @param continues whether the sender's next frame belongs to the same item
   */
  public record Frame(ByteString bytes, boolean continues) {}

  /** A decoded command. */
  sealed interface Command {
    Stamp stamp();
  }

  record Cuts(Stamp stamp, List<Cut> cuts) implements Command {}

  record Frames(Stamp stamp, long run, long number, boolean moreFollows, List<Frame> frames)
      implements Command {}

  /** A decoded item. */
  sealed interface Item {}

  record Order(long serial, long sequence, boolean isConfig, ByteString envelope) implements Item {}

  record Join(String name, ByteString hash, ByteString block) implements Item {}

  record Leave(String name) implements Item {}

  /** Only {@link EarlierEntries} list members. */
  record Introduce(List<Integer> members, Introduction introduction) implements Item {}

  private Commands() {}

  /** A command with votes to cut blocks. Without any, it only reports the stamp. */
  public static Value cuts(Stamp stamp, List<Cut> cuts) {
    ByteBuffer out = begin(stamp, false, cuts.size() * CUT_BYTES).put(CUTS);
    cuts.forEach(cut -> out.putLong(cut.serial()).putLong(cut.block()));
    return Value.copyOf(out, 0, out.position());
  }

  /**
   * A command with items.
   *
   * @param run any number. The command with number 0 begins the run and ends the previous one
   * @param number the command's position in its run
   * @param moreFollows whether the sender has further items, so that an early cut should wait
   */
  public static Value frames(
      Stamp stamp, long run, long number, boolean moreFollows, List<Frame> frames) {
    int bytes = 0;
    for (Frame frame : frames) {
      bytes += FRAME_BYTES + frame.bytes().size();
    }
    ByteBuffer out = begin(stamp, moreFollows, bytes).put(FRAMES).putLong(run).putLong(number);
    for (Frame frame : frames) {
      out.putInt(frame.bytes().size() | (frame.continues() ? Integer.MIN_VALUE : 0));
      frame.bytes().copyTo(out);
    }
    return Value.copyOf(out, 0, out.position());
  }

  private static ByteBuffer begin(Stamp stamp, boolean moreFollows, int bodyBytes) {
    int flags = (stamp.cutsEarly() ? CUTS_EARLY : 0) | (moreFollows ? MORE_FOLLOWS : 0);
    return ByteBuffer.allocate(HEADER_BYTES + bodyBytes)
        .put(FORMAT)
        .put((byte) flags)
        .putInt(stamp.sender())
        .putLong(stamp.millis());
  }

  /**
   * The item that orders an envelope.
   *
   * @param serial the channel's {@link Channel#serial}
   * @param sequence the sequence of the configuration against which the sender has checked it
   * @param isConfig whether it is of type CONFIG
   */
  public static ByteString order(
      long serial, long sequence, boolean isConfig, ByteString envelope) {
    ByteBuffer head = ByteBuffer.allocate(1 + 2 * Long.BYTES).put(isConfig ? CONFIG : ENVELOPE);
    return ByteString.copyFrom(head.putLong(serial).putLong(sequence).flip()).concat(envelope);
  }

  /**
   * The item by which the sender joins a channel.
   *
   * @param name at most 255 bytes
   * @param hash the hash of the block's header
   * @param block an encoded configuration block
   */
  public static ByteString join(String name, ByteString hash, ByteString block) {
    return named(JOIN, name).concat(hash).concat(block);
  }

  /** The item by which the sender leaves a channel. The name has at most 255 bytes. */
  public static ByteString leave(String name) {
    return named(LEAVE, name);
  }

  static ByteString introduce(Introduction introduction) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      out.writeRawByte(INTRODUCE);
      out.writeUInt32NoTag(0); // no members
      introduction.write(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteString();
  }

  private static ByteString named(byte kind, String name) {
    ByteString text = ByteString.copyFromUtf8(name);
    return ByteString.copyFrom(new byte[] {kind, (byte) text.size()}).concat(text);
  }

  /**
   * Decodes any bytes. Each frame is a copy, so that keeping one does not keep the whole command.
   *
   * @throws IllegalArgumentException if they are no command of a known format
   */
  static Command decode(Value command) {
    ByteBuffer in = command.asBuffer();
    try {
      byte format = in.get();
      if (format != FORMAT) {
        throw new IllegalArgumentException(
            "upgrade this orderer: it cannot read a command of format " + format);
      }
      int flags = in.get();
      Stamp stamp = new Stamp(in.getInt(), in.getLong(), (flags & CUTS_EARLY) != 0);
      return switch (in.get()) {
        case CUTS -> new Cuts(stamp, readCuts(in));
        case FRAMES ->
            new Frames(
                stamp, in.getLong(), in.getLong(), (flags & MORE_FOLLOWS) != 0, readFrames(in));
        default -> throw new IllegalArgumentException("the command is of no known kind");
      };
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the command is cut off", e);
    }
  }

  private static List<Cut> readCuts(ByteBuffer in) {
    List<Cut> cuts = new ArrayList<>();
    while (in.hasRemaining()) {
      cuts.add(new Cut(in.getLong(), in.getLong()));
    }
    return cuts;
  }

  private static List<Frame> readFrames(ByteBuffer in) {
    List<Frame> frames = new ArrayList<>();
    while (in.hasRemaining()) {
      int word = in.getInt();
      int length = word & Integer.MAX_VALUE;
      if (length > in.remaining()) {
        throw new BufferUnderflowException();
      }
      frames.add(new Frame(ByteString.copyFrom(in, length), word < 0));
    }
    return frames;
  }

  /** Decodes any bytes; null if they are no item. */
  static @Nullable Item item(ByteString bytes) {
    ByteBuffer in = bytes.asReadOnlyByteBuffer().slice();
    try {
      byte kind = in.get();
      if (kind == ENVELOPE || kind == CONFIG) {
        return new Order(
            in.getLong(), in.getLong(), kind == CONFIG, bytes.substring(in.position()));
      }
      if (kind == INTRODUCE && bytes.size() <= INTRODUCTION_BYTES_MAX) {
        CodedInputStream rest = bytes.substring(1).newCodedInput();
        return new Introduce(Snapshots.readAll(rest, rest::readInt32), Introduction.read(rest));
      }
      int length = Byte.toUnsignedInt(in.get());
      if (length > in.remaining()) {
        return null;
      }
      String name = ByteString.copyFrom(in, length).toStringUtf8();
      if (kind == JOIN && in.remaining() >= HASH_BYTES) {
        return new Join(name, ByteString.copyFrom(in, HASH_BYTES), bytes.substring(in.position()));
      }
      return kind == LEAVE && !in.hasRemaining() ? new Leave(name) : null;
    } catch (BufferUnderflowException | IOException e) {
      return null;
    }
  }
}
