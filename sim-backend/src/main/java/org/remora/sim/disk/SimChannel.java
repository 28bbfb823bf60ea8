package org.remora.sim.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.OverlappingFileLockException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.sim.disk.Names.Inode;
import org.remora.sim.disk.SimDisk.Operation;

/** An open file or directory. Interrupts do not close it, and a lock covers the whole file. */
final class SimChannel extends FileChannel {
  final Inode file;
  private final SimPath path;
  private final Mount mount;
  private final boolean reads;
  private final boolean writes;
  private final boolean appends;
  private final boolean isSynchronous;
  private final AtomicLong position = new AtomicLong();
  private volatile @Nullable FileLock held;

  SimChannel(SimPath path, Inode file, Set<? extends OpenOption> options, boolean writes)
      throws IOException {
    this.path = path;
    this.file = file;
    this.writes = writes;
    mount = path.mount();
    reads = !writes || options.contains(StandardOpenOption.READ);
    appends = options.contains(StandardOpenOption.APPEND);
    isSynchronous =
        (options.contains(StandardOpenOption.SYNC) || options.contains(StandardOpenOption.DSYNC))
            && !mount.disk().ignoresForce.getAsBoolean();
  }

  private Mount open() throws IOException {
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
    return mount;
  }

  @Override
  public int read(ByteBuffer into, long at) throws IOException {
    if (!reads) {
      throw new NonReadableChannelException();
    }
    if (file.isDirectory) {
      throw new IOException("Is a directory");
    }
    open().before(Operation.READ, path);
    return open().get(disk -> file.data.read(into, at));
  }

  @Override
  public int read(ByteBuffer into) throws IOException {
    int count = read(into, position());
    position.addAndGet(Math.max(0, count));
    return count;
  }

  @Override
  public long read(ByteBuffer[] into, int from, int count) {
    throw Mount.unsupported();
  }

  @Override
  public int write(ByteBuffer bytes, long at) throws IOException {
    beforeChange(Operation.WRITE);
    int count = open().get(disk -> store(disk, bytes, at));
    if (isSynchronous && count > 0 && !mount.disk().ignoresForce.getAsBoolean()) {
      forceRange(at, at + count);
    }
    return count;
  }

  @Override
  public int write(ByteBuffer bytes) throws IOException {
    int count = write(bytes, position());
    position.addAndGet(count);
    return count;
  }

  @Override
  public long write(ByteBuffer[] bytes, int from, int count) {
    throw Mount.unsupported();
  }

  private void beforeChange(Operation operation) throws IOException {
    if (!writes) {
      throw new NonWritableChannelException();
    }
    open().before(operation, path);
  }

  private int store(SimDisk disk, ByteBuffer bytes, long at) throws IOException {
    int count = bytes.remaining();
    if (disk.capacity != Long.MAX_VALUE && count > 0) {
      long room = Math.max(0, disk.capacity - disk.usedBytes()) + file.data.size() - at;
      if (room <= 0) {
        throw new IOException("No space left on device");
      }
      count = (int) Math.min(count, room);
    }
    file.data.write(bytes.slice(bytes.position(), count), at);
    disk.writtenBytes += count;
    bytes.position(bytes.position() + count);
    return count;
  }

  @Override
  public void force(boolean metadata) throws IOException {
    if (!open().disk().ignoresForce.getAsBoolean()) {
      forceRange(0, Long.MAX_VALUE);
    }
  }

  private void forceRange(long from, long to) throws IOException {
    try {
      mount.before(Operation.FORCE, path);
    } catch (IOException e) {
      synchronized (mount.disk()) {
        if (mount.disk().random.nextBoolean()) {
          file.data.dropUnforced();
        }
      }
      throw e;
    }
    mount.run(
        file.isDirectory ? disk -> disk.names.force(file) : disk -> file.data.force(from, to));
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    if (size < size()) {
      beforeChange(Operation.TRUNCATE);
      mount.run(disk -> file.data.truncate(size, disk.random));
    }
    return position(Math.min(position(), size));
  }

  @Override
  public long position() throws IOException {
    return appends ? size() : position.get();
  }

  @Override
  public FileChannel position(long at) {
    position.set(at);
    return this;
  }

  @Override
  public long size() throws IOException {
    return open().get(disk -> file.data.size());
  }

  @Override
  public FileLock tryLock(long at, long size, boolean shared) throws IOException {
    synchronized (open().disk()) {
      if (mount.channels.stream().anyMatch(other -> other.file == file && other.held != null)) {
        throw new OverlappingFileLockException();
      }
      FileLock lock =
          new FileLock(this, at, size, shared) {
            @Override
            public boolean isValid() {
              return held == this && isOpen() && mount.isOpen();
            }

            @Override
            public void release() {
              if (isValid()) {
                held = null;
              }
            }
          };
      held = lock;
      return lock;
    }
  }

  @Override
  public FileLock lock(long at, long size, boolean shared) throws IOException {
    return tryLock(at, size, shared);
  }

  @Override
  protected void implCloseChannel() {
    mount.channels.remove(this);
  }

  @Override
  public long transferTo(long at, long count, WritableByteChannel to) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(count, 1 << 16));
    return read(bytes, at) < 0 ? 0 : to.write(bytes.flip());
  }

  @Override
  public long transferFrom(ReadableByteChannel from, long at, long count) {
    throw Mount.unsupported();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long at, long size) {
    throw Mount.unsupported();
  }
}
