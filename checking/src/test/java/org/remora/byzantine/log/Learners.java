package org.remora.byzantine.log;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Coin;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The learners of a random run. They append, read and restart at random times; one of them may only
 * watch. Each state of a learner is compared with those of the replicas at once, so a state
 * transfer cannot hide a wrong entry. In the end each learner must have all commands.
 */
final class Learners {
  static final int PROCESSES = 2;

  private final ByzantineLog log;
  private final ByzantineLogRules rules;
  private final Ledger ledger;
  private final Set<Integer> liars;
  private final Consumer<Journal> comparison;
  private final BiFunction<String, Coin, Value> padding;

  /** By process, its newest run. */
  private final Map<Integer, Run> newest = new TreeMap<>();

  private int starts;
  private int steps;

  Learners(
      ByzantineLog log,
      ByzantineLogRules rules,
      Ledger ledger,
      Set<Integer> liars,
      Consumer<Journal> comparison,
      BiFunction<String, Coin, Value> padding) {
    this.log = log;
    this.rules = rules;
    this.ledger = ledger;
    this.liars = liars;
    this.comparison = comparison;
    this.padding = padding;
  }

  void start(ProcessContext process) {
    ClientLinks links = new ClientLinks(process);
    Coin coin = process.coin();
    later(process, 100_000, () -> new Run(process, links).work(coin.below(8)));
    for (long left = coin.below(3); left > 0; left--) {
      later(process, 1_500_000, () -> new Run(process, links).work(coin.below(4)));
    }
  }

  private void later(ProcessContext process, long nanosMax, Runnable step) {
    String name = "step " + ++steps;
    ledger.open(name);
    process
        .clock()
        .after(
            process.coin().below(nanosMax),
            () -> {
              ledger.close(name);
              step.run();
            });
  }

  /** One start of a learner. The previous run goes on until the replicas refuse it. */
  private final class Run implements StateMachine {
    final Journal journal = new Journal();
    final ProcessContext process;
    final ByzantineLearner learner;
    final String name;
    int commands;

    Run(ProcessContext process, ClientLinks links) {
      this.process = process;
      name = "l" + ++starts + ".";
      int number = process.self() - log.processes();
      learner = new ByzantineLearner(log, number, process, starts, links, this, rules);
      Run before = newest.put(process.self(), this);
      if (before != null) {
        ledger.abandon(before.name);
      }
    }

    boolean isReplaced() {
      return !equals(newest.get(process.self()));
    }

    void work(long rounds) {
      if (rounds == 0 || isReplaced()) {
        return;
      }
      for (long left = 1 + process.coin().below(3); left > 0; left--) {
        String command = name + ++commands;
        CompletableFuture<Value> answer =
            learner.append(padding.apply(command, process.coin()), 1L << 60);
        ledger.append(command, answer.thenApply(this::applied), why -> false);
      }
      ledger.read(name + ++commands, learner.read(Value.EMPTY), why -> false);
      later(process, 100_000, () -> work(rounds - 1));
    }

    private Value applied(Value position) {
      if (journal.applied.size() < position.word()) {
        ledger.fail(name + " has answered position " + position.word() + " before it applied it");
      }
      return position;
    }

    @Override
    public Value apply(long index, Value command) {
      Value result = journal.apply(index, command);
      check();
      return result;
    }

    private void check() {
      comparison.accept(journal);
      var _ =
          learner
              .liars()
              .thenAccept(accused -> {
                if (!liars.containsAll(accused)) {
                  ledger.fail(name + " accuses a correct replica: " + accused);
                }
              });
    }

    @Override
    public Value query(Value question) {
      return journal.query(question);
    }

    @Override
    public Value snapshot() {
      return journal.snapshot();
    }

    @Override
    public void restore(Value snapshot) {
      journal.restore(snapshot);
      check();
    }
  }

  /** Reports a learner that has stopped although no newer run has replaced it. */
  void check() {
    for (Run run : newest.values()) {
      run.learner.failure().ifPresent(why -> ledger.fail(run.name + " has stopped: " + why));
    }
  }

  /** Whether every learner has applied so many commands. */
  boolean have(int commands) {
    return newest.values().stream().allMatch(run -> run.journal.applied.size() == commands);
  }

  @Override
  public String toString() {
    return ", learners with "
        + newest.values().stream().map(run -> run.journal.applied.size()).toList();
  }
}
