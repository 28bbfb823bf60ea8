package org.remora.testing;

import java.util.Objects;
import java.util.function.Consumer;

/**
 * The program of a Byzantine process. It may attempt any memory operation and send any message. The
 * class {@link Behaviours} provides a dozen ready-made attacks that apply to any algorithm. An
 * attack on a particular algorithm is written like the algorithm itself, using the memories and
 * message links of the process that {@link Assault#process} returns.
 *
 * <p>A Byzantine process that throws counts as crashed. All random choices must come from the
 * process's random source (its coin), so that a run can be reproduced from its {@link Plan}.
 */
public interface Behaviour {
  /** The name in the text of a plan: lower-case letters, digits and dashes. */
  String name();

  /** Starts the behaviour; called on the process's event loop when the world starts. */
  void start(Assault assault);

  /**
   * A custom behaviour.
   *
   * @throws IllegalArgumentException if the name contains other characters than {@link #name}
   *     allows
   */
  static Behaviour of(String name, Consumer<Assault> start) {
    return new Named(name, start);
  }

  /**
   * A behaviour with a given name and action.
   *
   * @param name the name
   * @param action what it does
   */
  record Named(String name, Consumer<Assault> action) implements Behaviour {
    /** Checks the name. */
    public Named {
      Objects.requireNonNull(action);
      if (!name.matches("[a-z0-9]+(-[a-z0-9]+)*")) {
        throw new IllegalArgumentException(
            "the name of a behaviour must consist of lower-case letters, digits and dashes, not \""
                + name
                + '"');
      }
    }

    @Override
    public void start(Assault assault) {
      action.accept(assault);
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
