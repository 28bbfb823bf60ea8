package org.remora.topology;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;
import org.remora.topology.search.AdversarySearch;

/**
 * Finds the fewest additional links that let a small graph tolerate one more crash.
 *
 * <p>Call a set of surviving nodes bad if these nodes and their neighbours are not a majority. The
 * crash of all other nodes then stops consensus. New links repair a bad set if they give it enough
 * neighbours for a majority. Let the graph have n nodes and tolerate f crashes. To tolerate f + 1
 * crashes, it must have no bad set of n − f − 1 nodes.
 *
 * <p>The search keeps a list of bad sets of that size. Each round finds the fewest links that
 * repair every listed set. An exact search then looks for another bad set of n − f − 1 nodes in the
 * graph with these links. If it finds such a set, the set is added to the list, and a new round
 * begins.
 *
 * <p>The links of the final round are enough, because the exact search found no further bad set.
 * Fewer links are not enough, because a listed set would stay bad.
 */
final class FewestLinks {
  static final int NODES_MAX = 64;

  private static final int LINKS_MAX = 6;
  private static final int GREEDY_LINKS_MAX = 24;
  private static final int ATTACKS = 6;
  private static final long STEPS_MAX = 4_000_000;

  /** The limit on the subproblems of all exact searches, counted by {@link #PROGRESS}. */
  private static final long VISITS_MAX = 4_000_000;

  private static final long PROGRESS = 100_000;

  /** Survivors and what they reach, as bits. */
  private record Bad(long survivors, long reach) {}

  private record Pair(int a, int b) {}

  private final Plan plan;
  private final Reinforcement.Links links;
  private final int n;
  private final int size;
  private final List<Bad> bad = new ArrayList<>();
  private final List<Pair> chosen = new ArrayList<>();
  private final SeedStream chance = new SeedStream(new Seed("00"), "fewest-links");
  private long steps;
  private long visits;

  private FewestLinks(Plan plan, Reinforcement.Links links) {
    this.plan = plan;
    this.links = links;
    this.n = plan.graph().nodes();
    this.size = n - 1 - plan.tolerance().exact().orElseThrow();
  }

  static @Nullable Reinforcement find(Plan plan, Reinforcement.Links links) {
    FewestLinks search = new FewestLinks(plan, links);
    search.add(plan.assessment().witness());
    return search.run();
  }

  private @Nullable Reinforcement run() {
    int count = 1;
    while (count <= LINKS_MAX && steps < STEPS_MAX) {
      chosen.clear();
      if (!isBroken(count)) {
        count += steps < STEPS_MAX ? 1 : 0;
      } else {
        switch (leavesBad()) {
          case NO -> {
            return result(true);
          }
          case UNKNOWN -> {
            return null;
          }
          case YES -> {}
        }
      }
    }
    return chooseGreedily() ? result(false) : null;
  }

  private @Nullable Reinforcement result(boolean fewest) {
    return links.result(added(), n - size, Certificate.Kind.EXACT, fewest);
  }

  private EdgeList added() {
    EdgeList added = new EdgeList(chosen.size());
    chosen.forEach(pair -> added.add(pair.a(), pair.b()));
    return added;
  }

  /** Whether there is a bad set of the largest size. */
  private enum Answer {
    YES,
    NO,
    UNKNOWN
  }

  /** Whether the graph with the chosen links has a bad set; if so, adds it to the list. */
  private Answer leavesBad() {
    CompactGraph graph = links.with(added());
    boolean found = false;
    for (int i = 0; i < ATTACKS; i++) {
      found |= attack(graph);
    }
    if (found || firstBad() != null) {
      return Answer.YES;
    }
    ExactTolerance.Search rest =
        ExactTolerance.find(graph, size, (visited, below) -> (visits += PROGRESS) < VISITS_MAX);
    if (rest.witness() != null) {
      add(rest.witness());
      return Answer.YES;
    }
    return rest.finished() ? Answer.NO : Answer.UNKNOWN;
  }

