package org.remora.testing.corpus;

import java.util.EnumSet;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;
import org.remora.testing.Trial;

/** A bug with the trial of the protocol that has it, and the same trial without the bug. */
record PlantedBug(String name, Trial planted, Trial twin) {
  /** One bug for each constant of an enum except {@code none}, which gives the twin. */
  static <F extends Enum<F>> Stream<PlantedBug> allOf(F none, Function<F, Trial> trial) {
    return EnumSet.complementOf(EnumSet.of(none)).stream()
        .map(flaw -> new PlantedBug(nameOf(flaw), trial.apply(flaw), trial.apply(none)));
  }

  private static String nameOf(Enum<?> flaw) {
    return flaw.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  @Override
  public String toString() {
    return name;
  }
}
