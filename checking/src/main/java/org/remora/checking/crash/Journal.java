package org.remora.checking.crash;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A checker for tests of a replicated log. It records the commands that each replica applies, and
 * collects violations of three rules. Every replica must apply a prefix of the same sequence. No
 * command may be applied twice. Only commands that a client appended may be applied.
 */
public final class Journal {
  /** One applied command. */
  private record Applied(long index, Value command) {
    @Override
    public String toString() {
      return command.word() + " at index " + index;
    }
  }

  private final Consumer<String> listener;
  private final List<String> violations = new ArrayList<>();
  private final List<Applied> applied = new ArrayList<>();
  private final Set<Value> appended = new HashSet<>();
  private final Set<Value> distinct = new HashSet<>();
  private long highestIndex;
  private boolean refuses;
  private int sick;
  private int sickAt;

  /** An empty journal. */
  public Journal() {
    this(violation -> {});
  }

  /** An empty journal that also reports each violation at once. */
  public Journal(Consumer<String> listener) {
    this.listener = listener;
  }

  /** Lets the state machines refuse some commands, each the same ones. */
  public void refuse() {
    refuses = true;
  }

  /** Lets the state machine of one process also fail alone, after a number of commands. */
  public void failAlone(int process, int commands) {
    sick = process;
    sickAt = commands;
  }

  /** Notes that a client appends a command. */
  public void append(Value command) {
    appended.add(command);
  }

  /** The violations found. */
  public List<String> violations() {
    return Collections.unmodifiableList(violations);
  }

  /** The number of commands that some replica has applied. */
  public int size() {
    return applied.size();
  }

  /** The highest index of an applied command. */
  public long highestIndex() {
    return highestIndex;
  }

  /** Whether a command was applied. */
  public boolean contains(Value command) {
    return distinct.contains(command);
  }

  /** The word that a command replaced; empty if it was not applied. */
  public OptionalLong before(long command) {
    for (int i = 0; i < applied.size(); i++) {
      if (applied.get(i).command.word() == command) {
        return OptionalLong.of(i == 0 ? 0 : applied.get(i - 1).command.word());
      }
    }
    return OptionalLong.empty();
  }

  private void report(String violation) {
    violations.add(violation);
    listener.accept(violation);
  }

  private void check(Recorder machine, Applied next) {
    if (machine.isSick || machine.isExempt) {
      return; // the log itself has to notice
    }
    int place = machine.size() - 1;
    if (place < applied.size()) {
      if (!applied.get(place).equals(next)) {
        report(
            "disagreement: process "
                + machine.process
                + " applied command "
                + next
                + ", but at the same point of the sequence another replica applied command "
                + applied.get(place));
      }
      return;
    }
    applied.add(next);
    highestIndex = Math.max(highestIndex, next.index);
    if (!distinct.add(next.command)) {
      report("a command was applied twice: command " + next);
    }
    if (!appended.contains(next.command)) {
      report("a command was applied, but no client appended it to the log: command " + next);
    }
  }

  /**
   * The state machine of one replica. Its state is a word, which each command replaces, and the
   * list of all applied commands.
   */
  public final class Recorder implements StateMachine {
    private final int process;
    private final List<Applied> own = new ArrayList<>();
    private long register;
    private boolean isSick;
    private boolean isExempt;

    /** The state machine of a process that starts. */
    public Recorder(int process) {
      this.process = process;
    }

    /** The number of applied commands. */
    public int size() {
      return own.size();
    }

    /** Whether this machine has failed alone, or has its state from one that did. */
    public boolean isSick() {
      return isSick;
    }

    /** Whether the commands of one of the two machines are a prefix of the other's. */
    public boolean agreesWith(Recorder other) {
      int both = Math.min(size(), other.size());
      return own.subList(0, both).equals(other.own.subList(0, both));
    }

    /** Stops the checks of this machine, because its replica has started with a foreign store. */
    public void exempt() {
      isExempt = true;
    }

    @Override
    public Value apply(long index, Value command) {
      if (refuses && (command.word() + own.size()) % 4 == 3) {
        throw new IllegalStateException(
            "injected fault: the test state machine fails on purpose on command " + command.word());
      }
      if (process == sick && own.size() == sickAt && !isSick) {
        isSick = true;
        throw new IllegalStateException(
            "injected fault: the test state machine fails on purpose, at this replica only");
      }
      Applied next = new Applied(index, command);
      own.add(next);
      check(this, next);
      long before = register;
      register = command.word();
      return Value.ofWord(before);
    }

    @Override
    public Value query(Value question) {
      return Value.ofWord(register);
    }

    @Override
    public Value snapshot() {
      ValueWriter writer = new ValueWriter().putLong(register);
      writer.putInt(isSick ? ~own.size() : own.size());
      own.forEach(each -> writer.putLong(each.index).putValue(each.command));
      return writer.toValue();
    }

    @Override
    public void restore(Value snapshot) {
      ValueReader reader = new ValueReader(snapshot);
      int before = own.size();
      own.clear();
      register = reader.takeLong();
      int size = reader.takeInt();
      isSick = size < 0;
      for (int left = isSick ? ~size : size; left > 0; left--) {
        Applied next = new Applied(reader.takeLong(), reader.takeValue());
        own.add(next);
        check(this, next);
      }
      if (own.size() < before && !isSick) {
        report("process " + process + " lost commands that it had applied");
      }
    }
  }
}
