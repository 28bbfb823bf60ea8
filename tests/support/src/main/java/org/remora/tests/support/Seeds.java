package org.remora.tests.support;

/**
 * The seed from which every random choice of a test follows. It is not the testing kit's {@code
 * remora.seed}, which reduces a trial to one run.
 */
public final class Seeds {
  /** The system property that sets {@link #SEED}. */
  public static final String PROPERTY = "remora.test.seed";

  /**
   * The seed, 1 by default. A test that needs many seeds counts up from it. A value that is no
   * number fails every test that uses it.
   */
  public static final long SEED = Long.parseLong(System.getProperty(PROPERTY, "1"));

  private Seeds() {}

  /**
   * The number of seeds that a search may try, if about one seed in {@code oneIn} is a hit.
   *
   * <p>Almost every change of the code gives the seeds other executions. The search then misses by
   * chance once in 20,000 times, but in a third of the cases if hits have become ten times rarer.
   */
  public static long enoughFor(long oneIn) {
    return 10 * oneIn;
  }
}
