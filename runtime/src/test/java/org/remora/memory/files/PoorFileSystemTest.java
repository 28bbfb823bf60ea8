package org.remora.memory.files;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The messages on a file system that lacks locks, or fsync of directories. */
final class PoorFileSystemTest {
  @Test
  void aMissingLockNamesTheFileAndTheOperation() throws IOException {
    try (FileChannel channel = new WithoutLocks()) {
      assertThatThrownBy(() -> LockFile.tryLock(channel, Path.of("share.lock")))
          .hasMessageContainingAll("cannot lock share.lock: No locks available", "file system");
    }
  }

  /** Linux answers EINVAL for this directory, as it does on some shares. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void aMissingFsyncNamesTheDirectoryAndTheOperation() {
    assertThatThrownBy(() -> DirectorySync.force(Path.of("/proc")))
        .hasMessageContainingAll("cannot force the directory /proc", "fsync of directories");
  }

  private static final class WithoutLocks extends FileChannel {
    @Override
    public FileLock tryLock(long at, long size, boolean shared) throws IOException {
      throw new IOException("No locks available");
    }

    @Override
    protected void implCloseChannel() {}

    @Override
    public int read(ByteBuffer to) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long read(ByteBuffer[] to, int from, int count) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int read(ByteBuffer to, long at) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer bytes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] bytes, int from, int count) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int write(ByteBuffer bytes, long at) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long position() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel position(long at) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long size() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileChannel truncate(long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void force(boolean metadata) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long at, long count, WritableByteChannel to) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel from, long at, long count) {
      throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long at, long size) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long at, long size, boolean shared) {
      throw new UnsupportedOperationException();
    }
  }
}
