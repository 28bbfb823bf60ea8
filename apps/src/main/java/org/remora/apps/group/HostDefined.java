package org.remora.apps.group;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ParsingConverter;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.group.config.MemorySettings;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;

/**
 * Builds the regions that a memory host creates itself when it is started with {@code --define}.
 * Normally the processes create their regions, but a Byzantine process could give them wrong
 * permissions.
 *
 * <p>The host creates the regions that one algorithm needs for its consensus instances 1 to K
 * ({@code --instances}). These regions depend on two limits, {@code --value-bytes} and {@code
 * --broadcasts}. Every process must therefore use the same limits as the host.
 */
final class HostDefined {
  /** The settings that select the regions. */
  static final List<String> KEYS = List.of("define", "instances", "value-bytes", "broadcasts");

  private HostDefined() {}

  /** The regions that the settings select; none if they name no algorithm. */
  static List<Region> regions(MemorySettings given) {
    if (!given.has("define")) {
      for (String key : KEYS) {
        if (given.has(key)) {
          throw new BadInputException("--" + key + " needs --define");
        }
      }
      return new ArrayList<>();
    }
    ByzantineAlgorithm algorithm =
        given.value("define", ByzantineAlgorithm.class, HostDefined::algorithm);
    int processes = given.processes();
    int instances = given.count("instances", 1);
    int valueBytes = given.count("value-bytes", ByzantineInstance.VALUE_BYTES_DEFAULT);
    int broadcasts = given.count("broadcasts", ByzantineInstance.BROADCASTS_DEFAULT);
    List<Region> regions = new ArrayList<>();
    try {
      for (int number = 1; number <= instances; number++) {
        regions.addAll(
            algorithm.regions(
                new ByzantineInstance(
                    number,
                    processes,
                    0, // does not affect the regions
                    valueBytes,
                    broadcasts,
                    ByzantineInstance.Timing.DEFAULT,
                    Value.EMPTY)));
      }
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new BadInputException(
          "--define: invalid --value-bytes or --broadcasts: " + e.getMessage());
    }
    return regions;
  }

  private static ByzantineAlgorithm algorithm(String name) {
    List<String> names = Names.all(ByzantineAlgorithm.class);
    if (!names.contains(name)) {
      throw new IllegalArgumentException(
          "must be one of " + String.join(", ", names) + ", not " + name.toLowerCase(Locale.ROOT));
    }
    return Names.constant(ByzantineAlgorithm.class, name);
  }

  /** Parses the value of the option {@code --define}. */
  static final class AlgorithmConverter extends ParsingConverter<ByzantineAlgorithm> {
    AlgorithmConverter() {
      super(HostDefined::algorithm);
    }
  }
}
