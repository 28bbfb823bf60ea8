package org.remora.sim.disk;

import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A path with the syntax of Unix. The empty path has no parts. */
record SimPath(Mount mount, boolean isAbsolute, List<String> parts) implements Path {
  static SimPath of(Path path) {
    if (path instanceof SimPath own) {
      return own;
    }
    throw new ProviderMismatchException(path + " is not on a simulated disk");
  }

  @Override
  public FileSystem getFileSystem() {
    return mount;
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute ? mount.getPath("/") : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return parts.isEmpty() ? null : getName(parts.size() - 1);
  }

  @Override
  public @Nullable Path getParent() {
    return parts.size() < (isAbsolute ? 1 : 2)
        ? null
        : new SimPath(mount, isAbsolute, parts.subList(0, parts.size() - 1));
  }

  @Override
  public int getNameCount() {
    return parts.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int from, int to) {
    return new SimPath(mount, false, parts.subList(from, to));
  }

  @Override
  public boolean startsWith(Path other) {
    return other instanceof SimPath start
        && isAbsolute == start.isAbsolute
        && Collections.indexOfSubList(parts, start.parts) == 0;
  }

  @Override
  public boolean endsWith(Path other) {
    return equals(other)
        || subpath(Math.max(0, parts.size() - other.getNameCount()), parts.size()).equals(other);
  }

  @Override
  public SimPath normalize() {
    List<String> left = new ArrayList<>();
    for (String part : parts) {
      if (part.equals("..") && left.lastIndexOf("..") < left.size() - 1) {
        left.remove(left.size() - 1);
      } else if (!part.equals(".") && !(isAbsolute && part.equals(".."))) {
        left.add(part);
      }
    }
    return new SimPath(mount, isAbsolute, left);
  }

  @Override
  public Path resolve(Path other) {
    return of(other).isAbsolute ? other : mount.getPath(toString(), other.toString());
  }

  @Override
  public Path relativize(Path other) {
    List<String> target = of(other).parts;
    int differs = Arrays.mismatch(parts.toArray(), target.toArray());
    int shared = differs < 0 ? parts.size() : differs;
    return mount
        .getPath("../".repeat(parts.size() - shared))
        .resolve(other.subpath(shared, target.size()));
  }

  @Override
  public URI toUri() {
    throw Mount.unsupported();
  }

  @Override
  public SimPath toAbsolutePath() {
    return new SimPath(mount, true, parts);
  }

  @Override
  public Path toRealPath(LinkOption... options) throws IOException {
    mount.provider().checkAccess(this);
    return toAbsolutePath().normalize();
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] kinds, WatchEvent.Modifier... how) {
    throw Mount.unsupported();
  }

  @Override
  public int compareTo(Path other) {
    return toString().compareTo(other.toString());
  }

  @Override
  public String toString() {
    return (isAbsolute ? "/" : "") + String.join("/", parts);
  }
}
