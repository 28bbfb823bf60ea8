package org.remora.crash.log.state;

import java.util.Iterator;
import java.util.zip.CRC32C;
import org.remora.memory.Value;

/** Counts and hashes the bytes of a state while its parts are taken. */
final class MeasuredParts implements Iterator<Value> {
  private final Iterator<Value> parts;
  private final CRC32C checksum = new CRC32C();
  private long bytes;

  MeasuredParts(Iterator<Value> parts) {
    this.parts = parts;
  }

  @Override
  public boolean hasNext() {
    return parts.hasNext();
  }

  @Override
  public Value next() {
    Value part = parts.next();
    part.addTo(checksum);
    bytes += part.length();
    return part;
  }

  long bytes() {
    return bytes;
  }

  long hash() {
    return bytes << Integer.SIZE | checksum.getValue();
  }
}
