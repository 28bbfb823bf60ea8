package org.remora.checking.program;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Node;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.memory.internal.LogIdentity;
import org.remora.sim.SimProcess;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;

/**
 * A model of the handshakes between the replicas and the memories of a group that has an id. A
 * memory admits only processes of its log, and an empty one joins the log of the first process that
 * has one. The replicas start as real ones do, with a {@link LogIdentity} and a {@link
 * ReplicaStarter}. In the model a handshake takes no time. Links have none, so the log itself must
 * refuse the messages of another log.
 */
public final class Handshakes {
  /** All simulated groups have this id, so only the identities of their logs differ. */
  private static final long GROUP = LogIdentity.ofGroup(1);

  private final SimWorld world;
  private final List<Member> members = new ArrayList<>();

  private record Greeting(long incarnation, long theirs, long own) {}

  private record Incarnation(int memory, long number) {}

  /** The model for one world. */
  public Handshakes(SimWorld world) {
    this.world = world;
  }

  /** The starter of a replica for the newest run of a process, with the log that its disk names. */
  public ReplicaStarter starter(
      ProcessContext process,
      StateMachine machine,
      LogSettings settings,
      Configuration begin,
      SlowArchive disk) {
    long known = disk.log().isEmpty() ? GROUP : LogIdentity.parse(disk.log());
    LogIdentity identity =
        new LogIdentity(known, process.processes(), process.memories(), begin.memories());
    Member member = new Member(process, identity);
    members.add(member);
    member.greet();
    return ReplicatedLog.starter(member, machine, settings)
        .members(begin)
        .archive(disk)
        .identity(identity, "");
  }

  /** Repeats all handshakes; to be called after each event. */
  public void greet() {
    members.removeIf(member -> member.run.crashed());
    members.forEach(Member::greet);
  }

  private final class Member extends ForwardingProcess implements Node {
    private final SimProcess run;
    private final LogIdentity identity;

    /** For each memory, completes when it has first admitted this process. */
    private final Map<Integer, CompletableFuture<Void>> answers = new HashMap<>();

    /** The last handshake with each memory. */
    private final @Nullable Greeting[] greetings;

    private final Set<Incarnation> admitting = new HashSet<>();

    /** Operations on incarnations that do not admit this process at present. */
    private List<Runnable> unsent = new ArrayList<>();

    Member(ProcessContext process, LogIdentity identity) {
      super(process);
      run = world.process(process.self());
      this.identity = identity;
      greetings = new Greeting[process.memories() + 1];
    }

    void greet() {
      for (int memory = 1; memory <= memories(); memory++) {
        if (!world.memoryCrashed(memory)) {
          greet(memory);
        }
      }
    }

    private void greet(int memory) {
      long theirs = world.disks().logOf(memory) == 0 ? GROUP : world.disks().logOf(memory);
      Greeting greeting =
          new Greeting(world.disks().incarnationOf(memory), theirs, identity.value());
      if (greeting.equals(greetings[memory])) {
        return;
      }
      greetings[memory] = greeting;
      identity.metMemory(memory, theirs, world.now());
      boolean admitted = LogIdentity.admits(theirs, identity.value());
      if (admitted && LogIdentity.isLog(identity.value())) {
        world.disks().join(memory, identity.value());
      }
      if (!admitted) {
        admitting.remove(new Incarnation(memory, greeting.incarnation));
      } else if (admitting.add(new Incarnation(memory, greeting.incarnation))) {
        answer(memory).complete(null);
        List<Runnable> waiting = unsent;
        unsent = new ArrayList<>();
        waiting.forEach(this::execute);
      }
    }

    private CompletableFuture<Void> answer(int memory) {
      return answers.computeIfAbsent(memory, _ -> new CompletableFuture<>());
    }

    private boolean isAdmittedBy(Memory memory) {
      return admitting.contains(new Incarnation(memory.number(), memory.incarnation()));
    }

    @Override
    public Memory memory(int number) {
      return new Client(process.memory(number), false);
    }

    @Override
    public Memory memory(int number, long incarnation) {
      return new Client(process.memory(number, incarnation), true);
    }

    @Override
    public CompletableFuture<Void> defineAt(int memory, Region region) {
      return answer(memory);
    }

    @Override
    public CompletableFuture<Void> defineAtMajority(Region region) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public void define(int memory, Region region) {} // the program has defined all regions

    @Override
    public ProcessContext process(int number) {
      return this;
    }

    @Override
    public Optional<Throwable> failure() {
      return Optional.empty();
    }

    @Override
    public void close() {}

    /** A client for which a memory of another log is silent, and no new incarnation. */
    private final class Client extends ForwardingMemory {
      private final boolean bound;

      Client(Memory memory, boolean bound) {
        super(memory);
        this.bound = bound;
      }

      @Override
      public long incarnation() {
        return bound || isAdmittedBy(memory) ? memory.incarnation() : 0;
      }

      @Override
      public @Nullable Memory successor() {
        Memory next = memory.successor();
        while (next != null && !isAdmittedBy(next)) {
          next = next.successor();
        }
        return next == null ? null : new Client(next, true);
      }

      private void send(Runnable operation) {
        if (isAdmittedBy(memory)) {
          operation.run();
        } else {
          unsent.add(() -> send(operation));
        }
      }

      @Override
      public void read(Region region, int register, ReadCompletion completion) {
        send(() -> memory.read(region, register, completion));
      }

      @Override
      public void readRange(Region region, int first, int count, RangeCompletion completion) {
        send(() -> memory.readRange(region, first, count, completion));
      }

      @Override
      public void write(Region region, int register, Value value, Completion completion) {
        send(() -> memory.write(region, register, value, completion));
      }

      @Override
      public void changePermission(Region region, Permission permission, Completion completion) {
        send(() -> memory.changePermission(region, permission, completion));
      }
    }
  }
}
