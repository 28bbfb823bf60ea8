package com.example.claim;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.WriteOnceRegisters;

/**
 * A one-shot try-lock: several processes compete, and at most one of them wins. Each process sets
 * its own flag, then reads the flags of the others, and wins if none of those flags is set. If two
 * processes compete, the process that reads last sees the other's flag, so they cannot both win.
 * Both may lose.
 *
 * <p>Each flag is written to, and read from, a majority of the memories. Any number of processes
 * may crash.
 */
public final class Claim {
  private final ProcessContext process;
  private final WriteOnceRegisters registers;

  /** The claim of {@code process}. */
  public Claim(ProcessContext process) {
    this.process = process;
    this.registers = new WriteOnceRegisters(process);
  }

  /** The regions that every memory must have: a flag for each process, which only it may write. */
  public static List<Region> flags(int processes) {
    return IntStream.rangeClosed(1, processes).mapToObj(p -> flag(p, processes)).toList();
  }

  private static Region flag(int owner, int processes) {
    Permission permission = Permission.soleWriter(owner, processes);
    return Region.of(owner, "flag" + owner, 1, 8, permission, LegalChange.NEVER);
  }

  /** Claims it; {@code won} gets the result. Call this once, on the process's event loop. */
  public void start(Consumer<Boolean> won) {
    raise(() -> look(won));
  }

  /** Raises this process's flag. */
  void raise(Runnable then) {
    Region own = flag(process.self(), process.processes());
    registers.write(own, 0, Value.of("up"), outcome -> then.run());
  }

  /** Tells whether no other flag is up. */
  void look(Consumer<Boolean> alone) {
    lookFrom(1, alone);
  }

  private void lookFrom(int other, Consumer<Boolean> alone) {
    if (other > process.processes()) {
      alone.accept(true);
    } else if (other == process.self()) {
      lookFrom(other + 1, alone);
    } else {
      registers.read(
          flag(other, process.processes()),
          0,
          (outcome, flag) -> {
            if (flag.isBottom()) {
              lookFrom(other + 1, alone);
            } else {
              alone.accept(false);
            }
          });
    }
  }
}
