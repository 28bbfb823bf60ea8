package org.remora.memory.files;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A file for threads that may be interrupted. An interrupt closes a {@code FileChannel} for all its
 * users, and a {@code RandomAccessFile} exists only on the default file system. So this class uses
 * an asynchronous channel, and runs its operations on the calling thread. Thread-safe.
 */
public final class UninterruptibleFile implements Closeable {
  /** The JDK copies each piece to a buffer outside the heap, and keeps that for the thread. */
  private static final int PIECE_BYTES = 1 << 18;

  private static final ExecutorService CALLER =
      new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
        @Override
        public void execute(Runnable task) {
          task.run();
        }
      };

  private final Path file;
  private final Set<OpenOption> options;
  private volatile AsynchronousFileChannel channel;

  private UninterruptibleFile(Path file, OpenOption... options) throws IOException {
    this.file = file;
    this.options = Set.of(options);
    channel = open();
  }

  private AsynchronousFileChannel open() throws IOException {
    // On Windows the executor runs an endless loop, so the JDK's own threads must serve.
    return AsynchronousFileChannel.open(file, options, OperatingSystem.isWindows() ? null : CALLER);
  }

  /** Continues with the file that has this one's name now. No other call may overlap. */
  public void reopen() throws IOException {
    AsynchronousFileChannel former = channel;
    channel = open();
    former.close();
  }

  /**
   * Writes the contents under their name again, after somebody else has deleted that. The system
   * keeps the contents for as long as the file is open. Call {@link #reopen} next. No write may
   * overlap.
   */
  public void copyToName(Volume volume) throws IOException {
    KeptNotes.writeAgain(file, volume, file + " is missing", out -> from(0).transferTo(out));
  }

  /** Opens a file for reading. */
  public static UninterruptibleFile reading(Path file) throws IOException {
    return new UninterruptibleFile(file, StandardOpenOption.READ);
  }

  /** Opens a file for reading and writing, and creates it if necessary. */
  public static UninterruptibleFile writing(Path file) throws IOException {
    return new UninterruptibleFile(
        file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
  }

  /** An unbuffered stream from a position on. It need not be closed. */
  public DataInputStream from(long position) {
    return new DataInputStream(
        new InputStream() {
          private long at = position;

          @Override
          public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
          }

          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            int count =
                await(
                    channel.read(ByteBuffer.wrap(into, offset, Math.min(length, PIECE_BYTES)), at));
            at += Math.max(0, count);
            return count;
          }
        });
  }

  /** Writes all the bytes at a position. */
  public void write(byte[] bytes, long at) throws IOException {
    for (int done = 0; done < bytes.length; ) {
      done +=
          await(
              channel.write(
                  ByteBuffer.wrap(bytes, done, Math.min(bytes.length - done, PIECE_BYTES)),
                  at + done));
    }
  }

  private static int await(Future<Integer> count) throws IOException {
    try {
      return count.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } catch (InterruptedException e) {
      try {
        return await(count);
      } finally {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The size in bytes. */
  public long size() throws IOException {
    return channel.size();
  }

  /** Cuts the file off if it is larger. */
  public void truncate(long size) throws IOException {
    channel.truncate(size);
  }

  /** Returns when the contents and the size are on the disk. */
  public void force() throws IOException {
    channel.force(true);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
