package org.remora.sim;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.sim.diagram.TraceWriter;

/** The client through which a simulated process accesses one simulated memory. */
final class SimMemoryClient implements Memory {
  private final SimProcess process;
  private final SimMemory memory;
  private final SimWorld world;

  /** The epoch that operations carry, or {@link RegionTable#UNTAGGED}. */
  private final long epoch;

  SimMemoryClient(SimProcess process, SimMemory memory) {
    this(process, memory, RegionTable.UNTAGGED);
  }

  private SimMemoryClient(SimProcess process, SimMemory memory, long epoch) {
    this.process = process;
    this.memory = memory;
    this.epoch = epoch;
    world = process.world;
  }

  @Override
  public int number() {
    return memory.number;
  }

  @Override
  public long incarnation() {
    return memory.incarnation;
  }

  @Override
  public @Nullable Memory successor() {
    SimMemory next = memory.next;
    return next != null && memory.isReplacedFor(process.self())
        ? new SimMemoryClient(process, next, epoch)
        : null;
  }

  @Override
  public long connection() {
    return world.disks().mayGoBack ? 1 + memory.restarts : 0;
  }

  @Override
  public void retire(Region region) {
    if (!process.crashed()) {
      world.after(
          memory.arrival() - world.now(),
          () -> {
            if (!isSilent()
                && !isFenced()
                && memory.next == null
                && (!(region.legalChange() instanceof LegalChange.Fenced)
                    || memory.table.confirmsRollback(process.self(), region.id()))) {
              memory.retire();
            }
          });
    }
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    if (process.gate.admitsRead(region, register, 1, completion)) {
      new Read(region, register, completion).submit();
    }
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    if (process.gate.admitsRead(region, first, count, completion)) {
      new ReadRange(region, first, count, completion).submit();
    }
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    if (process.gate.admitsWrite(region, register, value, completion)) {
      boolean tears =
          world.settings.tearing != SimWorld.Tearing.NONE && value.length() > Long.BYTES;
      (tears
              ? new TearingWrite(region, register, value, completion)
              : new Write(region, register, value, completion))
          .submit();
    }
  }

