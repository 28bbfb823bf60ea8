package org.remora.apps.qualify;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.remora.tests.MemoryConformance;
import org.remora.tests.ProcessConformance;
import org.remora.tests.RunningTestMachine;
import org.remora.tests.TestMachine;
import org.remora.verbs.VerbsMachine;

/** Runs the conformance suites through one card, without a test engine. */
final class Suites {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private Suites() {}

  /**
   * Returns the number of tests.
   *
   * @throws IOException at the first failure: on a broken card each test would wait for minutes
   */
  static int run(InetAddress card, int rounds)
      throws IOException, IllegalAccessException, InterruptedException {
    Object memorySuite =
        new MemoryConformance() {
          @Override
          protected TestMachine machine(int processes, int memories, long seed) {
            return over(card, processes, memories);
          }

          @Override
          protected int rounds() {
            return rounds;
          }
        };
    Object processSuite =
        new ProcessConformance() {
          @Override
          protected TestMachine machine(int processes, int memories, long seed) {
            return over(card, processes, memories);
          }
        };
    return runTests(memorySuite) + runTests(processSuite);
  }

  private static int runTests(Object suite)
      throws IOException, IllegalAccessException, InterruptedException {
    List<Method> tests =
        Stream.of(suite.getClass().getMethods())
            .filter(method -> method.isAnnotationPresent(Test.class))
            .sorted(Comparator.comparing(Method::getName))
            .toList();
    for (Method test : tests) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      try {
        test.invoke(suite);
      } catch (InvocationTargetException e) {
        throw new IOException(test.getName() + ": " + e.getCause(), e);
      }
    }
    return tests.size();
  }

  private static TestMachine over(InetAddress card, int processes, int memories) {
    try {
      return new RunningTestMachine(
          VerbsMachine.of(processes, memories, card).build(), false, PAUSE_NANOS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
