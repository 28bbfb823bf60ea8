package org.remora.tests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Limits the public API: the public top-level types of the packages that a module exports to
 * everybody. A new type belongs there only if the manual teaches it, or a taught method needs it.
 */
class ExportsTest {
  private static final int TYPES_MAX = 285;

  private static final Path TOP = Path.of("..");
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");
  private static final Pattern EXPORT = Pattern.compile("(?m)^ *exports\\s+([\\w.]+);");

  /** The formatter indents all but top-level declarations. */
  private static final Pattern PUBLIC_TYPE = Pattern.compile("(?m)^public ");

  @Test
  void theModulesExportFewTypes() throws IOException {
    Map<String, Integer> types = new TreeMap<>();
    for (Matcher module = MODULE.matcher(Files.readString(TOP.resolve("pom.xml")));
        module.find(); ) {
      Path descriptor = TOP.resolve(module.group(1)).resolve("src/main/java/module-info.java");
      if (Files.exists(descriptor)) {
        for (Matcher export = EXPORT.matcher(Files.readString(descriptor)); export.find(); ) {
          String name = export.group(1);
          types.put(name, publicTypes(descriptor.resolveSibling(name.replace('.', '/'))));
        }
      }
    }

    assertThat(types).containsKeys("org.remora.memory", "org.remora.store").doesNotContainValue(0);
    assertThat(types.values().stream().mapToInt(Integer::intValue).sum())
        .as("the exported types: %s", types)
        .isLessThanOrEqualTo(TYPES_MAX);
  }

  private static int publicTypes(Path folder) throws IOException {
    List<Path> sources;
    try (Stream<Path> files = Files.list(folder)) {
      sources = files.filter(file -> file.toString().endsWith(".java")).toList();
    }
    int count = 0;
    for (Path source : sources) {
      if (PUBLIC_TYPE.matcher(Files.readString(source)).find()) {
        count++;
      }
    }
    return count;
  }
}
