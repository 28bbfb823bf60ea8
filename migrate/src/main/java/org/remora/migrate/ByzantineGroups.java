package org.remora.migrate;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * Recognizes the Byzantine groups of release 0.2. Their signatures have another form, so their data
 * opens only as the final state of a hand-over, which their own replicas must sign.
 */
public final class ByzantineGroups {
  private ByzantineGroups() {}

  /**
   * Refuses a memory that has served such a log. Without its journal it would otherwise begin an
   * empty log under the same group file.
   *
   * @param keys the hash of the group's public keys
   * @param place gives the path at which the memory keeps a record of this name
   * @throws IOException that names the record and the remedy. No file is changed
   */
  public static void refuseVersion2(
      int memory, ByteBuffer keys, int log, ByteBuffer run, Function<String, Path> place)
      throws IOException {
    CRC32C name = new CRC32C();
    name.update(keys);
    name.update(log);
    name.update(run);
    Path record = place.apply("memory-" + memory + "-%08x.started".formatted(name.getValue()));
    if (Files.exists(record)) {
      throw new IOException(
          record
              + " shows that this is a Byzantine group of release 0.2. Run 'remora client hand-over'"
              + " with that release, and start the successor with this one");
    }
  }
}
