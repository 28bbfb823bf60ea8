package org.remora.crash;

import java.util.Arrays;
import org.remora.memory.ProcessSet;

/**
 * The graph that says which processes share memory. For each process p it lists N[p], which is p
 * and its neighbours. Memory q belongs to process q, and the processes in N[q] may access it.
 */
public final class Neighbourhoods {
  /** N[p] at p − 1, in increasing order. */
  private final int[][] closed;

  private Neighbourhoods(int[][] closed) {
    this.closed = closed;
  }

  /**
   * The graph in which processes 1, 2, … have the given neighbours.
   *
   * @throws IllegalArgumentException if there is no process, if a neighbour is not a process, is
   *     the process itself or is named twice, or if only one of two processes names the other
   */
  public static Neighbourhoods of(int[]... neighbours) {
    int processes = neighbours.length;
    if (processes == 0) {
      throw new IllegalArgumentException("a graph needs at least one process");
    }
    int[][] closed = new int[processes][];
    for (int p = 1; p <= processes; p++) {
      int[] sorted = Arrays.copyOf(neighbours[p - 1], neighbours[p - 1].length + 1);
      sorted[sorted.length - 1] = p;
      Arrays.sort(sorted);
      for (int i = 0; i < sorted.length; i++) {
        if (sorted[i] < 1 || sorted[i] > processes) {
          throw new IllegalArgumentException(
              "process %s of %s lists a neighbour that does not exist: %s"
                  .formatted(p, processes, sorted[i]));
        } else if (i > 0 && sorted[i] == sorted[i - 1]) {
          throw new IllegalArgumentException(
              "process "
                  + p
                  + " lists itself as a neighbour, or lists a neighbour twice: "
                  + sorted[i]);
        }
      }
      closed[p - 1] = sorted;
    }
    Neighbourhoods graph = new Neighbourhoods(closed);
    for (int p = 1; p <= processes; p++) {
      for (int q : closed[p - 1]) {
        if (graph.memberOf(q, p) < 0) {
          throw new IllegalArgumentException(
              "process " + p + " has a neighbour " + q + ", which does not list " + p);
        }
      }
    }
    return graph;
  }

  /** The complete graph: all processes are neighbours of each other. */
  public static Neighbourhoods complete(int processes) {
    int[] all = new int[processes];
    Arrays.setAll(all, i -> i + 1);
    int[][] closed = new int[processes][];
    Arrays.fill(closed, all);
    return new Neighbourhoods(closed);
  }

  /** The number of processes, and of memories. */
  public int processes() {
    return closed.length;
  }

  /** The size of N[process]: how many processes vote on behalf of process {@code process}. */
  public int size(int process) {
    return closed[process - 1].length;
  }

  /** The {@code index}-th member of N[process], from 0, in increasing order. */
  public int member(int process, int index) {
    return closed[process - 1][index];
  }

  /** The index of {@code member} in N[process], from 0; negative if it is not in it. */
  int memberOf(int process, int member) {
    return Arrays.binarySearch(closed[process - 1], member);
  }

  /**
   * The size of N[S] for the given processes S: on behalf of how many processes they vote while all
   * memories live. They can decide if it is more than half of all.
   */
  public int spokenFor(ProcessSet speakers) {
    return spokenFor(speakers, ProcessSet.none());
  }

  /**
   * On behalf of how many processes the given ones vote if some memories are lost: the size of N[S]
   * without the owners of these memories. They can decide if it is more than half of all.
   */
  public int spokenFor(ProcessSet speakers, ProcessSet lostMemories) {
    return (int)
        speakers.stream()
            .flatMap(p -> Arrays.stream(closed[p - 1]))
            .distinct()
            .filter(q -> !lostMemories.contains(q))
            .count();
  }

  /** N[process] as a set: the process and its neighbours. */
  public ProcessSet set(int process) {
    return ProcessSet.of(closed[process - 1]);
  }
}
