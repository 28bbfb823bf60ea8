package org.remora.tests.support;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a part of the tries of each jqwik property in this class. The default tier has such a
 * sample, and a {@link Search} class with the same superclass has all tries.
 */
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface Sample {
  /** The divisor of the tries. */
  int oneIn() default 10;
}
