package org.remora.testing;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** JUnit extension that supplies the {@link Trials} parameter of a {@link TrialTest}. */
final class TrialExtension implements ParameterResolver {
  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Trials.class;
  }

  @Override
  public Trials resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TrialTest test =
        AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), TrialTest.class)
            .orElseThrow(() ->
                new IllegalStateException("a method with a Trials parameter needs @TrialTest"));
    String name =
        context.getRequiredTestClass().getSimpleName()
            + "-"
            + context.getRequiredTestMethod().getName();
    return Trials.configured(test.from(), test.runs(), test.seed(), test.diagrams(), name, name);
  }
}
