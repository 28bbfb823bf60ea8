package org.remora.tests;

import com.sun.source.tree.AnnotationTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Generates docs/CHECKED.md from the sources of the tests, without running them. The page thus has
 * exactly the numbers that the tests assert.
 *
 * <p>A test with a {@code @CsvSource} becomes a table, whose columns are its parameters. Any other
 * test becomes a row: its Javadoc, the mutation that it names, and the number that its last
 * statement passes to a helper method as the last argument.
 */
final class CheckedPage {
  static final String PAGE = "docs/CHECKED.md";
  static final String COMMAND = "java tests/src/test/java/org/remora/tests/CheckedPage.java";

  private static final List<String> TIERS =
      List.of("Integration", "Search", "Outside", "Nightly", "Exhaustive");
  private static final Pattern MUTATION = Pattern.compile("Mutation\\.([A-Z_0-9]+)");
  private static final Pattern NUMBER = Pattern.compile("(?s)(?!assert)\\w+\\(.*, (\\d+)L?\\);");
  private static final Pattern ENTRY = Pattern.compile("entry\\(\"(\\w+) (\\w+)\", (\\d+)\\)");

  private final Path top;
  private final StringBuilder page = new StringBuilder();

  private CheckedPage(Path top) {
    this.top = top;
  }

  /** Writes the page. Run it in the top folder of the repository. */
  public static void main(String[] args) throws IOException {
    Files.writeString(Path.of(PAGE), of(Path.of("")));
  }

  /** The text of the page, for the repository in the folder {@code top}. */
  static String of(Path top) throws IOException {
    return new CheckedPage(top).text();
  }

  private String text() throws IOException {
    paragraph("# Explored worlds and broken rules");
    paragraph("Generated from the tests by `" + COMMAND + "`. Do not edit.");
    paragraph(
        """
        [VERIFICATION.md](VERIFICATION.md) explains the methods, the worlds and their limits. A world of 2x3 has 2
        processes and 3 memories. The [tier](../CONTRIBUTING.md#tests) says which command runs a test.\
        """);
    paragraph("## Every execution of small worlds");
    String explore = "tests/src/test/java/org/remora/tests/explore/";
    section("Paxos", explore + "CrashExplorationTest", "states above");
    section("Hybrid Ben-Or", explore + "HybridExplorationTest", "states above");
    section(
        "Hybrid Ben-Or with a restart", explore + "HybridRestartExplorationTest", "states above");
    section("Byzantine worlds", explore + "ByzantineExplorationTest", "states above");
    section("The log", explore + "LogExplorationTest", "states above");
    section(
        "The log with one more fault, from prefixes",
        explore + "LogFaultExplorationTest",
        "states above");
    section(
        "The model of the Byzantine log",
        "checking/src/test/java/org/remora/byzantine/log/SmallWorldTest",
        "states above");
    paragraph("## Excused runs");
    paragraph("The random runs of the Byzantine log excuse none: each must be safe and finish.");
    section("The crash log", "checking/src/test/java/org/remora/checking/ExcusesTest", "runs");
    paragraph("## Seeds that find a broken rule");
    paragraph(
        "The rates are rough. A test fails if ten times so many seeds, counted from 1, find nothing.");
    String tests = "tests/src/test/java/org/remora/tests/";
    section("Paxos", tests + "crash/MutationTest", "one in");
    section("Hybrid Ben-Or", tests + "crash/HybridBenOrRandomTest", "one in");
    section(
        "Byzantine algorithms",
        "apps/src/test/java/org/remora/apps/agreement/ByzantineMutationTest",
        "one in");
    section("A scripted Byzantine leader", tests + "byzantine/MutationTest", "one in");
    section("The log", "checking/src/test/java/org/remora/checking/LogMutationTest", "one in");
    paragraph("## Scenarios that find a broken rule");
    section(
        "An orderer's blocks",
        "services/ordering/src/test/java/org/remora/ordering/ledger/LedgerMutationTest",
        "one in");
    return page.toString().stripTrailing() + "\n";
  }

