package org.remora.testing;

import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.testing.run.Tally;
import org.remora.testing.search.Coverage;
import org.remora.testing.search.Search;

/** The runs of the jqwik property that a thread is executing. It loads no class of jqwik. */
final class PropertyRuns {
  private static final ThreadLocal<PropertyRuns> CURRENT = new ThreadLocal<>();

  final Tally tally = new Tally();

  /** The last plan of {@link Plans#in} that no try has got yet, and its worlds. */
  private @Nullable Plan generated;

  private @Nullable Plan tried;
  private @Nullable Worlds worlds;

  /** Whether a try got another plan, or a plan was left out. The search must then make up none. */
  private boolean isRestricted;

  private @Nullable Plan searched;
  private @Nullable Coverage coverage;

  /** Those of this thread; without the hook, new ones that nobody reads. */
  static PropertyRuns current() {
    return Objects.requireNonNullElseGet(CURRENT.get(), PropertyRuns::new);
  }

  <T> T during(Supplier<T> property) {
    CURRENT.set(this);
    try {
      return property.get();
    } finally {
      CURRENT.remove();
    }
  }

  Plan generated(Worlds from, Plan plan) {
    // jqwik computes a value several times, also after its try.
    if (!plan.equals(tried)) {
      // Before the first try it may skip values, on its way to an earlier failure.
      isRestricted |= tried != null && generated != null && !generated.equals(plan);
      generated = plan;
    }
    worlds = from;
    return plan;
  }

  /** Notes the parameters of a try. Returns the place of its generated plan; −1 for none. */
  int tries(List<Object> parameters) {
    tried = generated == null ? tried : generated;
    generated = null;
    int place = tried == null ? -1 : parameters.indexOf(tried);
    isRestricted |= place < 0;
    return place;
  }

  /** Gives the property the plans of a search, until it returns false. */
  void search(Trials trials, String name, Predicate<Plan> property) {
    Worlds known = worlds;
    if (known == null || known.colluders().isEmpty()) {
      return;
    }
    if (isRestricted) {
      System.getLogger(Trial.class.getName())
          .log(
              System.Logger.Level.WARNING,
              name
                  + ": no search, because its plans are filtered or changed. Take them straight from Plans.in, and use Assume.that");
      return;
    }
    Search search = known.search(trials.from, known::drawAttack);
    boolean holds = true;
    for (long i = 0; i < trials.runs && holds; i++) {
      Plan plan = search.next();
      Coverage features = new Coverage(plan);
      searched = plan;
      coverage = features;
      holds = property.test(plan);
      search.learn(plan, features);
    }
  }

  /** The listener for the first run of the search's present plan; otherwise null. */
  @Nullable Coverage takeCoverage(Plan plan) {
    if (!plan.equals(searched)) {
      return null;
    }
    searched = null;
    return coverage;
  }
}
