package org.remora.apps;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Integration;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

class HelpTest {
  /** A line of the list of commands; what continues it is indented further. */
  private static final Pattern COMMAND = Pattern.compile("(?m)^  ([a-z]+)  +[A-Z]");

  @Test
  void everyCommandExplainsItself() {
    List<String> seen = new ArrayList<>();
    look("", seen);
    assertThat(seen).contains("agree ", "plan verify ", "client put ").hasSizeGreaterThan(20);
  }

  @Integration
  @Test
  void everyCommandShowsAnExampleOfItselfThatParses() {
    parseExamples(Main.parser());
  }

  private static void parseExamples(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    UsageMessageSpec usage = spec.usageMessage();
    List<String> lines = List.of(spec.parent() == null ? usage.header() : usage.footer());
    String help = command.getUsageMessage();
    List<String> chosen = new ArrayList<>();
    for (String line : String.join("\n", lines).replaceAll("\\\\\n", " ").split("\n", -1)) {
      if (line.matches(" +remora .*")) {
        assertThat(help)
            .as("a wrapped line cannot be pasted")
            .contains(line.split("(?<=\\S)  ", -1)[0]);
        String[] words = line.strip().substring("remora ".length()).split(" +", -1);
        Main.parser(words)
            .parseArgs(words)
            .asCommandLineList()
            .forEach(each -> chosen.add(each.getCommandSpec().qualifiedName()));
      }
    }
    assertThat(chosen).as("the commands in the examples").contains(spec.qualifiedName());
    command.getSubcommands().values().forEach(HelpTest::parseExamples);
  }

  private static void look(String command, List<String> seen) {
    Ran help = Ran.remora(command + "--help");
    assertThat(help.code()).as(command + help.err()).isZero();
    assertThat(help.out())
        .as(command)
        .startsWith(command.isEmpty() ? "First steps" : "Usage: remora " + command);
    if (help.out().contains("--version")) {
      assertThat(Ran.remora(command + "--version").out()).as(command).startsWith("remora ");
    }
    seen.add(command);
    int list = help.out().indexOf("Commands:\n");
    if (list >= 0) {
      COMMAND
          .matcher(help.out().substring(list))
          .results()
          .forEach(sub -> look(command + sub.group(1) + " ", seen));
    }
  }
}
