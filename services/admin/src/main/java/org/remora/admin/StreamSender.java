package org.remora.admin;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.Daemons;

/**
 * Sends a body of unknown length, from a thread of its own. One chunk is under way at a time, so a
 * slow client slows the thread down and costs no memory.
 */
final class StreamSender extends OutputStream {
  private static final int CHUNK_BYTES = 64 * 1024;

  private final Channel channel;
  private final Response.Stream stream;
  private final Runnable progress;
  private volatile boolean waitsForClient;

  /** Creates a sender that calls {@code progress} on the I/O thread after each chunk. */
  StreamSender(Channel channel, Response.Stream stream, Runnable progress) {
    this.channel = channel;
    this.stream = stream;
    this.progress = progress;
  }

  /** The future fails if the body is incomplete. The caller must close the connection then. */
  CompletableFuture<@Nullable Void> start() {
    return CompletableFuture.runAsync(
        this::run, task -> Daemons.thread("remora-http-download", task).start());
  }

  /** Whether a chunk is under way. Otherwise the stream is producing the next one. */
  boolean waitsForClient() {
    return waitsForClient;
  }

  private void run() {
    try {
      try {
        stream.writeTo(this);
      } finally {
        stream.release(); // before the client sees the end, and asks for the next one
      }
      send(LastHttpContent.EMPTY_LAST_CONTENT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    for (int done = 0; done < length; done += CHUNK_BYTES) {
      int count = Math.min(CHUNK_BYTES, length - done);
      send(new DefaultHttpContent(Unpooled.copiedBuffer(bytes, from + done, count)));
    }
  }

  private void send(HttpContent chunk) throws IOException {
    waitsForClient = true;
    // This wait ends at the latest when the connection's deadline closes it.
    ChannelFuture write =
        channel.writeAndFlush(chunk).addListener(done -> progress.run()).awaitUninterruptibly();
    waitsForClient = false;
    if (!write.isSuccess()) {
      throw new IOException("the connection has ended", write.cause());
    }
  }
}
