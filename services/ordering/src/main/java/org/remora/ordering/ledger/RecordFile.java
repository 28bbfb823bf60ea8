package org.remora.ordering.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.hyperledger.fabric.protos.common.Block;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.UninterruptibleFile;

/**
 * The format of a channel's file {@code blocks}, and reads from it. The file only grows.
 *
 * <p>The first line is {@code remora blocks VERSION OWNER SALT CHECKSUM}. Each record after it has
 * a frame, a head and a body. The frame holds the kind (1 byte), the block's number (8), the
 * lengths of head and body (4 each), their checksums (4 each), and its own checksum (4). Numbers
 * are big-endian, and checksums are CRC-32C.
 *
 * <p>The frame's checksum also covers the record's offset and the file's random salt. So a search
 * for the next record after damage cannot mistake the bytes of a client's envelope for one.
 *
 * <p>Not thread-safe, except for {@link #encode}.
 */
final class RecordFile implements Closeable {
  static final String NAME = "blocks";

  /** Head: a {@code Block} with header and unchecked metadata. Body: a {@code Block} with data. */
  static final byte BLOCK = 1;

  /** As {@link #BLOCK}, for a configuration block. */
  static final byte CONFIG = 2;

  /** Head: a {@code Block} with the metadata to show. Body: the last configuration's number. */
  static final byte SIGNATURES = 3;

  private static final String VERSION = "1";
  private static final int FRAME_BYTES = 29;
  private static final Pattern LINE =
      Pattern.compile("(remora blocks (\\d+) ([^\n]*) ([0-9a-f]{16})) ([0-9a-f]{8})\n");

  /** A record. The body is empty if it was not asked for. */
  record Entry(byte kind, long number, ByteString head, ByteString body) {}

  /** A body that is encoded straight into its record, which saves a copy of each block. */
  record Body(int bytes, Encoder encoder) {}

  /** Writes the bytes of a {@link Body}. */
  interface Encoder {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  private record Frame(byte kind, long number, int head, int body, int headSum, int bodySum) {
    long bytes() {
      return (long) FRAME_BYTES + head + body;
    }
  }

  /** Receives the intact records of a scan. */
  interface Visitor {
    void found(byte kind, long number, long offset) throws IOException;
  }

  final Path path;
  final String owner;
  final long salt;

  /** The offset of the first record. */
  final long start;

  private final UninterruptibleFile file;

  private RecordFile(Path path, Matcher line) throws IOException {
    this.path = path;
    owner = line.group(3);
    salt = HexFormat.fromHexDigitsToLong(line.group(4));
    start = line.end();
    file = UninterruptibleFile.reading(path);
  }

  /** Continues with the copy that has this file's name now. */
  void reopen() throws IOException {
    file.reopen();
  }

  /** The content of a new file. */
  static byte[] firstLine(String owner) {
    String salt = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    String text = "remora blocks " + VERSION + " " + owner + " " + salt;
    return (text + " " + checksum(text) + "\n").getBytes(ISO_8859_1);
  }

  /** Opens a file for reading. Returns null if its first line is damaged. */
  static @Nullable RecordFile open(Path path) throws IOException {
    Matcher line;
    try (InputStream in = Files.newInputStream(path)) {
      line = LINE.matcher(new String(in.readNBytes(4096), ISO_8859_1));
    }
    if (!line.lookingAt() || !line.group(5).equals(checksum(line.group(1)))) {
      return null;
    }
    if (!line.group(2).equals(VERSION)) {
      throw new UnusableException(
          path + " has format " + line.group(2) + "; this release knows format " + VERSION);
    }
    return new RecordFile(path, line);
  }

  long length() throws IOException {
    return file.size();
  }

  /** The bytes of a record that is to stand at this offset. */
  byte[] encode(byte kind, long number, Block head, Body body, long offset) throws IOException {
    int headBytes = head.getSerializedSize();
    byte[] bytes = new byte[FRAME_BYTES + headBytes + body.bytes];
    CodedOutputStream rest =
        CodedOutputStream.newInstance(bytes, FRAME_BYTES, headBytes + body.bytes);
    head.writeTo(rest);
    body.encoder.writeTo(rest);
    rest.checkNoSpaceLeft();
    ByteBuffer out = ByteBuffer.wrap(bytes).put(kind).putLong(number);
    out.putInt(headBytes).putInt(body.bytes);
    out.putInt(checksum(bytes, FRAME_BYTES, headBytes));
    out.putInt(checksum(bytes, FRAME_BYTES + headBytes, body.bytes));
    out.putInt(frameChecksum(bytes, 0, offset));
    return bytes;
  }

