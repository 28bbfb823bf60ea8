package org.remora.testing.corpus;

import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.WriteOnceRegisters;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * A fast path for n > 2f in the manner of Cheap Quorum. If one process commits a value, all others
 * commit it or abort with it. Process 1 leads. A register holds the leader's signature and then the
 * value.
 */
record FastPath(Flaw flaw) implements Program {
  enum Flaw {
    /** Any process may give the write permission back to the leader. */
    REVOCATION_CAN_BE_UNDONE,
    /** A process revokes the permission at one majority of the memories, and reads from any. */
    READS_ANOTHER_MAJORITY,
    NONE
  }

  private static final String COMMIT = "C";
  private static final String ABORT = "A";
  private static final int SIGNATURE_BYTES = 32;
  private static final long TIMEOUT = 12 * Clock.DELAY_NANOS;

  static Trial trial(Flaw flaw) {
    return Trial.of(() -> new FastPath(flaw))
        .worlds(
            Worlds.of(3, 3)
                .processes(3, 5)
                .memories(1, 3)
                .byzantine(Worlds.minority(), Behaviours.all())
                .memoryCrashes(Worlds.minority())
                .adversarial(60))
        .require(
            Requirement.termination(),
            Requirement.holds("aborts keep the commit", FastPath::abortsKeepTheCommit))
        .eventsMax(20_000);
  }

  private static boolean abortsKeepTheCommit(Run run) {
    List<String> ends =
        run.decisions().values().stream().map(made -> made.get(0).asText()).toList();
    return ends.stream().noneMatch(end -> end.startsWith(COMMIT))
        || ends.stream().map(end -> end.substring(1)).distinct().count() == 1;
  }

  @Override
  public List<Region> regions(int n, int m) {
    return IntStream.rangeClosed(1, n).mapToObj(p -> region(p, n)).toList();
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    Node node = new Node(process, input, decide);
    if (process.self() == 1) {
      node.lead();
    } else {
      node.follow();
    }
  }

  private Region region(int p, int n) {
    LegalChange policy = p == 1 ? revocation(n) : LegalChange.NEVER;
    return Region.of(p, "value" + p, 1, 128, Permission.soleWriter(p, n), policy)
        .withNotation(signed -> signed.isBottom() ? "-" : payload(signed).asText());
  }

  private LegalChange revocation(int n) {
    if (flaw == Flaw.REVOCATION_CAN_BE_UNDONE) {
      return (caller, old, next) ->
          next.equals(Permission.readOnly(n)) || next.equals(Permission.soleWriter(1, n));
    }
    return new LegalChange.RevokeOnly(n);
  }

  private static Value payload(Value signed) {
    return signed.slice(SIGNATURE_BYTES, signed.length() - SIGNATURE_BYTES);
  }

  private final class Node {
    private final ProcessContext process;
    private final Value input;
    private final Consumer<Value> decide;
    private final WriteOnceRegisters registers;
    private final List<Region> regions;
    private final Region proposal;
    private @Nullable Value adopted;
    private int equalCopies;
    private int answers;
    private int revoked;
    private boolean over;
    private boolean panicked;

    Node(ProcessContext process, Value input, Consumer<Value> decide) {
      this.process = process;
      this.input = input;
      this.decide = decide;
      registers = new WriteOnceRegisters(process);
      regions = regions(process.processes(), process.memories());
      proposal = regions.get(0);
    }

    void lead() {
      adopted = input;
      Value signed =
          new ValueWriter().putBytes(process.signer().sign(input)).putBytes(input).toValue();
      registers.write(proposal, 0, signed, outcome -> end(outcome == Outcome.ACK ? COMMIT : ABORT));
    }

    void follow() {
      process.clock().after(TIMEOUT, this::panic);
      await(proposal, this::copy);
    }

    private void copy(Value signed) {
      adopted = verified(signed);
      Region own = regions.get(process.self() - 1);
      registers.write(
          own, 0, signed, outcome -> regions.forEach(each -> await(each, this::compare)));
    }

    private void compare(Value signed) {
      if (Objects.equals(verified(signed), adopted) && ++equalCopies == process.processes()) {
        end(COMMIT);
      }
    }

    /** Polls a register until it holds a value that the leader has signed. */
    private void await(Region region, Consumer<Value> then) {
      registers.read(
          region,
          0,
          (outcome, signed) -> {
            if (over || panicked) {
              return;
            }
            if (verified(signed) == null) {
              await(region, then);
            } else {
              then.accept(signed);
            }
          });
    }

    /** The value in a register; null unless the leader has signed it. */
    private @Nullable Value verified(Value signed) {
      if (signed.length() <= SIGNATURE_BYTES) {
        return null;
      }
      Value value = payload(signed);
      return process.signer().verify(1, value, signed.slice(0, SIGNATURE_BYTES)) ? value : null;
    }

    private void panic() {
      panicked = true;
      if (adopted != null) {
        end(ABORT);
        return;
      }
      Permission closed = Permission.readOnly(process.processes());
      for (int m = 1; m <= process.memories(); m++) {
        Memory memory = process.memory(m);
        memory.changePermission(proposal, closed, outcome -> onRevoked(memory));
      }
    }

    private void onRevoked(Memory memory) {
      if (flaw != Flaw.READS_ANOTHER_MAJORITY) {
        memory.read(proposal, 0, (outcome, signed) -> onAnswer(signed));
      } else if (++revoked == process.memories() / 2 + 1) {
        registers.read(
            proposal,
            0,
            (outcome, signed) -> {
              adopted = verified(signed);
              end(ABORT);
            });
      }
    }

    private void onAnswer(Value signed) {
      if (adopted == null) {
        adopted = verified(signed);
      }
      if (++answers > process.memories() / 2) {
        end(ABORT);
      }
    }

    private void end(String how) {
      if (!over) {
        decide.accept(Value.of(how + " " + (adopted == null ? input : adopted).asText()));
      }
      over = true;
    }
  }
}
