package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Ran;

/** Each run of docs/FIVE-RUNS.md shows what its section quotes, and gives its picture. */
class FiveRunsTest {
  @TempDir private Path folder;

  private static List<String> all(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1)).toList();
  }

  private String traced(String command, String name, int code) throws IOException {
    Path file = folder.resolve(name);
    String[] words =
        all("('[^']*'|[^\\s\\\\]+)", command).stream()
            .skip(2)
            .map(word -> word.endsWith(".html") ? file.toString() : word.replace("'", ""))
            .toArray(String[]::new);
    Ran ran = Ran.remora(all("remora (\\w+)", command).get(0), words);
    assertThat(ran.code()).as(ran.toString()).isEqualTo(code);
    return Files.readString(file);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void theRunIsAsDescribed(int run) throws IOException {
    String[] parts =
        Files.readString(Path.of("../docs/FIVE-RUNS.md"))
            .split("\n## ", -1)[run]
            .split("```(sh)?", -1);
    int code = run == 1 ? 1 : 0;
    String page = traced(parts[1], "run.html", code);
    List<String> quotes = all("`([^`]+)`", parts[2]);
    assertThat(quotes)
        .isNotEmpty()
        .allMatch(quote -> quote.startsWith("--") || page.contains(escaped(quote)));
    for (String picture : all("pictures/(\\w+[.]svg)", parts[2])) {
      assertThat(Path.of("../docs/pictures", picture))
          .as("run the command with --trace %s", picture)
          .usingCharset(StandardCharsets.UTF_8)
          .hasContent(traced(parts[1], picture, code));
    }
  }

  private static String escaped(String text) {
    return text.chars()
        .mapToObj(c -> c < 128 ? Character.toString(c) : "\\u%04X".formatted(c))
        .collect(Collectors.joining());
  }
}
