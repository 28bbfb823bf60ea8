package org.remora.apps.group;

import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.config.Replacement;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The action {@code remora client replace-memory}. */
@Command(
    name = "replace-memory",
    description =
        "Gives a memory of a running Byzantine group a new certificate or key, and a new address if it"
            + " moves. All others follow by themselves. Then start the new memory with the old number."
            + " Needs the key of the administrator. If it fails, run it again.",
    sortOptions = false,
    footer = {
      "",
      "Examples:",
      "  remora client --group demo/group.yaml replace-memory 4 --listen tcp:e:7004"
    })
final class ReplaceMemory extends Replace {
  @Parameters(paramLabel = "MEMORY", description = "The number of the memory.")
  private int replaced;

  @Option(names = "--listen", paramLabel = "ADDRESS", description = "Its new address.")
  private @Nullable String listen;

  @Override
  String member() {
    return "memory-" + replaced;
  }

  @Override
  int number() {
    return replaced;
  }

  @Override
  Replacement describe(Group file, Function<String, PublicKey> keys, Set<String> revoked) {
    if (file.lyingMemories() > 0
        && replaced >= 1
        && replaced <= file.replicas().size()
        && file.member(replaced).hostsMemory()) {
      throw new BadInputException(
          "memory %d is on the machine of replica %d; 'replace-replica %d' replaces both"
              .formatted(replaced, replaced, replaced));
    }
    return new Replacement(0, null, Map.of(), newMemory(file, keys, listen), revoked);
  }
}
