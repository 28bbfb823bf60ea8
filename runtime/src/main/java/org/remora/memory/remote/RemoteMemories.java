package org.remora.memory.remote;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.internal.LogIdentity;

/**
 * Holds the clients through which a process accesses remote memories.
 *
 * <p>Each start of the process gets a new run id ({@link Run}), so that the memories can fence off
 * its earlier runs. The process presents this id when it connects. A memory accepts the id unless
 * it has already seen a newer one from the same process.
 *
 * <p>At first, the process holds back its operations and messages. It begins to send them when all
 * memories have accepted its id, shortly after a majority has, or after a timeout. If a memory
 * refuses the id before then, the process chooses a higher id, reconnects, and waits for all
 * memories. If a memory refuses the id later, the process stops, because a newer run has replaced
 * it. If hosts may lie, both take more refusals than there are liars.
 *
 * <p>A process may use only some memories of its group. It never connects to the others, and the
 * majority above is one of those that it uses.
 *
 * <p>Used on the event loop, except for the constructor and {@link #first}.
 */
public final class RemoteMemories {
  /**
   * The limit of clients for further incarnations of memories. Beyond it, crashed ones are
   * forgotten.
   */
  private static final int REBORN_MAX = 64;

  /** So many incarnations of a memory in quick succession get a connection at once. */
  private static final int PROMPT_INCARNATIONS = 8;

  /** How long a starting run waits for the other memories after a majority has admitted it. */
  static final long STRAGGLER_NANOS = 200_000_000;

  private final Transport transport;
  private final long bytesMax;
  final RefusalRules rules;
  private volatile int count;

  /** The memories that are not called at present. */
  private final BitSet disconnected = new BitSet();

  /** The first client of each memory that the process uses, by number. */
  private volatile Map<Integer, RemoteMemory> first = new LinkedHashMap<>();

  /** Clients of incarnations other than the one that each memory first answered as. */
  private final List<RemoteMemory> reborn = new ArrayList<>();

  /** The epoch may grow until the process begins to send. */
  private Run run;

  /** Whether the process sends operations and messages yet. */
  private boolean begun;

  /** Whether the epoch was too low, as after the clock was set back. */
  private boolean wasRefused;

  /** Whether, at a given time, only a quorum of the memories ends the wait. */
  private LongPredicate needsQuorum = now -> false;

  private LongConsumer raised = epoch -> {};

  /** The most hosts that lie. */
  private int lying;

  /** By memory, the epoch in its refusal of this run. */
  private final Map<Integer, Long> refusals = new LinkedHashMap<>();

  /** By memory, the time at which its recent incarnations stop delaying the next one. */
  private final Map<Integer, Long> calmAt = new LinkedHashMap<>();

  /**
   * Creates the clients of memories 1 to {@code count}; {@link #start} connects them.
   *
   * @param bytesMax how many bytes of operations on one memory may wait for its connection
   */
  public RemoteMemories(Transport transport, int count, long bytesMax, Run run) {
    this(transport, count, bytesMax, run, RefusalRules.KEPT);
  }

  /** As above, with clients of the memories {@code used} only. */
  public RemoteMemories(Transport transport, int count, ProcessSet used, long bytesMax, Run run) {
    this(transport, count, used, bytesMax, run, RefusalRules.KEPT);
  }

  /** With clients of all memories, under given rules. */
  RemoteMemories(Transport transport, int count, long bytesMax, Run run, RefusalRules rules) {
    this(transport, count, ProcessSet.all(count), bytesMax, run, rules);
  }

  private RemoteMemories(
      Transport transport, int count, ProcessSet used, long bytesMax, Run run, RefusalRules rules) {
    this.count = count;
    this.rules = rules;
    this.transport = transport;
    this.bytesMax = bytesMax;
    this.run = run;
    used.stream()
        .forEach(
            memory -> first.put(memory, new RemoteMemory(this, transport, memory, bytesMax, 0)));
  }

  /**
   * Checks the memories that a process is to use, of the {@code count} that its group has.
   *
   * @throws IllegalArgumentException if the group lacks one of them
   */
  public static ProcessSet checked(ProcessSet used, int count) {
    ProcessSet missing = used.without(ProcessSet.all(count));
    if (!missing.isEmpty()) {
      throw new IllegalArgumentException(
          "onlyMemories names " + missing + ", but the group has only " + count + " memories");
    }
    return used;
  }