  /** Reads the record at an offset. Returns null if it is not intact. */
  @Nullable Entry read(long offset, boolean withBody) throws IOException {
    Frame frame = offset < start ? null : frame(bytes(offset, FRAME_BYTES), 0, offset);
    if (frame == null) {
      return null;
    }
    int length = frame.head + (withBody ? frame.body : 0);
    byte[] bytes = bytes(offset + FRAME_BYTES, length);
    if (bytes.length < length
        || checksum(bytes, 0, frame.head) != frame.headSum
        || (withBody && checksum(bytes, frame.head, frame.body) != frame.bodySum)) {
      return null;
    }
    ByteString all = UnsafeByteOperations.unsafeWrap(bytes);
    return new Entry(
        frame.kind, frame.number, all.substring(0, frame.head), all.substring(frame.head));
  }

  /**
   * Visits all intact records from an offset on, also those after damage.
   *
   * @param damage receives a description of each damaged place
   * @return the length of the file without a torn tail. A tail is torn if the file ends inside a
   *     record, or in zeros. Other bytes count as damage, and are kept
   */
  long scan(long from, Visitor visitor, Consumer<String> damage) throws IOException {
    long length = length();
    long offset = from;
    while (length - offset >= FRAME_BYTES) {
      Frame frame = frame(bytes(offset, FRAME_BYTES), 0, offset);
      if (frame == null) {
        long next = skipDamage(offset, length);
        if (next == offset) {
          break;
        }
        damage.accept("%s is damaged from byte %s to %s".formatted(path, offset, next));
        offset = next;
      } else if (frame.bytes() > length - offset) {
        break;
      } else {
        if (read(offset, true) == null) {
          damage.accept(damaged(frame.number, offset));
        } else {
          visitor.found(frame.kind, frame.number, offset);
        }
        offset += frame.bytes();
      }
    }
    return offset;
  }

  String damaged(long number, long offset) {
    return "block %s is damaged in %s at byte %s".formatted(number, path, offset);
  }

  /** The offset of the next frame, else the file's length; {@code from} if only zeros follow. */
  private long skipDamage(long from, long length) throws IOException {
    int step = 1 << 16;
    boolean zeros = true;
    for (long offset = from; offset < length; offset += step) {
      byte[] bytes = bytes(offset, step + FRAME_BYTES);
      for (int i = 0; i < Math.min(step, bytes.length); i++) {
        if (frame(bytes, i, offset + i) != null) {
          return offset + i;
        }
        zeros &= bytes[i] == 0;
      }
    }
    return zeros ? from : length;
  }

  private @Nullable Frame frame(byte[] bytes, int at, long offset) {
    if (bytes.length - at < FRAME_BYTES || bytes[at] < BLOCK || bytes[at] > SIGNATURES) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, at, FRAME_BYTES);
    Frame frame =
        new Frame(in.get(), in.getLong(), in.getInt(), in.getInt(), in.getInt(), in.getInt());
    boolean possible =
        frame.number >= 0
            && frame.number < Ledger.NUMBER_LIMIT
            && Math.min(frame.head, frame.body) >= 0
            && frame.bytes() < Integer.MAX_VALUE;
    return possible && in.getInt() == frameChecksum(bytes, at, offset) ? frame : null;
  }

  /** Fewer bytes than asked for if the file ends before. */
  private byte[] bytes(long offset, int count) throws IOException {
    byte[] bytes = new byte[(int) Math.max(0, Math.min(count, length() - offset))];
    if (bytes.length > 0) {
      file.from(offset).readFully(bytes);
    }
    return bytes;
  }

  private int frameChecksum(byte[] bytes, int at, long offset) {
    CRC32C checksum = new CRC32C();
    checksum.update(ByteBuffer.allocate(16).putLong(salt).putLong(offset).flip());
    checksum.update(bytes, at, FRAME_BYTES - 4);
    return (int) checksum.getValue();
  }

  static int checksum(byte[] bytes, int at, int count) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, at, count);
    return (int) checksum.getValue();
  }

  private static String checksum(String text) {
    return HexFormat.of().toHexDigits(checksum(text.getBytes(ISO_8859_1), 0, text.length()));
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
