package org.remora.checking;

import java.util.ArrayList;
import java.util.List;

/**
 * A measured result, and the command that reproduces it. Such results back the comparison of
 * algorithms that {@code remora table} prints.
 *
 * @param shows a readable description of the result
 * @param command the arguments of the reproducing command
 * @param holds whether the reproducing command finds no violation of safety or liveness
 */
public record Evidence(String shows, List<String> command, boolean holds) {
  /** The end of a description if some runs end without a decision. */
  static final String ABORTS = "and in each of the other runs a process gave up without a decision";

  /** Copies the collections. */
  public Evidence {
    command = List.copyOf(command);
  }

  /** Whether a process aborted without a decision in some of the runs. */
  public boolean hasAborts() {
    return shows.endsWith(ABORTS);
  }

  /** Splits a line at its spaces, and appends more words. */
  public static List<String> words(String line, Object... more) {
    List<String> words = new ArrayList<>(List.of(line.split(" ", -1)));
    for (Object word : more) {
      words.add(word.toString());
    }
    return words;
  }
}