  /** Looks for another bad set by annealing; exact search would find it, too, but later. */
  private boolean attack(CompactGraph graph) {
    Witness found = AdversarySearch.search(graph.adjacency(), 400L * n, chance);
    return found.size() >= size && add(found);
  }

  private boolean add(Witness witness) {
    long survivors = 0;
    long reach = 0;
    for (int v : witness.survivors()) {
      survivors |= 1L << v;
    }
    boolean[] covered = plan.graph().adjacency().closedNeighbourhood(witness.survivors());
    for (int v = 0; v < n; v++) {
      reach |= covered[v] ? 1L << v : 0;
    }
    Bad found = new Bad(survivors, reach);
    return !bad.contains(found) && bad.add(found);
  }

  private long reach(Bad set) {
    long reach = set.reach();
    for (Pair pair : chosen) {
      reach |= (set.survivors() >>> pair.a() & 1) << pair.b();
      reach |= (set.survivors() >>> pair.b() & 1) << pair.a();
    }
    return reach;
  }

  /** The first set that the chosen links leave bad. As a hard one, it moves forward. */
  private @Nullable Bad firstBad() {
    for (int i = 0; i < bad.size(); i++) {
      Bad set = bad.get(i);
      steps++;
      if (Long.bitCount(reach(set)) <= n / 2) {
        bad.set(i, bad.get(i / 2));
        bad.set(i / 2, set);
        return set;
      }
    }
    return null;
  }

  /** The links that let a bad set reach one node more, those of nodes with few links first. */
  private List<Pair> cures(Bad set) {
    long reach = reach(set);
    List<Pair> cures = new ArrayList<>();
    for (int a = 0; a < n; a++) {
      for (int b = 0; b < n && (set.survivors() >>> a & 1) == 1; b++) {
        if ((reach >>> b & 1) == 0 && links.allows(a, b)) {
          cures.add(new Pair(a, b));
        }
      }
    }
    CompactGraph graph = plan.graph();
    cures.sort(Comparator.comparingInt(pair -> graph.degree(pair.a()) + graph.degree(pair.b())));
    return cures;
  }

  /** Whether {@code count} more links can leave none of the known sets bad; if so, chooses them. */
  private boolean isBroken(int count) {
    Bad set = firstBad();
    if (set == null) {
      return true;
    }
    if (count == 0 || steps > STEPS_MAX) {
      return false;
    }
    for (Pair cure : cures(set)) {
      chosen.add(cure);
      if (isBroken(count - 1)) {
        return true;
      }
      chosen.remove(chosen.size() - 1);
    }
    return false;
  }

  /** Adds one by one the link that cures most known sets, then drops unneeded links. */
  private boolean chooseGreedily() {
    chosen.clear();
    Answer answer = leavesBad();
    while (answer == Answer.YES) {
      Pair best = null;
      int most = 0;
      for (Pair cure : cures(Objects.requireNonNull(firstBad()))) {
        int cured = 0;
        for (Bad other : bad) {
          long reach = reach(other);
          cured += Long.bitCount(reach) <= n / 2 && widens(other, reach, cure) ? 1 : 0;
        }
        if (cured > most) {
          most = cured;
          best = cure;
        }
      }
      if (best == null || chosen.size() == GREEDY_LINKS_MAX) {
        return false;
      }
      chosen.add(best);
      answer = leavesBad();
    }
    for (int i = chosen.size() - 1; i >= 0 && answer == Answer.NO; i--) {
      Pair dropped = chosen.remove(i);
      if (leavesBad() != Answer.NO) {
        chosen.add(i, dropped);
      }
    }
    return answer == Answer.NO;
  }

  private static boolean widens(Bad set, long reach, Pair pair) {
    return ((set.survivors() >>> pair.a() & 1) == 1 && (reach >>> pair.b() & 1) == 0)
        || ((set.survivors() >>> pair.b() & 1) == 1 && (reach >>> pair.a() & 1) == 0);
  }
}
