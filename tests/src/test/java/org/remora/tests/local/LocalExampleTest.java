package org.remora.tests.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The manual shows the example exactly as it is compiled here, and its output. */
class LocalExampleTest {
  private static final Path TOP = Path.of("").toAbsolutePath().getParent();
  private static final Path SOURCE =
      TOP.resolve("tests/src/test/java/org/remora/tests/local/LocalExample.java");

  @Test
  void showsTheExampleAsItIsCompiled() throws IOException {
    List<String> lines = Files.readAllLines(SOURCE);
    List<String> example =
        lines
            .subList(lines.indexOf("    // manual: begin") + 1, lines.indexOf("    // manual: end"))
            .stream()
            .map(line -> line.isEmpty() ? line : line.substring(4))
            .toList();

    assertThat(example.stream().filter(line -> !line.isBlank()).count()).isLessThanOrEqualTo(10);
    assertThat(manual()).contains("```java\n" + String.join("\n", example) + "\n```");
  }

  @Test
  void showsTheImportsOfTheExample() throws IOException {
    List<String> imports =
        Files.readAllLines(SOURCE).stream().filter(line -> line.startsWith("import ")).toList();

    assertThat(manual()).contains("```java\n" + String.join("\n", imports) + "\n```");
  }

  @Test
  void showsWhatTheExamplePrints() throws Exception {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      LocalExample.run();
    } finally {
      System.setOut(console);
    }

    String output = printed.toString(StandardCharsets.UTF_8).strip();
    assertThat(output).isIn("decided: red and red", "decided: blue and blue");
    assertThat(manual()).contains("decided: red and red");
  }

  private static String manual() throws IOException {
    return Files.readString(TOP.resolve("docs/ALGORITHMS.md"));
  }
}
