package org.remora.testing.liar;

import java.util.List;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Names;
import org.remora.testing.Assault;
import org.remora.testing.Behaviour;

/**
 * A behaviour whose processes form one {@link Coalition}.
 *
 * @param trick what the liar does besides running a copy of the algorithm for each side
 */
public record Colluder(Trick trick) implements Behaviour {
  /** The kinds of colluding liars. The constants of the same names in Behaviours describe them. */
  public enum Trick {
    /** Nothing more. */
    TWINS,
    /** Repeats and passes on. */
    REPEATS,
    /** Plays other processes. */
    IMPOSTOR,
    /** Changes one small thing. */
    TWEAKS,
    /** Edits structure and permissions. */
    EDITS,
    /** Never stops. */
    ENDLESS,
    /** Holds back, reorders and moves. */
    REORDERS;

    boolean edits() {
      return this == EDITS || this == ENDLESS;
    }
  }

  @Override
  public String name() {
    // With a prefix, because tests may have behaviours of their own named "twins".
    return "colluding-" + Names.of(trick);
  }

  /**
   * Starts the liar by itself, as when a user's behaviour calls it. It then sees no splits, plays
   * no other process and edits nothing: that needs the plan and a second program.
   */
  @Override
  public void start(Assault assault) {
    ProcessContext process = assault.process();
    new Coalition(
            Network.halves(process.processes(), ProcessSet.of(process.self())),
            assault.program(),
            List.of(),
            null)
        .join(assault, trick == Trick.IMPOSTOR ? Trick.TWINS : trick);
  }

  @Override
  public String toString() {
    return name();
  }
}
