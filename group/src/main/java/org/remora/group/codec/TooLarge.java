package org.remora.group.codec;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Ends an encoding that may take only a short time. */
final class TooLarge extends RuntimeException {
  private static final long serialVersionUID = 1;

  static boolean caused(@Nullable Throwable e) {
    return e instanceof TooLarge || (e != null && caused(e.getCause()));
  }

  /** Empties a buffer, and returns a stream that writes at most so many bytes into it. */
  static OutputStream beyond(int bytesMax, ByteArrayOutputStream buffer) {
    buffer.reset();
    return new OutputStream() {
      @Override
      public void write(int oneByte) {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) {
        if (length > bytesMax - buffer.size()) {
          throw new TooLarge();
        }
        buffer.write(bytes, from, length);
      }
    };
  }
}
