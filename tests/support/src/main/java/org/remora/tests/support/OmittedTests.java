package org.remora.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Omits the tests in the file that {@code -Dremora.omitted} names. A line is the full name of a
 * class, or {@code CLASS#METHOD}; other lines omit nothing. JUnit finds this class as a service,
 * both under Maven and in the Soft-RoCE machine.
 */
public final class OmittedTests implements PostDiscoveryFilter {
  private static final String FILE = System.getProperty("remora.omitted", "");

  private final Set<String> names;

  /** For the service loader. */
  public OmittedTests() throws IOException {
    this(FILE.isEmpty() ? List.of() : Files.readAllLines(Path.of(FILE)));
  }

  OmittedTests(List<String> lines) {
    names = Set.copyOf(lines);
  }

  @Override
  public FilterResult apply(TestDescriptor test) {
    return FilterResult.includedIf(!isListed(test, ""));
  }

  /**
   * Whether a test or a class around it is listed. The class comes from the parents, because the
   * source of an inherited method can name the superclass.
   */
  private boolean isListed(TestDescriptor test, String suffix) {
    TestSource source = test.getSource().orElse(null);
    if (source instanceof ClassSource type
        && (names.contains(type.getClassName()) || names.contains(type.getClassName() + suffix))) {
      return true;
    }
    String next = source instanceof MethodSource method ? "#" + method.getMethodName() : suffix;
    return test.getParent().filter(parent -> isListed(parent, next)).isPresent();
  }
}
