package org.remora.ordering.ledger;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The findings of a read-only check of one channel's blocks.
 *
 * @param channel the channel's name
 * @param directory the directory of its files
 * @param height the number after the last block that has its signatures
 * @param end the number after the highest block in the file or checkpoint
 * @param missing how many blocks below {@code end} have no intact copy
 * @param damage the damaged places, also those whose blocks were fetched again since
 */
public record LedgerCheck(
    String channel, Path directory, long height, long end, long missing, List<String> damage) {
  /** Copies the list. */
  public LedgerCheck {
    damage = List.copyOf(damage);
  }

  /**
   * Reads every record of every channel in an orderer's directory, and changes nothing.
   *
   * @throws IOException if a file cannot be read, or has a newer format
   */
  public static List<LedgerCheck> of(Path directory) throws IOException {
    List<LedgerCheck> checks = new ArrayList<>();
    for (Path channel : Ledgers.list(directory)) {
      if (channel.getFileName().toString().matches(Ledgers.CHANNEL_DIRECTORY)) {
        checks.add(0, check(channel));
      }
    }
    return checks;
  }

  static LedgerCheck check(Path channel) throws IOException {
    Path path = channel.resolve(RecordFile.NAME);
    String name = channel.getFileName().toString().replaceAll("^\\d+_|_.*$", "");
    List<String> damage = new ArrayList<>();
    Ranges blocks = new Ranges();
    Ranges signed = new Ranges();
    long end = 0;
    try (RecordFile file = Files.exists(path) ? RecordFile.open(path) : null) {
      if (file == null) {
        damage.add(path + " is missing, or its first line is damaged");
      } else {
        RecordFile.Visitor note =
            (kind, number, offset) -> (kind == RecordFile.SIGNATURES ? signed : blocks).add(number);
        long bytes = file.scan(file.start, note, damage::add);
        // A crash tears only records after the checkpoint, because those before it were forced.
        BlockStore.Extent before = BlockStore.checkpointed(file);
        if (bytes < before.bytes()) {
          damage.add(
              "%s has %s bytes of records, but had at least %s"
                  .formatted(path, bytes, before.bytes()));
        }
        end = before.height();
      }
    }
    end = Math.max(end, Math.max(blocks.end(), signed.end()));
    long missing = 0;
    for (long from = blocks.nextAbsent(0); from < end; ) {
      long to = Math.min(end, blocks.nextPresent(from));
      missing += to - from;
      from = blocks.nextAbsent(to);
    }
    return new LedgerCheck(name, channel, signed.end(), end, missing, damage);
  }
}
