package org.remora.campaign.internal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** The ways in which a file loses its newest bytes, as after a repair of the file system. */
public enum Damage {
  /** The file is shorter. */
  CUT,
  /** It has no bytes. */
  EMPTIED,
  /** It keeps its length, and ends with zeros. */
  END_ZEROED,
  /** It is gone. */
  DELETED,
  /** It has earlier contents. */
  OLDER;

  /**
   * Damages a file.
   *
   * @param older an earlier version of the file; null if there was none
   * @param keptMax the most bytes that cutting or zeroing leaves. It takes at least one that is not
   *     zero, if there is any
   */
  public void inflict(Path file, byte @Nullable [] older, int keptMax, Random random)
      throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int last = Math.max(0, bytes.length - 1);
    while (last > 0 && bytes[last] == 0) {
      last--;
    }
    int most = Math.min(last, keptMax);
    // The last bytes are drawn more often, because their loss is the hardest to notice.
    int kept = most - random.nextInt(1 + (random.nextBoolean() ? most : Math.min(most, 500)));
    byte[] left =
        switch (this) {
          case CUT -> Arrays.copyOf(bytes, kept);
          case EMPTIED -> new byte[0];
          case END_ZEROED -> Arrays.copyOf(Arrays.copyOf(bytes, kept), bytes.length);
          case DELETED -> null;
          case OLDER -> older;
        };
    if (left == null) {
      Files.delete(file);
    } else {
      Files.write(file, left);
    }
  }
}
