package org.remora.testing;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * A jqwik hook that shrinks a counterexample further than jqwik can. jqwik shrinks only the
 * generated parameters of a property. When a property that calls {@link Trial#check} has failed,
 * this hook also simplifies the schedule: it keeps only the scheduling choices that the failure
 * needs. It reports the result as the failure. Put the hook on a property or its class:
 * {@code @AddLifecycleHook(MinimalCounterexample.class)}.
 */
@SuppressWarnings("exports") // users of this class require jqwik
public final class MinimalCounterexample implements AroundPropertyHook {
  /** Called by jqwik. */
  public MinimalCounterexample() {}

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    PropertyExecutionResult result = property.execute();
    Throwable thrown = result.throwable().orElse(null);
    return thrown instanceof CounterexampleError error
        ? result.mapToFailed(new CounterexampleError(error.counterexample().shrunk()))
        : result;
  }
}