  /**
   * Chooses how the run's epoch is settled; before {@link #start}.
   *
   * @param isGuessed whether the wait for a quorum outlasts {@link Run#SETTLING_NANOS}
   * @param log null if the connections name none
   * @param raised gets each higher epoch before any memory does
   */
  public void settleBy(boolean isGuessed, @Nullable LogIdentity log, LongConsumer raised) {
    // A crash log may use only a minority of the listed memories, or be learned from a replica.
    needsQuorum = now -> isGuessed && (log == null || log.isOfLinks() || log.awaitsMemories(now));
    this.raised = raised;
  }

  /** Starts to connect to all memories that the process uses. */
  public void start() {
    first.values().forEach(RemoteMemory::connect);
    if (first.isEmpty()) {
      begin();
    } else {
      var _ = transport.clock().after(Run.SETTLING_NANOS, this::settle);
    }
  }

  /**
   * As {@link #start()}. Hosts can answer before a log has declared how many of them may lie, so a
   * process that {@code signs} begins with the most that any log tolerates.
   */
  public void start(boolean signs) {
    lying = signs ? (first.size() - 1) / 3 : 0;
    start();
  }

  /** See {@link org.remora.memory.ProcessContext#distrustMemories}. */
  public void distrust(int hosts) {
    if (hosts < 0) {
      throw new IllegalArgumentException("the number of lying memories is negative: " + hosts);
    }
    lying = hosts;
    weighRefusals();
    admitted();
  }

  /** Connects to a memory anew, because its address has changed. It may be a further one. */
  public void relocate(int number) {
    if (number > count) {
      Map<Integer, RemoteMemory> more = new LinkedHashMap<>(first); // other threads read the map
      more.put(number, new RemoteMemory(this, transport, number, bytesMax, 0));
      first = more;
      count = number;
    }
    disconnect(number);
    disconnected.clear(number);
    clientsOf(number).forEach(RemoteMemory::connect);
  }

  /** Leaves a memory without connections until {@link #relocate}. Its operations wait. */
  public void disconnect(int number) {
    disconnected.set(number);
    clientsOf(number).forEach(RemoteMemory::greetAgain);
  }

  boolean isDisconnected(int number) {
    return disconnected.get(number);
  }

  private List<RemoteMemory> clientsOf(int number) {
    return all().filter(client -> client.number() == number).toList();
  }

  /** The number of memories. */
  public int count() {
    return count;
  }

  /**
   * The client of the incarnation that a memory first answers as.
   *
   * @throws IndexOutOfBoundsException if the process does not use such a memory
   */
  public RemoteMemory first(int number) {
    RemoteMemory client = first.get(number);
    if (client == null) {
      Objects.checkIndex(number - 1, count);
      throw new IndexOutOfBoundsException(
          "memory " + number + " is not among those that this process uses (onlyMemories)");
    }
    return client;
  }

  /** The client of one incarnation of a memory; made if there is none yet. */
  public RemoteMemory memory(int number, long incarnation) {
    RemoteMemory earliest = first(number);
    if (!earliest.isReplaced() && earliest.leadsTo(incarnation)) {
      return earliest;
    }
    for (RemoteMemory known : reborn) {
      if (known.number() == number && known.incarnation() == incarnation) {
        return known;
      }
    }
    if (reborn.size() >= REBORN_MAX) {
      // If one of these is asked for again, a new client finds it crashed again.
      reborn.removeIf(RemoteMemory::isCrashed);
    }
    RemoteMemory made = new RemoteMemory(this, transport, number, bytesMax, incarnation);
    for (RemoteMemory known : all().toList()) {
      if (known.number() == number && known.isReachable()) {
        // A connection would only find that out, and might take the host's seat from this one.
        reborn.add(made);
        made.crash(known.incarnation());
        return made;
      }
    }
    reborn.add(made);
    earliest.defineAgain(made);
    connectPaced(made);
    return made;
  }

  /** A host that names a new incarnation in each handshake must not keep the event loop busy. */
  private void connectPaced(RemoteMemory client) {
    long now = transport.clock().now();
    long pause = RemoteMemory.RETRY_NANOS_MAX;
    long owed = Math.max(0, calmAt.getOrDefault(client.number(), now) - now);
    if (owed < PROMPT_INCARNATIONS * pause) {
      owed += pause;
      client.connect();
    } else {
      owed = (PROMPT_INCARNATIONS + 1) * pause;
      var _ = transport.clock().after(pause, client::connect);
    }
    calmAt.put(client.number(), now + owed);
  }

