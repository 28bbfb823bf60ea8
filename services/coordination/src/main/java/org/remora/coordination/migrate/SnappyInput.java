package org.remora.coordination.migrate;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Decompresses a file written by {@code SnappyOutputStream} of snappy-java: a header, then blocks
 * in Snappy's raw format, each preceded by its length.
 */
final class SnappyInput extends InputStream {
  private static final byte[] MAGIC = {-126, 'S', 'N', 'A', 'P', 'P', 'Y', 0};

  /** No writer creates larger blocks. The limit keeps a damaged length from allocating memory. */
  private static final int BLOCK_BYTES_MAX = 64 << 20;

  private final DataInputStream in;
  private byte[] block = {};
  private int at;

  SnappyInput(InputStream raw) throws IOException {
    in = new DataInputStream(raw);
    if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
      throw new IOException("the file is not compressed with Snappy");
    }
    in.readInt(); // the version
    in.readInt(); // the oldest version that reads it
  }

  @Override
  public int read() throws IOException {
    return fill() ? block[at++] & 0xFF : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, block.length - at);
    System.arraycopy(block, at, target, offset, count);
    at += count;
    return count;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }

  /** Reads the next block if needed. Returns whether there is a byte at {@link #at}. */
  private boolean fill() throws IOException {
    while (at == block.length) {
      int first = in.read();
      if (first < 0) {
        return false;
      }
      int length = (first << 24) | (in.readUnsignedByte() << 16) | in.readUnsignedShort();
      if (length < 0 || length > BLOCK_BYTES_MAX) {
        throw new IOException("invalid length of a compressed block: " + length);
      }
      byte[] compressed = in.readNBytes(length);
      if (compressed.length < length) {
        throw new EOFException();
      }
      try {
        block = decompress(compressed);
      } catch (IndexOutOfBoundsException damaged) {
        throw new IOException("a compressed block is damaged", damaged);
      }
      at = 0;
    }
    return true;
  }

  /** Decompresses a block: its length, then literals and copies of earlier output. */
  private static byte[] decompress(byte[] from) throws IOException {
    int in = 0;
    int length = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = from[in++];
      length |= (next & 0x7F) << shift;
      if (next >= 0) {
        break;
      }
    }
    if (length < 0 || length > BLOCK_BYTES_MAX) {
      throw new IOException("invalid length of a block: " + length);
    }
    byte[] to = new byte[length];
    int out = 0;
    while (in < from.length) {
      int tag = from[in++] & 0xFF;
      int count = 1 + (tag >> 2);
      int back;
      switch (tag & 3) {
        case 0 -> {
          if (count > 60) {
            int lengthBytes = count - 60;
            count = 1 + little(from, in, lengthBytes);
            in += lengthBytes;
          }
          System.arraycopy(from, in, to, out, count);
          in += count;
          out += count;
          continue;
        }
        case 1 -> {
          count = 4 + ((tag >> 2) & 7);
          back = ((tag >> 5) << 8) | (from[in++] & 0xFF);
        }
        case 2 -> {
          back = little(from, in, 2);
          in += 2;
        }
        default -> {
          back = little(from, in, 4);
          in += 4;
        }
      }
      if (back < 1) {
        throw new IOException("a compressed block is damaged");
      }
      // Byte by byte, since a copy may overlap its own output.
      for (int i = 0; i < count; i++) {
        to[out] = to[out - back];
        out++;
      }
    }
    if (out != length) {
      throw new IOException("a compressed block is damaged");
    }
    return to;
  }

  private static int little(byte[] from, int at, int count) {
    int number = 0;
    for (int i = 0; i < count; i++) {
      number |= (from[at + i] & 0xFF) << (8 * i);
    }
    return number;
  }
}
