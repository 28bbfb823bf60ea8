package org.remora.tests.support;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Gives every jqwik property a seed that follows from {@link Seeds#SEED}, and applies {@link
 * Sample}. jqwik finds this class as a service.
 */
public final class SeededProperties implements AroundPropertyHook {
  /** The number of tries of a property that names none. */
  private static final int DEFAULT_TRIES = 1_000;

  /** For the service loader. */
  public SeededProperties() {}

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) throws Throwable {
    PropertyAttributes attributes = context.attributes();
    if (attributes.seed().isEmpty()) {
      // With the name, two properties of the same parameters get different values.
      long seed = Seeds.SEED + context.targetMethod().getName().hashCode();
      attributes.setSeed(Long.toString(seed));
    }
    Sample sample = context.containerClass().getAnnotation(Sample.class);
    if (sample != null) {
      attributes.setTries(Math.max(1, attributes.tries().orElse(DEFAULT_TRIES) / sample.oneIn()));
    }
    return property.execute();
  }
}
