package org.remora.testing;

import java.util.Objects;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.remora.testing.run.Tally;

/**
 * A jqwik hook that shrinks a counterexample further than jqwik can. jqwik shrinks only the
 * generated parameters of a property. When a property that calls {@link Trial#check} has failed,
 * this hook also simplifies the schedule: it keeps only the scheduling choices that the failure
 * needs. It reports the result as the failure. Put the hook on a property or its class:
 * {@code @AddLifecycleHook(MinimalCounterexample.class)}.
 *
 * <p>If the property passes, the hook logs {@linkplain Trial.Seen what its runs saw}. It fails the
 * property if they have tested nothing, as {@link Trials#check} does.
 */
@SuppressWarnings("exports") // users of this class require jqwik
public final class MinimalCounterexample implements AroundPropertyHook {
  /** The runs of the property that this thread is executing; not set outside of one. */
  private static final ThreadLocal<Tally> SEEN = new ThreadLocal<>();

  /** Called by jqwik. */
  public MinimalCounterexample() {}

  /** The tally of this thread's property; one that nobody reads if the hook is missing. */
  static Tally tally() {
    return Objects.requireNonNullElseGet(SEEN.get(), Tally::new);
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    Tally tally = new Tally();
    SEEN.set(tally);
    PropertyExecutionResult result;
    try {
      result = property.execute();
    } finally {
      SEEN.remove();
    }
    if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL && tally.seen().runs() > 0) {
      try {
        tally.report(context.label());
      } catch (AssertionError vacuous) {
        return result.mapToFailed(vacuous);
      }
    }
    Throwable thrown = result.throwable().orElse(null);
    return thrown instanceof CounterexampleError error
        ? result.mapToFailed(new CounterexampleError(error.counterexample().shrunk()))
        : result;
  }
}
