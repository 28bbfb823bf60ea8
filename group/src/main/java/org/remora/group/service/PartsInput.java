package org.remora.group.service;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import org.remora.memory.Value;

/** The bytes of several parts as one stream. It holds one part at a time. */
final class PartsInput extends InputStream {
  private final Iterator<Value> parts;
  private ByteBuffer rest;

  PartsInput(Value first, Iterator<Value> parts) {
    rest = first.asBuffer();
    this.parts = parts;
  }

  private boolean hasMore() {
    while (!rest.hasRemaining() && parts.hasNext()) {
      rest = parts.next().asBuffer();
    }
    return rest.hasRemaining();
  }

  @Override
  public int read() {
    return hasMore() ? Byte.toUnsignedInt(rest.get()) : -1;
  }

  @Override
  public int read(byte[] target, int from, int length) {
    if (length > 0 && !hasMore()) {
      return -1;
    }
    int count = Math.min(length, rest.remaining());
    rest.get(target, from, count);
    return count;
  }
}
