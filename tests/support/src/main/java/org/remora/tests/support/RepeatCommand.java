package org.remora.tests.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints, for each failed test, the command that runs it alone with the same seed and sizes. JUnit
 * finds this class as a service.
 */
public final class RepeatCommand implements TestExecutionListener {
  /** Not {@code System.err}, which Surefire sends to the report of the test. */
  private static final PrintStream CONSOLE =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);

  /** The outermost run. A run inside a test has failures on purpose, so it is not reported. */
  private static final AtomicReference<@Nullable TestPlan> OUTERMOST = new AtomicReference<>();

  private final Set<String> printed = new HashSet<>();
  private @Nullable TestPlan reported;

  /** For the service loader. */
  public RepeatCommand() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    reported = OUTERMOST.compareAndSet(null, plan) ? plan : null;
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    OUTERMOST.compareAndSet(plan, null);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (reported == null || result.getStatus() != TestExecutionResult.Status.FAILED) {
      return;
    }
    boolean softRoce = test.getTags().contains(TestTag.create("soft-roce"));
    test.getSource()
        .flatMap(source -> command(source, softRoce, System.getProperties()))
        .filter(printed::add)
        .ifPresent(command -> CONSOLE.println("A test failed. To repeat it alone:\n  " + command));
  }

  /** Returns nothing where neither Maven nor {@code tests/soft-roce/run} started the test. */
  static Optional<String> command(TestSource source, boolean softRoce, Properties properties) {
    String type;
    String method = "";
    if (source instanceof MethodSource inMethod) {
      type = inMethod.getClassName();
      method = "#" + inMethod.getMethodName();
    } else if (source instanceof ClassSource inClass) {
      type = inClass.getClassName();
    } else {
      return Optional.empty();
    }
    String options = options(properties);
    if (softRoce) {
      return Optional.of("tests/soft-roce/run --java '%s' '%s%s'".formatted(options, type, method));
    }
    String root = properties.getProperty("build.root");
    if (root == null) {
      return Optional.empty();
    }
    Path module = Path.of(root).relativize(Path.of(properties.getProperty("basedir", root)));
    String profile = properties.getProperty("build.profile", "");
    String java = properties.getProperty("jvm", "");
    return Optional.of(
        "./mvnw -q verify -pl %s -am%s%s -Dtest='%s%s' %s"
            .formatted(
                module,
                profile.isEmpty() ? "" : " -P" + profile,
                java.isEmpty() ? "" : " -Djvm='" + java + "'",
                type,
                method,
                options));
  }

  /**
   * The properties of the tests, the seed always among them, but not those that the profile sets.
   */
  private static String options(Properties properties) {
    Set<String> names = new HashSet<>(properties.stringPropertyNames());
    names.add(Seeds.PROPERTY);
    List<String> ofProfile = List.of(properties.getProperty("build.sizes", "").split(" ", -1));
    return names.stream()
        .filter(name -> name.matches("remora\\.(test|campaign|soft-roce)\\..*"))
        .sorted()
        .map(name -> "-D" + name + "=" + properties.getProperty(name, Long.toString(Seeds.SEED)))
        .filter(option -> !ofProfile.contains(option))
        .collect(joining(" "));
  }
}
