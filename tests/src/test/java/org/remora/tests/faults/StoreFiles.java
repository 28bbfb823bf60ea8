package org.remora.tests.faults;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.remora.memory.Value;

/** Operations on a store, which is a directory of files or a single file. */
final class StoreFiles {
  private static final int HEADER_BYTES = 64;
  private static final int JOURNAL_END_AT = 48;

  private StoreFiles() {}

  /** The regular files of a store, sorted; none if it does not exist. */
  static List<Path> files(Path store) throws IOException {
    return all(store).stream().filter(Files::isRegularFile).toList();
  }

  private static List<Path> all(Path store) throws IOException {
    if (!Files.exists(store)) {
      return List.of();
    }
    try (Stream<Path> all = Files.walk(store)) {
      return all.sorted().toList();
    }
  }

  /** The contents of each file that is not empty. */
  static List<Value> contents(Path store) throws IOException {
    List<Value> contents = new ArrayList<>();
    for (Path file : files(store)) {
      if (Files.size(file) > 0) {
        contents.add(Value.of(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  static void delete(Path store) throws IOException {
    List<Path> files = new ArrayList<>(all(store));
    Collections.reverse(files); // a folder after what is in it
    for (Path file : files) {
      Files.delete(file);
    }
  }

  /** Puts a copy of a store in the place of another. */
  static void copy(Path from, Path to) throws IOException {
    delete(to);
    for (Path file : all(from)) {
      Files.copy(file, to.resolve(from.relativize(file)));
    }
  }

  /** Flips one bit in a file that a start reads, often in its header. Returns the file. */
  static Path flipBit(Path store, SplittableRandom random) throws IOException {
    List<Path> read = new ArrayList<>();
    for (Path file : files(store)) {
      String name = String.valueOf(file.getFileName());
      if (Files.size(file) > 0
          && !name.matches(".*\\.part|skipped\\..*|\\.(forced|memory|run.*)")) {
        read.add(file);
      }
    }
    Path file = read.get(random.nextInt(read.size()));
    byte[] bytes = Files.readAllBytes(file);
    long used = file.equals(store) ? ByteBuffer.wrap(bytes).getLong(JOURNAL_END_AT) : bytes.length;
    int at = (int) random.nextLong(random.nextInt(4) == 0 ? Math.min(used, HEADER_BYTES) : used);
    int bit = random.nextInt(Byte.SIZE);
    System.out.println("  bit " + bit + " of byte " + at + " in " + file.getFileName());
    bytes[at] ^= (byte) (1 << bit);
    return Files.write(file, bytes);
  }
}
