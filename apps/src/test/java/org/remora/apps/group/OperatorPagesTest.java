package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.apps.group.Shop.manual;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** The commands of the operator's pages, against the programs of the tutorial. */
@Integration
@Timeout(900)
@Slow
class OperatorPagesTest {
  private static final Pattern PROGRAM =
      Pattern.compile("(?s)```java\n(import [^`]*?public class (Seats|Server|Desk) .*?)```");

  @TempDir private Path directory;

  private Path compileTutorial(boolean needsKey) throws IOException {
    Path classes = Files.createDirectory(directory.resolve("classes"));
    List<String> arguments = new ArrayList<>(List.of("-cp", System.getProperty("java.class.path")));
    Matcher programs = PROGRAM.matcher(Files.readString(Path.of("../docs/TUTORIAL.md")));
    while (programs.find()) {
      Path source = classes.resolve(programs.group(2) + ".java");
      arguments.add(
          Files.writeString(
                  source,
                  programs
                      .group(1)
                      .replace(
                          "client(Seats.SERVICE", "client(Seats.SERVICE" + (needsKey ? ", 1" : "")))
              .toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
    return classes;
  }

  private static String desk(Shop shop, String request) throws IOException {
    String[] arguments = (shop.directory + "/shop/group.yaml " + request).split(" ", -1);
    Process desk = Processes.start(shop.own("Desk", arguments).redirectErrorStream(true));
    return new String(desk.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource({"3, ''", "4, ' --byzantine'"})
  void theyWorkOnBothLogs(int size, String log) throws Exception {
    Path classes = compileTutorial(!log.isEmpty());
    try (Shop shop = new Shop(directory, size, 0, log, classes)) {
      assertThat(desk(shop, "book A1 ann")).contains("booked");
      shop.succeed(manual("lead"));
      assertThat(shop.succeed(manual("status")))
          .contains("\"replica\":2,\"health\":\"UP\",\"leads\":true");
      shop.change(manual("machine replace"));
      shop.change(manual("machine add"));
      shop.change(manual("machine move"));
      shop.succeed(manual("machine remove"));
      assertThat(shop.succeed(manual("machine list"))).hasLineCount(size);
      assertThat(desk(shop, "book A2 bob")).contains("booked");
      shop.succeed(manual("backup"));
      if (log.isEmpty()) {
        shop.cluster.kill(shop.hosts.get(2), shop.hosts.get(3));
        assertThat(shop.succeed(manual("--from-survivor"))).contains("Later entries");
      }
    }
    try (Shop next = new Shop(directory.resolve("next"), size, 0, log, classes)) {
      Files.copy(directory.resolve("monday.backup"), next.directory.resolve("monday.backup"));
      next.succeed(manual("restore"));
      assertThat(desk(next, "plan")).contains("{A1=ann, A2=bob}");
    }
  }
}