  /** Adds the tests of one class; {@code column} says what the numbers in its plain tests count. */
  private void section(String title, String source, String column) throws IOException {
    String name = Path.of(source).getFileName().toString();
    paragraph("### " + title);
    paragraph("[" + name + "](../" + source + ".java)");
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files =
        compiler.getStandardFileManager(null, Locale.ROOT, StandardCharsets.UTF_8)) {
      var file = files.getJavaFileObjects(top.resolve(source + ".java"));
      JavacTask task = (JavacTask) compiler.getTask(null, files, null, null, null, file);
      CompilationUnitTree unit = task.parse().iterator().next();
      Trees trees = Trees.instance(task);
      ClassTree type = (ClassTree) unit.getTypeDecls().get(0);
      List<List<String>> plain = new ArrayList<>();
      for (Tree member : type.getMembers()) {
        if (member instanceof MethodTree test) {
          String javadoc = trees.getDocComment(trees.getPath(unit, test));
          String about = about(test, Objects.requireNonNullElse(javadoc, ""));
          String tier = tier(type, test);
          if (!annotations(test, "ParameterizedTest").isEmpty()) {
            paragraph(about + " Tier: " + tier + ".");
            cases(type, test);
          } else if (!annotations(test, "Test").isEmpty()) {
            var statements = test.getBody().getStatements();
            var number = NUMBER.matcher(statements.get(statements.size() - 1).toString());
            var mutation = MUTATION.matcher(test.getBody().toString());
            plain.add(
                List.of(
                    about,
                    mutation.find() ? mutation.group(1) : "",
                    number.matches() ? number.group(1) : "",
                    tier));
          }
        }
      }
      if (!plain.isEmpty()) {
        table(List.of("single tests", "mutation", column, "tier"), plain);
      }
    }
  }

  /** Adds the table of a parameterized test. A method source stands for the class's map entries. */
  private void cases(ClassTree type, MethodTree test) {
    if (!annotations(test, "MethodSource").isEmpty()) {
      table(
          List.of("algorithm", "mutation", "one in"),
          ENTRY
              .matcher(type.toString())
              .results()
              .map(entry -> List.of(entry.group(1), entry.group(2), entry.group(3)))
              .toList());
    } else {
      table(
          test.getParameters().stream().map(parameter -> words(parameter.getName())).toList(),
          Stream.of("CsvSource", "EnumSource")
              .flatMap(source -> annotations(test, source).stream())
              .flatMap(source -> strings(source).stream())
              .map(row -> List.of(row.split(", ", -1)))
              .toList());
    }
  }

  /** The first paragraph of the Javadoc, or else the name of the test as a sentence. */
  private static String about(MethodTree test, String javadoc) {
    if (javadoc.isEmpty()) {
      String name = words(test.getName());
      return name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1) + ".";
    }
    return javadoc
        .split("\n\\s*\n", -1)[0]
        .strip()
        .replaceAll("\\s+", " ")
        .replaceAll("\\{@(?:code|link) #?([^}]*)}", "`$1`");
  }

  private static String words(CharSequence name) {
    return name.toString().replaceAll("([A-Z]|\\d+)", " $1").toLowerCase(Locale.ROOT);
  }

  private static String tier(ClassTree type, MethodTree test) {
    String tier =
        Stream.of(type.getModifiers(), test.getModifiers())
            .flatMap(modifiers -> modifiers.getAnnotations().stream())
            .map(annotation -> annotation.getAnnotationType().toString())
            .filter(TIERS::contains)
            .collect(Collectors.joining(", "));
    return tier.isEmpty() ? "default" : tier.toLowerCase(Locale.ROOT);
  }

  private static List<? extends AnnotationTree> annotations(MethodTree test, String name) {
    return test.getModifiers().getAnnotations().stream()
        .filter(annotation -> annotation.getAnnotationType().toString().equals(name))
        .toList();
  }

  /** The string literals in a tree. The parser has joined those that are concatenated. */
  private static List<String> strings(Tree tree) {
    List<String> strings = new ArrayList<>();
    new TreeScanner<Boolean, List<String>>() {
      @Override
      public Boolean visitLiteral(LiteralTree literal, List<String> found) {
        return literal.getValue() instanceof String text && found.add(text);
      }
    }.scan(tree, strings);
    return strings;
  }

  private void table(List<String> columns, List<List<String>> rows) {
    page.append("| ").append(String.join(" | ", columns)).append(" |\n");
    page.append("|---".repeat(columns.size())).append("|\n");
    for (List<String> row : rows) {
      page.append(
          row.stream().map(CheckedPage::cell).collect(Collectors.joining(" | ", "| ", " |\n")));
    }
    page.append('\n');
  }

  private static String cell(String text) {
    if (text.matches("p\\d .*")) {
      return "a prefix";
    }
    return text.matches("\\d+") ? String.format(Locale.ROOT, "%,d", Long.parseLong(text)) : text;
  }

  private void paragraph(String text) {
    page.append(text.replaceAll("(?=.{121})(.{1,120}) ", "$1\n")).append("\n\n");
  }
}
