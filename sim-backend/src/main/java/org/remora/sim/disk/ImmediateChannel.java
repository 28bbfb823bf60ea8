package org.remora.sim.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.CompletionHandler;
import java.nio.channels.FileLock;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** An asynchronous channel whose futures are complete when they are returned. */
final class ImmediateChannel extends AsynchronousFileChannel {
  private final SimChannel file;

  ImmediateChannel(SimChannel file) {
    this.file = file;
  }

  private static <T> Future<T> now(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    task.run();
    return task;
  }

  @Override
  public Future<Integer> read(ByteBuffer into, long at) {
    return now(() -> file.read(into, at));
  }

  @Override
  public <A> void read(
      ByteBuffer into, long at, A tag, CompletionHandler<Integer, ? super A> then) {
    throw Mount.unsupported();
  }

  @Override
  public Future<Integer> write(ByteBuffer from, long at) {
    return now(() -> file.write(from, at));
  }

  @Override
  public <A> void write(
      ByteBuffer from, long at, A tag, CompletionHandler<Integer, ? super A> then) {
    throw Mount.unsupported();
  }

  @Override
  public Future<FileLock> lock(long at, long size, boolean shared) {
    throw Mount.unsupported();
  }

  @Override
  public <A> void lock(
      long at, long size, boolean shared, A tag, CompletionHandler<FileLock, ? super A> then) {
    throw Mount.unsupported();
  }

  @Override
  public FileLock tryLock(long at, long size, boolean shared) {
    throw Mount.unsupported();
  }

  @Override
  public long size() throws IOException {
    return file.size();
  }

  @Override
  public AsynchronousFileChannel truncate(long size) throws IOException {
    file.truncate(size);
    return this;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    file.force(metadata);
  }

  @Override
  public boolean isOpen() {
    return file.isOpen();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
