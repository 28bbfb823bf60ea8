package org.remora.checking.program;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.remora.checking.crash.Journal;
import org.remora.memory.Value;
import org.remora.sim.history.Linearizability;
import org.remora.sim.history.Operation;
import org.remora.sim.history.Specification;

/**
 * The answers that the clients of a simulated log got. Their object is one word, which is read or
 * replaced. Both return the previous word, and no word is used twice.
 */
public final class Answers {
  /** The input of a read. */
  public static final long READ = 0;

  private final List<Operation<Long, Long>> history = new ArrayList<>();
  private final List<Open> open = new ArrayList<>();
  private final Set<Value> refused = new HashSet<>();

  private record Open(int process, long input, long called) {}

  private record Exchange() implements Specification<Long, Long, Long> {
    @Override
    public Long initial() {
      return 0L;
    }

    @Override
    public Outcome<Long, Long> apply(Long state, Long input) {
      return new Outcome<>(input == READ ? state : input, state);
    }
  }

  /** No answers yet. */
  public Answers() {}

  /** A request was answered. The times are logical ones. */
  public void answered(int process, long input, long output, long called, long returned) {
    history.add(new Operation<>(process, "word", input, output, called, returned));
  }

  /** A request got no answer. The journal shows at the end whether it took effect. */
  public void unanswered(int process, long input, long called) {
    open.add(new Open(process, input, called));
  }

  /** A state machine refused a command. */
  public void refused(Value command) {
    refused.add(command);
  }

  /** The contradictions among the answers, and between them and the applied commands. */
  public List<String> violations(Journal journal) {
    List<String> violations = new ArrayList<>();
    for (Value command : refused) {
      if (journal.contains(command)) {
        violations.add(
            "a command was reported to its client as failed, but was applied: " + command.word());
      }
    }
    List<Operation<Long, Long>> all = new ArrayList<>(history);
    for (Open each : open) {
      journal
          .before(each.input)
          .ifPresent(before ->
              all.add(
                  new Operation<>(
                      each.process, "word", each.input, before, each.called, Operation.NEVER - 1)));
    }
    Linearizability.check(new Exchange(), all)
        .ifPresent(window ->
            violations.add(
                "not linearizable: "
                    + window.operations().stream()
                        .map(Answers::text)
                        .collect(Collectors.joining(", "))));
    return violations;
  }

  private static String text(Operation<Long, Long> operation) {
    String who = "process " + operation.process();
    return operation.input() == READ
        ? who + " reads " + operation.output()
        : who + " replaces " + operation.output() + " by " + operation.input();
  }
}
