package org.remora.crash.internal;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records whether a process may vote in a consensus instance. The process must not vote if it
 * already voted in that instance before a restart ({@link Rule#mayVote}). If the backend cannot
 * tell whether the process has restarted, the algorithm searches the memories, or asks the other
 * processes, for signs that this process took part before. The process delays its votes until that
 * search ends, and votes only if no such sign was found.
 */
public final class RightToVote {
  /** Operators may filter by this name, so it does not follow the package. */
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.crash.RightToVote");

  private final int process;
  private final int instance;
  private final Rule rule;
  private final List<Runnable> waiting = new ArrayList<>();
  private EarlierRuns earlier;

  /** The safety rule that both {@code PaxosRules} and {@code HybridRules} have. */
  public interface Rule {
    /** Whether a process may vote, given what is known about its earlier runs. */
    boolean mayVote(EarlierRuns earlier);
  }

  /** Begins with what the backend knows about earlier runs of the process. */
  public RightToVote(ProcessContext process, int instance, Rule rule) {
    this.process = process.self();
    this.instance = instance;
    this.rule = rule;
    earlier = process.earlierRuns();
    warnIfLost();
  }

  /** Without this warning, a group with too few voters would wait for ever without a reason. */
  private void warnIfLost() {
    if (isLost()) {
      LOG.warn(
          "process {} has restarted and may already have voted in consensus instance {}, so it"
              + " does not vote there again. The instance decides only if a majority can still"
              + " vote",
          process,
          instance);
    }
  }

  /** Whether the search for an earlier run has no result yet. */
  public boolean isOpen() {
    return earlier == EarlierRuns.UNKNOWN;
  }

  /** Whether this run never votes again. */
  public boolean isLost() {
    return !isOpen() && !rule.mayVote(earlier);
  }

  /** Runs a step of voting as soon as this run may vote, which may be never. */
  public void use(Runnable step) {
    if (isOpen()) {
      waiting.add(step);
    } else if (!isLost()) {
      step.run();
    }
  }

  /** Takes the result of the search. An earlier run that is found later still ends the right. */
  public void searched(boolean found) {
    if (isOpen() || (found && earlier == EarlierRuns.NONE)) {
      earlier = found ? EarlierRuns.SOME : EarlierRuns.NONE;
      warnIfLost();
      List<Runnable> steps = List.copyOf(waiting);
      waiting.clear();
      steps.forEach(this::use);
    }
  }
}