  @Override
  public void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion) {
    if (process.gate.admitsSwap(region, register, completion)) {
      new CompareAndSwap(region, register, expected, desired, completion).submit();
    }
  }

  @Override
  public boolean supportsCompareAndSwap() {
    return true;
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    if (process.gate.admitsChange(completion)) {
      new ChangePermission(region, permission, completion).submit();
    }
  }

  @Override
  public void wish(Region region, long wished, WordCompletion completion) {
    if (process.gate.admitsWish(region, completion)) {
      new Wish(region, wished, completion).submit();
    }
  }

  @Override
  public Memory at(long tag) {
    return new SimMemoryClient(process, memory, tag);
  }

  @Override
  public boolean supportsFences() {
    return true;
  }

  private boolean isSilent() {
    return memory.crashed || memory.isReplacedFor(process.self());
  }

  /** Whether a request that arrives now comes from a replaced run of the process. */
  private boolean isFenced() {
    return world.isFenced() && memory.refuses(process);
  }

  /**
   * An operation in flight. It is scheduled twice: as the request to the memory, and as the answer
   * to the process.
   */
  private abstract class Operation extends Event {
    final Region region;
    private final long id;
    private boolean answered;
    Outcome outcome = Outcome.UNKNOWN;

    Operation(Region region) {
      super(Choice.ofOperation(process.self(), memory.number));
      this.region = region;
      id = world.nextId();
    }

    void submit() {
      trace(TraceEvent.Kind.REQUEST, "");
      Traffic traffic = world.traffic;
      if (traffic == null) {
        depart();
      } else {
        pass(traffic);
      }
      process.submitted();
    }

    /** Leaves the departure to an interceptor. */
    void pass(Traffic traffic) {
      traffic.update(process.self(), memory.number, region, Value.BOTTOM, this::depart);
    }

    final void depart() {
      world.schedule(this, memory.arrival());
    }

    @Override
    void happen() {
      if (isSilent()) {
        return; // no answer, even if the operation has taken effect
      }
      if (answered) {
        arriveBack();
      } else if (!isFenced()) {
        reach();
      }
    }

    /** Executes the request when it has arrived at the memory. */
    private void reach() {
      int broken = world.settings.brokenPerMille;
      if (broken > 0 && world.random.nextInt(1000) < broken) {
        if (world.random.nextBoolean()) {
          effect();
        }
        outcome = Outcome.UNKNOWN;
      } else {
        outcome = effect();
      }
      trace(TraceEvent.Kind.EFFECT, ended());
      sendBack();
    }

    private void sendBack() {
      answered = true;
      memory.effected();
      world.schedule(this, memory.arrival());
    }

    private void arriveBack() {
      if (!process.crashed()) {
        trace(TraceEvent.Kind.ANSWER, ended());
        process.step(this::complete);
      }
    }

    final void trace(TraceEvent.Kind kind, String ended) {
      if (world.traces()) {
        world.trace(kind, process.self(), memory.number, id, text(), ended);
      }
    }

    private String ended() {
      return world.traces()
          ? (outcome.name().toLowerCase(Locale.ROOT) + " " + result()).strip()
          : "";
    }

    final String register(int register) {
      return region.name() + "[" + register + "]" + tag();
    }

    final String tag() {
      return epoch == RegionTable.UNTAGGED ? "" : "@" + epoch;
    }

    final boolean acked() {
      return outcome == Outcome.ACK;
    }

    /** Executes the operation at the memory. */
    abstract Outcome effect();

    /** Passes the outcome to the process. */
    abstract void complete();

    /** A description for traces. */
    abstract String text();

    /** The values read, for traces. */
    String result() {
      return "";
    }
  }

  private final class Read extends Operation {
    private final int register;
    private final ReadCompletion completion;
    private Value value = Value.BOTTOM;

    Read(Region region, int register, ReadCompletion completion) {
      super(region);
      this.register = register;
      this.completion = completion;
    }

    @Override
    void pass(Traffic traffic) {
      traffic.read(process.self(), memory.number, region, register, 1, this::depart);
    }

    @Override
    Outcome effect() {
      Value read = memory.table.read(process.self(), epoch, region.id(), register);
      world.audience.read(process.self(), memory, region, register, read == null ? 0 : 1);
      value = read == null ? Value.BOTTOM : read;
      return read == null ? Outcome.NAK : Outcome.ACK;
    }

    @Override
    void complete() {
      completion.completed(outcome, acked() ? value : Value.BOTTOM);
    }

    @Override
    String text() {
      return "read " + register(register);
    }

    @Override
    String result() {
      return acked() ? TraceWriter.written(value, region.notation()) : "";
    }
  }

  private final class ReadRange extends Operation {
    private final int first;
    private final int count;
    private final RangeCompletion completion;
    private List<Value> values = List.of();

    ReadRange(Region region, int first, int count, RangeCompletion completion) {
      super(region);
      this.first = first;
      this.count = count;
      this.completion = completion;
    }

    @Override
    void pass(Traffic traffic) {
      traffic.read(process.self(), memory.number, region, first, count, this::depart);
    }

    @Override
    Outcome effect() {
      List<Value> read = memory.table.readRange(process.self(), epoch, region.id(), first, count);
      world.audience.read(process.self(), memory, region, first, read == null ? 0 : count);
      values = read == null ? List.of() : read;
      return read == null ? Outcome.NAK : Outcome.ACK;
    }

    @Override
    void complete() {
      completion.completed(outcome, acked() ? values : List.of());
    }

    @Override
    String text() {
      return "read " + region.name() + "[" + first + ".." + (first + count - 1) + "]" + tag();
    }

    @Override
    String result() {
      return acked()
          ? values.stream().map(v -> TraceWriter.written(v, region.notation())).toList().toString()
          : "";
    }
  }

  private class Write extends Operation {
    final int register;
    final Value value;
    private final Completion completion;

    Write(Region region, int register, Value value, Completion completion) {
      super(region);
      this.register = register;
      this.value = value;
      this.completion = completion;
    }

    @Override
    void pass(Traffic traffic) {
      traffic.update(process.self(), memory.number, region, value, this::depart);
    }

    @Override
    Outcome effect() {
      Outcome done = memory.table.write(process.self(), epoch, region.id(), register, value);
      if (done == Outcome.ACK) {
        world.audience.wrote(process.self(), memory, region, register);
        memory.written(process);
        if (world.traces() && !memory.table.permission(region.id()).mayWrite(process.self())) {
          world.mark(process.self(), "has no permission at m" + memory.number);
        }
      }
      return done;
    }

    @Override
    void complete() {
      completion.completed(outcome);
    }

    @Override
    String text() {
      return "write " + register(register) + " = " + TraceWriter.written(value, region.notation());
    }
  }

  /**
   * A torn write of more than one word. The first words land first. The rest follows later, if the
   * writer still runs and has the permission then. Until then a reader sees new bytes followed by
   * old ones.
   */
  private final class TearingWrite extends Write {
    private boolean halfWritten;

    TearingWrite(Region region, int register, Value value, Completion completion) {
      super(region, register, value, completion);
    }

    @Override
    void happen() {
      if (halfWritten && process.crashed()) {
        return; // The rest was never sent, so the register stays torn.
      }
      // A region that a Byzantine process forged has no register to tear.
      if (halfWritten || isSilent() || !memory.table.has(region.id(), register)) {
        super.happen();
        return;
      }
      if (isFenced()) {
        return;
      }
      halfWritten = true;
      if (memory.table.write(process.self(), epoch, region.id(), register, half()) == Outcome.ACK) {
        trace(TraceEvent.Kind.EFFECT, "torn");
      }
      world.schedule(this, memory.arrival());
    }

    private Value half() {
      int words = (value.length() - 1) / Long.BYTES;
      int cut = Long.BYTES * (1 + world.random.nextInt(words));
      // Read from the memory's table directly, without regard to permissions.
      Value old = memory.table.peek(region.id(), register);
      byte[] bytes = new byte[Math.max(value.length(), old.length())];
      value.copyTo(bytes, 0);
      Arrays.fill(bytes, cut, bytes.length, (byte) 0);
      if (old.length() > cut) {
        old.slice(cut, old.length() - cut).copyTo(bytes, cut);
      }
      return Value.of(bytes);
    }
  }

  private final class CompareAndSwap extends Operation {
    private final int register;
    private final long expected;
    private final long desired;
    private final WordCompletion completion;
    private long before;

    CompareAndSwap(
        Region region, int register, long expected, long desired, WordCompletion completion) {
      super(region);
      this.register = register;
      this.expected = expected;
      this.desired = desired;
      this.completion = completion;
    }

    @Override
    Outcome effect() {
      OptionalLong was =
          memory.table.compareAndSwap(process.self(), region.id(), register, expected, desired);
      before = was.orElse(0);
      world.audience.read(process.self(), memory, region, register, was.isPresent() ? 1 : 0);
      if (was.isPresent() && before == expected) {
        world.audience.wrote(process.self(), memory, region, register);
      }
      return was.isPresent() ? Outcome.ACK : Outcome.NAK;
    }

    @Override
    void complete() {
      completion.completed(outcome, acked() ? before : 0);
    }

    @Override
    String text() {
      return "swap " + register(register) + " " + expected + " → " + desired;
    }

    @Override
    String result() {
      return acked() ? Long.toString(before) : "";
    }
  }

  private final class ChangePermission extends Operation {
    private final Permission permission;
    private final Completion completion;

    ChangePermission(Region region, Permission permission, Completion completion) {
      super(region);
      this.permission = permission;
      this.completion = completion;
    }

    @Override
    Outcome effect() {
      Outcome done = memory.table.changePermission(process.self(), region.id(), permission);
      if (done == Outcome.ACK) {
        world.audience.changedPermission(process.self());
      }
      return done;
    }

    @Override
    void complete() {
      completion.completed(outcome);
    }

    @Override
    String text() {
      return "permission " + region.name() + " " + permission;
    }
  }

  private final class Wish extends Operation {
    private final long wished;
    private final WordCompletion completion;
    private long now;

    Wish(Region region, long wished, WordCompletion completion) {
      super(region);
      this.wished = wished;
      this.completion = completion;
    }

    @Override
    Outcome effect() {
      OptionalLong answer = memory.table.wish(process.self(), region.id(), wished);
      now = answer.orElse(0);
      return answer.isPresent() ? Outcome.ACK : Outcome.NAK;
    }

    @Override
    void complete() {
      completion.completed(outcome, acked() ? now : 0);
    }

    @Override
    String text() {
      return "wish " + region.name() + "@" + wished;
    }

    @Override
    String result() {
      return acked() ? "@" + now : "";
    }
  }
}
