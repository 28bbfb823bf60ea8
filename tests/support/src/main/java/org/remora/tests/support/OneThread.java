package org.remora.tests.support;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Timeout;

/**
 * Runs tests on the thread that constructed their class. By default each method gets its own
 * thread, and a simulated cluster in a field would refuse it. A {@code BeforeEach} or {@code
 * AfterEach} method needs this annotation itself.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SAME_THREAD)
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface OneThread {}
