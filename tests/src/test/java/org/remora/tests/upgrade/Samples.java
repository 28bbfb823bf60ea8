package org.remora.tests.upgrade;

/** Versions of a few types, for the tests of the API check. The check sees only public types. */
public final class Samples {
  private Samples() {}

  /** The recorded version. */
  public interface Before {
    long LIMIT = 1;
    int REMOVED = 0;

    int number();

    default void moved(java.util.Date date) {}

    default void many(int... numbers) {}

    default <T extends Number> void bounded(T number) {}
  }

  /** Inherits the members, and adds defaults. */
  public interface Compatible extends Before, Added {
    @Override
    default int number() {
      return 1;
    }

    @Override
    default void inherited() {}

    default void more() {}
  }

  /** A new supertype. */
  public interface Added {
    void inherited();
  }

  /** Changes every member of {@link Before}. */
  public interface Broken extends Added {
    long LIMIT = 2;

    long number();

    void more();

    default void moved(java.sql.Date date) {}

    default void many(int[] numbers) {}

    default <T extends CharSequence> void bounded(T number) {}
  }

  /** The recorded version. */
  public static class Open {
    public int field;

    public void called() {}

    public void overridden() {}
  }

  /** Has the members of {@link Open}, each with a restriction. */
  public abstract static class Restricted {
    public final int field = Integer.parseInt("0");

    protected void called() {}

    public final void overridden() {}
  }

  /** The recorded version. */
  public @interface Marker {
    int first() default 1;
  }

  /** Adds an optional element. */
  public @interface MarkerWithDefault {
    int first() default 1;

    int second() default 2;
  }

  /** Requires both elements. */
  public @interface MarkerWithoutDefault {
    int first();

    int second();
  }
}
