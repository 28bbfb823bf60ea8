package org.remora.group;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.remora.memory.disk.DivergedFiles;

/**
 * An operator's decision about a stopped replica whose state differs, as by {@code remora resolve}.
 * The replica carries it out at its next start. Until then, another decision replaces it.
 *
 * <p>A decision keeps a copy of the store's contents, and lifts the bar that the difference has
 * caused. If a power failure interrupts it, repeat it.
 */
public final class Divergence {
  private Divergence() {}

  /**
   * The one store of a replica at or below a directory, such as that of a member.
   *
   * @throws IOException if there is none, or more than one; the message is meant for users
   */
  public static Path storeIn(Path directory) throws IOException {
    List<Path> stores =
        StoreReport.find(directory).stream()
            .filter(store -> Files.isDirectory(store) && !StoreReport.hasBlocks(store))
            .toList();
    if (stores.size() != 1) {
      throw new IOException(
          directory
              + (stores.isEmpty()
                  ? " holds no store of a replica"
                  : " holds several stores of replicas; name one of " + stores));
    }
    return stores.get(0);
  }

  /** The file in which the replica of a store saves its state when it differs. It may not exist. */
  public static Path savedState(Path store) {
    return new DivergedFiles(store).savedState();
  }

  /**
   * Makes the replica fetch the state of the others. Use it if a majority went on.
   *
   * @param store the directory of the replica's store
   * @return the names of the copies of the former contents, for users
   * @throws IOException if the directory is no store, is in use, is barred for another cause or
   *     cannot be written; the message is meant for users
   */
  public static String follow(Path store) throws IOException {
    return new DivergedFiles(store).resolve(null);
  }

  /**
   * Makes the replica continue from a saved state. Use it if no majority agreed, with the same file
   * at every member.
   *
   * @param file the {@link #savedState} of the chosen replica, or a copy of it
   * @return as {@link #follow}
   * @throws IOException as {@link #follow}, and if the file is damaged or of another log
   */
  public static String take(Path store, Path file) throws IOException {
    return new DivergedFiles(store).resolve(Objects.requireNonNull(file));
  }

  /**
   * Takes back a decision that the replica has not carried out, and puts back the bar that it
   * lifted.
   *
   * @return whether the store is barred now
   * @throws IOException if no decision is pending, or the store is in use or cannot be written
   */
  public static boolean cancel(Path store) throws IOException {
    return new DivergedFiles(store).cancel();
  }
}