  /** Called when a memory has proven to be of an incarnation: all others are lost. */
  void established(int number, long incarnation) {
    refusals.remove(number);
    for (RemoteMemory known : all().toList()) {
      if (known.number() == number && !known.isCrashed() && known.incarnation() != incarnation) {
        known.crash(incarnation);
      }
    }
  }

  /**
   * Notes that a memory answers as this incarnation. If the incarnation was lost before, its
   * contents are back: the host had run without its journal for a while. The old client stays
   * crashed, and the next call of {@link #memory} makes a new one. Without that, each of two
   * incarnations would be the successor of the other, and a search for the newest would not end.
   */
  void answers(int number, long incarnation) {
    first(number).replaceIfCrashed(incarnation);
    reborn.removeIf(known ->
        known.number() == number && known.incarnation() == incarnation && known.isCrashed());
  }

  /** Defines a region at all incarnations of a memory; {@code defined} reports on the first. */
  public void define(int number, Region region, CompletableFuture<Void> defined) {
    first(number).define(region, defined);
    for (RemoteMemory known : List.copyOf(reborn)) {
      if (known.number() == number) {
        known.define(region, null);
      }
    }
  }

  /** Whether every memory that the process uses is connected. */
  public boolean areReachable() {
    return first.values().stream().allMatch(RemoteMemory::isReachable);
  }

  private Stream<RemoteMemory> all() {
    return Stream.concat(first.values().stream(), reborn.stream());
  }

  // The run of the process.

  /** This run of the process. */
  public Run run() {
    return run;
  }

  /** Whether the process sends yet: its run is settled. */
  public boolean hasBegun() {
    return begun;
  }

  /** Called when a memory has admitted this run. */
  void admitted() {
    // A majority may lack the previous run: one memory has lost its record, and another never got
    // it. So the others get some time to refuse, and all of the wait if the epoch was too low
    // before.
    if (begun || !(wasRefused || hasQuorum())) {
      return;
    }
    if (admitting() >= first.size() - lying) {
      begin();
    } else {
      var _ = transport.clock().after(STRAGGLER_NANOS, this::beginWithQuorum);
    }
  }

  private void beginWithQuorum() {
    if (!wasRefused && hasQuorum()) {
      begin();
    }
  }

  /** Each memory counts once: one that has lost its contents is reached by another client. */
  private long admitting() {
    return all().filter(RemoteMemory::isReachable).map(RemoteMemory::number).distinct().count();
  }

  private boolean hasQuorum() {
    return admitting() > (first.size() + lying) / 2;
  }

  /**
   * Ends the wait, unless a late memory is likely to refuse the run: that would end a run that has
   * begun.
   */
  private void settle() {
    if (begun
        || hasQuorum()
        || (refusals.isEmpty() && !needsQuorum.test(transport.clock().now()))) {
      begin();
    } else {
      var _ = transport.clock().after(Run.SETTLING_NANOS, this::settle);
    }
  }

  private void begin() {
    if (begun) {
      return;
    }
    begun = true;
    transport.begun(run);
    all().toList().forEach(RemoteMemory::send);
  }

  /**
   * Called when a memory's host refuses this run because it has admitted one of epoch {@code
   * known}. Before this run has sent anything it may take a larger epoch, because it might as well
   * have been started just now. Later it must end: two runs would write with the same rights.
   */
  public void refused(int memory, long known) {
    refusals.put(memory, known);
    weighRefusals();
  }

  /** As {@link #refused(int, long)}, for a transport whose hosts are all trusted. */
  public void refused(long known) {
    refused(0, known);
  }

  private void weighRefusals() {
    if (refusals.size() <= lying) {
      return;
    }
    // A liar's far epoch would end this run, or be recorded and lock out all later runs.
    List<Long> ascending = refusals.values().stream().sorted().toList();
    long believed = ascending.get(ascending.size() - 1 - lying);
    if (rules.yieldsToLaterGenerations() && run.isOfGenerationBefore(believed)) {
      transport.error(
          "another machine has replaced machine "
              + transport.self()
              + ". Switch this one off; if it is the new one, copy the group's newest .machines or .note files to it");
      transport.replaced();
    } else if (begun) {
      transport.replaced();
    } else {
      run = run.above(believed);
      raised.accept(run.epoch());
      wasRefused = true;
      // The higher ones stay, or a liar's low epochs could keep two correct ones from meeting.
      refusals.values().removeIf(known -> known <= believed || known < run.epoch());
      all().toList().forEach(RemoteMemory::greetAgain);
    }
  }
}
