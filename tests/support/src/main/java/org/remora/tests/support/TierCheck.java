package org.remora.tests.support;

import java.util.List;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Fails the run if one of our tests is not in exactly one tier. JUnit finds this class as a service
 * and shows it every test of the module, whichever tier runs.
 */
public final class TierCheck implements PostDiscoveryFilter {
  /** The tags that a test may have together, in alphabetical order. Any may be {@link Slow}. */
  private static final List<String> ALLOWED =
      List.of(
          "[]",
          "[integration]",
          "[integration, nightly]",
          "[search]",
          "[nightly, search]",
          "[exhaustive, search]",
          "[outside]",
          "[nightly, outside]",
          "[outside, soft-roce]",
          "[nightly, outside, soft-roce]");

  /** For the service loader. */
  public TierCheck() {}

  @Override
  public FilterResult apply(TestDescriptor test) {
    String tags =
        test.getTags().stream()
            .map(TestTag::getName)
            .filter(tag -> !tag.startsWith("slow"))
            .sorted()
            .toList()
            .toString();
    String id = test.getUniqueId().toString();
    if (id.contains("org.remora.") && !ALLOWED.contains(tags)) {
      throw new IllegalStateException(
          id + " has the tags " + tags + ", but a test must be in exactly one tier: " + ALLOWED);
    }
    return FilterResult.included("in one tier");
  }
}
