package org.remora.ordering.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.LockFile;

/**
 * Gives a directory of blocks to a log that begins with a backup. The files keep the name of the
 * log that has made them. The file {@value #OWNER} names the only log that may extend them.
 */
public final class Adoption {
  private static final String OWNER = "continued-by";

  private Adoption() {}

  private static Optional<String> owner(Path directory) throws IOException {
    Path file = directory.resolve(OWNER);
    return Files.exists(file) ? Optional.of(Files.readString(file).strip()) : Optional.empty();
  }

  /**
   * The name under which a log opens the directory.
   *
   * @throws IOException if another log has adopted it
   */
  public static String nameFor(Path directory, String log) throws IOException {
    Optional<String> owner = owner(directory);
    if (owner.isPresent() && !owner.get().equals(log)) {
      throw new IOException(
          "log %s continues the blocks in %s, so log %s would fork their channels. Use the new group's file, with its line 'backup'"
              .formatted(owner.get(), directory, log));
    }
    return owner.isPresent() ? IdentityFile.read(directory).orElse(log) : log;
  }

  /**
   * Adopts the directory if it belongs to another log.
   *
   * @param heights the number of blocks of each ledger in the backup
   * @throws IOException if it is in use, or has a block that the backup lacks. It is unchanged then
   */
  public static void adopt(Path directory, String log, Map<ChannelKey, Long> heights)
      throws IOException {
    Optional<String> recorded = IdentityFile.read(directory);
    if (recorded.isEmpty() || owner(directory).orElse(recorded.get()).equals(log)) {
      return;
    }
    if (LockFile.isHeld(directory.toRealPath().resolve(Ledgers.LOCK_FILE))) {
      throw new IOException("an orderer of the old group is using " + directory + "; stop it");
    }
    Map<String, Long> known = new HashMap<>();
    heights.forEach((key, height) -> known.put(key.directory(), height));
    for (Path channel : Ledgers.list(directory)) {
      String name = channel.getFileName().toString();
      long height = known.getOrDefault(name, 0L);
      // A block without signatures counts too: a liar may have completed them elsewhere.
      // Damaged blocks are found and fetched again later.
      if (name.matches(Ledgers.CHANNEL_DIRECTORY) && LedgerCheck.check(channel).end() > height) {
        throw new IOException(
            ("%s has more than the %d blocks that the backup knows. If a peer has a later block,"
                    + " the new group would fork that channel. If none has, move that directory"
                    + " away, and start again")
                .formatted(channel, height));
      }
    }
    DurableFiles.replace(directory.resolve(OWNER), out -> out.write((log + "\n").getBytes(UTF_8)));
  }
}
