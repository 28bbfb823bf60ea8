package org.remora.sim.disk;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.sim.disk.SimDisk.Operation;

/** The disk as one run of a process sees it. */
final class Mount extends FileSystem {
  /** Work under the disk's lock. */
  interface Access<T> {
    T on(SimDisk disk) throws IOException;
  }

  final List<SimChannel> channels = new CopyOnWriteArrayList<>();
  private final int hash;

  /** Null after the run, so that a path in a static table does not keep the files in memory. */
  private volatile @Nullable SimDisk disk;

  Mount(SimDisk disk, int hash) {
    this.disk = disk;
    this.hash = hash;
  }

  static UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException("not supported on a simulated disk");
  }

  SimDisk disk() throws IOException {
    SimDisk live = disk;
    if (live == null) {
      throw new IOException("the simulated process has ended");
    }
    return live;
  }

  <T> T get(Access<T> access) throws IOException {
    synchronized (disk()) {
      return access.on(disk());
    }
  }

  void run(Consumer<SimDisk> change) throws IOException {
    synchronized (disk()) {
      change.accept(disk());
    }
  }

  void before(Operation operation, Path path) throws IOException {
    disk().hook.before(operation, path);
    if (disk().failing.contains(operation)) {
      throw new IOException("Input/output error");
    }
  }

  @Override
  public Path getPath(String first, String... more) {
    String text = (first.isEmpty() ? "" : first + "/") + String.join("/", more);
    return new SimPath(
        this,
        text.startsWith("/"),
        Stream.of(text.split("/")).filter(part -> !part.isEmpty()).toList());
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    PathMatcher matcher = FileSystems.getDefault().getPathMatcher(pattern);
    return path -> matcher.matches(Path.of(path.toString()));
  }

  @Override
  public FileSystemProvider provider() {
    return Provider.INSTANCE;
  }

  @Override
  public void close() {
    disk = null;
    channels.clear();
  }

  @Override
  public boolean isOpen() {
    return disk != null;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public String getSeparator() {
    return "/";
  }

  @Override
  public List<Path> getRootDirectories() {
    return List.of(getPath("/"));
  }

  @Override
  public List<FileStore> getFileStores() {
    return List.of(new Space());
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Collections.singleton("basic");
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw unsupported();
  }

  @Override
  public WatchService newWatchService() {
    throw unsupported();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other;
  }

  @Override
  public int hashCode() {
    return hash;
  }

  private final class Space extends FileStore {
    @Override
    public String name() {
      return "sim";
    }

    @Override
    public String type() {
      return "sim";
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public long getTotalSpace() throws IOException {
      return disk().capacity;
    }

    @Override
    public long getUsableSpace() throws IOException {
      return Math.max(0, getTotalSpace() - disk().usedBytes());
    }

    @Override
    public long getUnallocatedSpace() throws IOException {
      return getUsableSpace();
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
      return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
      return false;
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
      return null;
    }

    @Override
    public Object getAttribute(String name) {
      throw unsupported();
    }
  }
}
