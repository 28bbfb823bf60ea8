package org.remora.group;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.group.config.StoreReport;
import org.remora.memory.disk.DivergedFiles;
import org.remora.memory.disk.IdentityFile;

/**
 * An operator's decision about a stopped replica whose state differs, as by {@code remora resolve}.
 * The replica carries it out at its next start. Until then, another decision replaces it.
 *
 * <p>A decision keeps a copy of the store's contents, and lifts the bar that the difference has
 * caused. If a power failure interrupts it, repeat it.
 */
public final class Divergence {
  private static final Pattern NUMBERED = Pattern.compile("(.+)-(\\d{1,9})");

  private Divergence() {}

  /**
   * The one store of a replica at or below a directory, such as that of a member. It leaves out the
   * store of a Byzantine log whose successor has a store beside it.
   *
   * @throws IOException if there is none, or more than one; the message is meant for users
   */
  public static Path storeIn(Path directory) throws IOException {
    List<Path> stores = new ArrayList<>();
    for (Path store : StoreReport.find(directory)) {
      if (Files.isDirectory(store)
          && !StoreReport.hasBlocks(store)
          && (store.equals(directory) || successorOf(store) == null)) {
        stores.add(store);
      }
    }
    if (stores.size() != 1) {
      throw new IOException(
          directory
              + (stores.isEmpty()
                  ? " holds no store of a replica"
                  : " holds several stores of replicas; name one of " + stores));
    }
    return stores.get(0);
  }

  /**
   * The newest store that a successor of a Byzantine log has begun beside this one; null if there
   * is none. {@link org.remora.group.config.ByzantineGroup#storeAt} gives the names.
   */
  private static @Nullable Path successorOf(Path store) throws IOException {
    Path own = store.toAbsolutePath().normalize();
    Optional<String> log = byzantineLogOf(own);
    if (log.isEmpty() || own.getParent() == null) {
      return null;
    }
    String name = String.valueOf(own.getFileName());
    NavigableMap<Integer, Path> later = new TreeMap<>();
    try (DirectoryStream<Path> siblings = Files.newDirectoryStream(own.getParent())) {
      for (Path sibling : siblings) {
        Matcher other = NUMBERED.matcher(String.valueOf(sibling.getFileName()));
        // A store of the same log belongs to another member.
        if (other.matches()
            && isEarlier(name, other.group(1), Integer.parseInt(other.group(2)))
            && byzantineLogOf(sibling).filter(next -> !next.equals(log.get())).isPresent()) {
          later.put(Integer.parseInt(other.group(2)), sibling);
        }
      }
    }
    return later.isEmpty() ? null : later.lastEntry().getValue();
  }

  private static boolean isEarlier(String name, String configured, int number) {
    Matcher own = NUMBERED.matcher(name);
    return name.equals(configured)
        || (own.matches()
            && own.group(1).equals(configured)
            && Integer.parseInt(own.group(2)) < number);
  }

  private static Optional<String> byzantineLogOf(Path store) throws IOException {
    return IdentityFile.read(store).filter(log -> log.startsWith("byzantine-log"));
  }

  /** Refuses a store that no member opens again, because a decision there would have no effect. */
  private static DivergedFiles filesOf(Path store) throws IOException {
    Path successor = successorOf(store);
    if (successor != null) {
      throw new IOException(
          "the log of " + store + " has ended, and its member now uses the store " + successor);
    }
    return new DivergedFiles(store);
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
   * @throws IOException if the directory is no store, is in use, is barred for another cause, is
   *     that of a Byzantine log with a successor, or cannot be written; the message is meant for
   *     users
   */
  public static String follow(Path store) throws IOException {
    return filesOf(store).resolve(null);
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
    return filesOf(store).resolve(Objects.requireNonNull(file));
  }

  /**
   * Takes back a decision that the replica has not carried out, and puts back the bar that it
   * lifted.
   *
   * @return whether the store is barred now
   * @throws IOException if no decision is pending, or the store is in use or cannot be written
   */
  public static boolean cancel(Path store) throws IOException {
    return filesOf(store).cancel();
  }
}
