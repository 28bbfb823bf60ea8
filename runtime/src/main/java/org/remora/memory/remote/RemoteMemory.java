package org.remora.memory.remote;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.Value;

/**
 * A client through which one process accesses a remote memory, over any transport. The client is
 * bound to one <em>incarnation</em> of the memory; a new incarnation begins when the memory's host
 * restarts without its contents. The client keeps its operations in an {@code OperationQueue}.
 * While the client waits for the host to create a region, operations on that region are held back.
 * They join the queue when the host has answered, so operations on other regions may overtake them.
 *
 * <p>When the connection breaks, the fate of an operation in flight is unknown. It may have taken
 * effect, and it may still do so, because it may lie in buffers on its way to the host. So it stays
 * unanswered until the next connection is established. From then on the host executes nothing that
 * came over the old connection, and the operation ends as UNKNOWN. While the host cannot be
 * reached, nothing is answered.
 *
 * <p>If the host restarts as a new incarnation, this client treats the memory as crashed from then
 * on. Accepting the empty registers as answers would lose acknowledged writes. Algorithms that can
 * cope with a memory that has lost its contents get a client of the new incarnation from {@link
 * #successor}. A process may thus have several clients of one memory. The host keeps only one
 * connection per process, so these clients could evict each other. To prevent that, a client checks
 * the host's incarnation while it connects. Only the client that is bound to that incarnation
 * finishes connecting.
 */
public final class RemoteMemory implements Memory {
  static final long RETRY_NANOS_MIN = 5_000_000;
  static final long RETRY_NANOS_MAX = 500_000_000;

  /** A connection that lasts so long counts as successful. */
  private static final long LASTING_NANOS = 5_000_000_000L;

  private final RemoteMemories all;
  private final Transport transport;
  private final OperationGate gate;
  private final int number;
  private final OperationQueue queue;

  /** The ids of the regions that are being defined, one for each definition without an answer. */
  private final List<Integer> defining = new ArrayList<>();

  /** The regions that the host refused, by their descriptors. */
  private final Map<Value, Region> refused = new LinkedHashMap<>();

  /** The newest refusal for each id of a refused region. */
  private final Map<Integer, String> reasons = new TreeMap<>();

  /** The ids of the refused regions for which the present start of the host was asked. */
  private final Set<Integer> asked = new HashSet<>();

  private final Map<Integer, Definition> definitions = new TreeMap<>();
  private @Nullable RemoteConnection connection;

  /**
   * The host's incarnation; 0 until it is first reached, unless this client is for a certain one.
   */
  private long incarnation;

  /** The incarnation that answered in its place; 0 if none has. */
  private long other;

  private boolean crashed;
  private boolean replaced;
  private boolean complained;
  private final Backoff retries;

  /** The connection that was established last, and when. */
  private @Nullable RemoteConnection established;

  private long establishedAt;
  private long connectionNumber = 1;
  private long hostStart;

  /** Whether that connection has ended soon. */
  private boolean brief;

  /** The word that a definition ends with if another region has its id. */
  private static final long CONFLICT = 1;

  private static final int REASON_MAX = 512;

  /** A region, and the callers that wait for its definition. */
  private static final class Definition {
    final Region region;
    final List<CompletableFuture<Void>> waiting = new ArrayList<>();
    boolean accepted;

    Definition(Region region) {
      this.region = region;
    }
  }

  RemoteMemory(
      RemoteMemories all, Transport transport, int number, long bytesMax, long incarnation) {
    this.all = all;
    this.transport = transport;
    gate = transport.gate();
    this.number = number;
    this.incarnation = incarnation;
    queue = new OperationQueue(transport, number, bytesMax);
    retries = new Backoff(RETRY_NANOS_MIN, RETRY_NANOS_MAX, transport::jitter);
  }

  // Called by the process.

  @Override
  public int number() {
    return number;
  }

  @Override
  public long incarnation() {
    return incarnation;
  }

  @Override
  public @Nullable Memory successor() {
    return other == 0 ? null : all.memory(number, other);
  }

  @Override
  public boolean isReachable() {
    RemoteConnection now = connection;
    return now != null && now.isOpen();
  }

  @Override
  public long connection() {
    return connectionNumber;
  }

  @Override
  public void retire(Region region) {
    hostStart = 0; // If this request is lost, the next connection is checked again.
    Completion none = outcome -> {};
    if (isDurable()
        && add(Operation.Kind.RETIRE, region, none, Value.ofWord(incarnation)) != null) {
      send();
    }
  }

  @Override
  public boolean isDurable() {
    RemoteConnection now = connection;
    return now != null && now.isDurable();
  }

  @Override
  public boolean forcesEachWrite() {
    RemoteConnection now = connection;
    return now != null && now.persistence() == RemoteConnection.Persistence.FORCED;
  }

  @Override
  public boolean isLocal() {
    return connection != null && connection.isLocal();
  }

  /**
   * Whether this client is for that incarnation. If it was for any, it is for this one from now on.
   */
  boolean leadsTo(long wanted) {
    if (incarnation == 0) {
      incarnation = wanted;
    }
    return incarnation == wanted;
  }

  boolean isCrashed() {
    return crashed;
  }

  /** Whether this client's incarnation was lost and is back, so that it needs a new client. */
  boolean isReplaced() {
    return replaced;
  }

  /** Notes that the host answers as this incarnation again. */
  void replaceIfCrashed(long returned) {
    replaced |= crashed && incarnation == returned;
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    if (!gate.admitsRead(region, register, 1, completion)) {
      return;
    }
    Operation operation = add(Operation.Kind.READ, region, completion, null);
    if (operation != null) {
      operation.register = register;
      operation.count = 1;
      send();
    }
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    readRangeFrom(0, region, first, count, completion);
  }

  @Override
  public void readRangeFrom(
      long least, Region region, int first, int count, RangeCompletion completion) {
    readRange(least, region, first, count, false, 0, completion);
  }

  void readRange(
      long least,
      Region region,
      int first,
      int count,
      boolean tagged,
      long epoch,
      RangeCompletion completion) {
    gate.checkRead(region, first, count, completion);
    if (count > transport.rangeMax()) {
      throw new IllegalArgumentException(
          "cannot read "
              + count
              + " registers; hosts read at most "
              + transport.rangeMax()
              + " at once");
    }
    if (!gate.admitsCheckedRead()) {
      return;
    }
    Operation operation = add(Operation.Kind.READ_RANGE, region, completion, null);
    if (operation != null) {
      operation.register = first;
      operation.count = count;
      operation.least = least;
      operation.tagged = tagged;
      operation.epoch = epoch;
      send();
    }
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    write(region, register, value, false, 0, completion);
  }

  void write(
      Region region, int register, Value value, boolean tagged, long epoch, Completion completion) {
    if (!gate.admitsWrite(region, register, value, completion)) {
      return;
    }
    Operation operation = add(Operation.Kind.WRITE, region, completion, value);
    if (operation != null) {
      operation.register = register;
      operation.count = 1;
      operation.tagged = tagged;
      operation.epoch = epoch;
      send();
    }
  }

  @Override
  public void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion) {
    gate.checkSwap(region, register, completion);
    if (!supportsCompareAndSwap()) {
      throw new UnsupportedOperationException(
          "memory " + number + " does not support compare-and-swap");
    }
    if (!gate.admitsCheckedSwap()) {
      return;
    }
    Operation operation = add(Operation.Kind.COMPARE_AND_SWAP, region, completion, null);
    if (operation != null) {
      operation.register = register;
      operation.count = 1;
      operation.expected = expected;
      operation.desired = desired;
      send();
    }
  }

  @Override
  public boolean supportsCompareAndSwap() {
    return transport.supportsCompareAndSwap(number);
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    gate.checkCall(completion);
    Value encoded = transport.encode(permission);
    if (!gate.admitsCheckedChange()) {
      return;
    }
    if (add(Operation.Kind.CHANGE_PERMISSION, region, completion, encoded) != null) {
      send();
    }
  }

  @Override
  public void wish(Region region, long epoch, WordCompletion completion) {
    if (!gate.admitsWish(region, completion)) {
      return;
    }
    Operation operation = add(Operation.Kind.WISH, region, completion, null);
    if (operation != null) {
      operation.epoch = epoch;
      send();
    }
  }

  @Override
  public Memory at(long epoch) {
    return new TaggedMemory(this, epoch);
  }

  @Override
  public boolean supportsFences() {
    return true;
  }

  /**
   * Defines a region, before any operation on it that is submitted later. If this incarnation is
   * lost, {@code defined} reports the answer of the one in its place.
   */
  void define(Region region, @Nullable CompletableFuture<Void> defined) {
    if (crashed) {
      if (definitions.putIfAbsent(region.id(), new Definition(region)) != null) {
        refused.put(transport.encode(region), region); // for defineAgain()
      }
      all.memory(number, other).define(region, defined);
      return;
    }
    Value descriptor = transport.encode(region);
    Definition known = definitions.get(region.id());
    if (known != null && transport.encode(known.region).equals(descriptor)) {
      if (defined != null && known.accepted) {
        defined.complete(null);
      } else if (defined != null) {
        known.waiting.add(defined);
      }
      return;
    }
    Definition definition = new Definition(region);
    if (defined != null) {
      definition.waiting.add(defined);
    }
    if (add(Operation.Kind.DEFINE, region, definition, descriptor) == null) {
      fail(
          definition,
          new IllegalStateException(
              "cannot define the region: too many operations are queued for the host of memory "
                  + number));
      return;
    }
    if (known == null) {
      definitions.put(region.id(), definition);
    }
    defining.add(region.id());
    send();
  }

  /**
   * Defines the regions of this client at another incarnation, also those that were refused here:
   * the other one may accept them. If it refuses them as well, they must not be used there either.
   */
  void defineAgain(RemoteMemory there) {
    definitions.values().forEach(definition -> there.define(definition.region, null));
    refused.values().forEach(region -> there.define(region, null));
  }

  /** Adds an operation to the queue; null if it will never end. */
  private @Nullable Operation add(
      Operation.Kind kind, Region region, Object completion, @Nullable Value value) {
    if (crashed) {
      return null;
    }
    // A restarted host may have more room. Only a region that is still in use should take it.
    if (kind != Operation.Kind.DEFINE && refusal(region) != null && asked.add(region.id())) {
      define(region, null);
    }
    boolean waits =
        kind != Operation.Kind.DEFINE
            && isBeingDefined(region.id())
            && all.rules.awaitsDefinitions();
    return queue.add(kind, region, completion, value, waits);
  }

  private boolean isBeingDefined(int region) {
    return !defining.isEmpty() && defining.contains(region);
  }

  /**
   * Posts the waiting operations, in order, while the connection has room. Called by the connection
   * when it has room again.
   */
  public void send() {
    RemoteConnection to = connection;
    if (to == null || !all.hasBegun()) {
      return;
    }
    while (queue.hasUnsent() && to.isOpen() && to.canPost()) {
      Operation operation = queue.takeUnsent();
      if (operation.kind != Operation.Kind.DEFINE) {
        operation.refused =
            all.rules.respectsRefusals()
                && refusal(Objects.requireNonNull(operation.region)) != null;
      }
      to.post(operation);
    }
  }

  @Override
  public @Nullable String refusal(Region region) {
    // The id comes first, so that operations on other regions need no encoding.
    String reason = reasons.isEmpty() ? null : reasons.get(region.id());
    return reason != null && refused.containsKey(transport.encode(region)) ? reason : null;
  }

  // Called by the connection.

  /** The oldest operation in flight; null if there is none. */
  public @Nullable Operation awaited() {
    return queue.oldestInFlight();
  }

  /**
   * Ends an operation in flight, and runs its completion.
   *
   * @param value what a read found
   * @param values what a read of several registers found
   * @param before the word before a compare-and-swap, or the epoch of a region
   * @param reason why the host refused a definition
   */
  public void ended(
      Operation operation,
      Outcome outcome,
      Value value,
      List<Value> values,
      long before,
      String reason) {
    Object completion = Objects.requireNonNull(operation.completion);
    Outcome told = operation.dropped ? Outcome.UNKNOWN : operation.refused ? Outcome.NAK : outcome;
    Operation.Kind kind = operation.kind;
    queue.end(operation);
    // From here on, operations that the completion submits may reuse the slot.
    if (!transport.isStopped()) { // by the completion of an answer that came with this one
      complete(kind, completion, told, value, values, before, reason);
    }
  }

  /**
   * Ends a definition in flight that the host has refused.
   *
   * @param conflict whether the host has another region with that id
   */
  public void definitionRefused(Operation definition, boolean conflict, String reason) {
    // The host has chosen the text. It must not fill the log, or forge lines there.
    String line =
        reason.substring(0, Math.min(reason.length(), REASON_MAX)).replaceAll("\\p{C}", "?");
    ended(definition, Outcome.NAK, Value.BOTTOM, List.of(), conflict ? CONFLICT : 0, line);
  }

  private void complete(
      Operation.Kind kind,
      Object completion,
      Outcome outcome,
      Value value,
      List<Value> values,
      long before,
      String reason) {
    switch (kind) {
      case READ -> ((ReadCompletion) completion).completed(outcome, value);
      case READ_RANGE -> ((RangeCompletion) completion).completed(outcome, values);
      case COMPARE_AND_SWAP, WISH -> ((WordCompletion) completion).completed(outcome, before);
      case WRITE, CHANGE_PERMISSION, RETIRE -> ((Completion) completion).completed(outcome);
      case DEFINE -> defined((Definition) completion, outcome, before == CONFLICT, reason);
    }
  }

  private void defined(Definition definition, Outcome outcome, boolean conflict, String reason) {
    int region = definition.region.id();
    defining.remove(Integer.valueOf(region));
    if (!isBeingDefined(region)) {
      queue.release(region);
    }
    Value descriptor = transport.encode(definition.region);
    if (outcome == Outcome.ACK) {
      refused.remove(descriptor);
      definitions.putIfAbsent(region, definition);
      definition.accepted = true;
      send();
      definition.waiting.forEach(each -> each.complete(null));
    } else {
      refused.put(descriptor, definition.region);
      definitions.remove(region, definition);
      String name = definition.region.name();
      String message = "memory " + number + " refuses region " + name + ": " + reason;
      reasons.put(region, message);
      asked.add(region);
      send();
      if (!definition.waiting.isEmpty() || transport.isWarningDue("regions of memory " + number)) {
        transport.error(
            "memory %s did not allow process %s to define region %s: %s"
                .formatted(number, transport.self(), name, reason));
      }
      fail(
          definition,
          conflict ? new RegionConflictException(message) : new IllegalArgumentException(message));
    }
  }

  private static void fail(Definition definition, RuntimeException why) {
    definition.waiting.forEach(each -> each.completeExceptionally(why));
  }

  /**
   * Whether the host, which has just proven its identity, is the known incarnation. If not, this
   * client is crashed from now on, and its connection is closed.
   */
  public boolean admits(long proven) {
    transport.authenticated(number);
    if (incarnation == 0 || incarnation == proven) {
      return true;
    }
    if (transport.isWarningDue("incarnation of memory " + number)) {
      transport.warn(
          ("memory %s at %s has restarted without its contents: process %s treats the old"
                  + " memory as crashed, and the restarted one as a new, empty memory")
              .formatted(number, transport.address(number), transport.self()));
    }
    crash(proven);
    return false;
  }

  /** Called when the incarnation of this client is lost, because another one answers. */
  void crash(long by) {
    crashed = true;
    other = by;
    all.answers(number, by);
    RemoteConnection now = connection;
    connection = null;
    if (now != null) {
      now.close("the memory has lost its contents");
    }
    List<Object> unanswered = queue.clear();
    defining.clear();
    // A process that starts may know the memory by a lost incarnation. Its regions are then defined
    // at the present one, because a failure here would look like a refusal.
    for (Object completion : unanswered) {
      if (completion instanceof Definition each) {
        each.waiting.forEach(caller -> all.memory(number, other).define(each.region, caller));
      }
    }
  }

  /**
   * Called when a connection is established. The host executes nothing more of what came over an
   * earlier one.
   */
  public void opened(RemoteConnection opened, long proven) {
    incarnation = proven;
    established = opened;
    // The same start of a host has lost nothing. A check could only take a torn register for a
    // loss.
    if (hostStart == 0 || hostStart != opened.hostStart()) {
      connectionNumber++;
      asked.clear();
    }
    hostStart = opened.hostStart();
    establishedAt = transport.clock().now();
    // A host may drop each connection for what it is sent. So the wait grows while connections end
    // soon.
    if (!brief) {
      retries.reset();
    }
    if (complained) {
      complained = false;
      transport.info("process " + transport.self() + " can reach memory " + number + " again");
    }
    List<OperationQueue.Unanswered> unknown = queue.reconnected();
    all.established(number, proven);
    all.admitted();
    send();
    for (OperationQueue.Unanswered each : unknown) {
      if (transport.isStopped()) {
        return;
      }
      complete(
          each.kind(), each.completion(), Outcome.UNKNOWN, Value.BOTTOM, List.of(), 0, "unknown");
    }
    if (isSame(opened, connection)) {
      send();
    }
  }

  @SuppressWarnings("ReferenceEquality") // compares identities on purpose
  private static boolean isSame(RemoteConnection one, @Nullable RemoteConnection other) {
    return one == other;
  }

  /** Called when a connection has ended, or could not be established. */
  public void closed(RemoteConnection ended, String why) {
    if (isSame(ended, connection)) {
      connection = null;
      if (isSame(ended, established)) {
        brief = transport.clock().now() - establishedAt <= LASTING_NANOS;
        if (!brief) {
          retries.reset();
        }
      }
      unreachable(why);
    }
  }

  /** Called when the host has refused a connection, because it speaks another protocol. */
  public void refusedFor(Protocol theirs) {
    explained();
    if (transport.isWarningDue("protocol of memory " + number)) {
      transport.warn(
          "process %s cannot use memory %s at %s: %s"
              .formatted(transport.self(), number, transport.address(number), theirs.mismatch()));
    }
  }

  /** Called when the next warning would only repeat what the transport has logged. */
  public void explained() {
    complained = complained || transport.isWarningDue("silence of memory " + number);
  }

  // Connections.

  private void unreachable(String why) {
    if (transport.isStopped() || crashed) {
      return;
    }
    // A memory whose disk is full accepts every new connection, and then does not answer.
    if (!complained && transport.isWarningDue("silence of memory " + number)) {
      complained = true;
      transport.warn(
          "process %s cannot reach memory %s at %s: %s"
              .formatted(transport.self(), number, transport.address(number), why));
    }
    connectLater();
  }

  private void connectLater() {
    var _ = transport.clock().after(retries.next(), this::connect);
  }

  /** Connects again without a warning, because the host has to admit a new epoch or a new log. */
  public void greetAgain() {
    RemoteConnection former = connection;
    if (former != null) {
      connection = null;
      former.close("the process repeats its handshake");
      connectLater();
    }
  }

  /** Connects, unless it is connected or crashed. */
  void connect() {
    if (crashed || connection != null || all.isDisconnected(number)) {
      return;
    }
    RemoteConnection made = transport.connect(this);
    if (made == null) {
      unreachable(transport.trouble());
    } else {
      connection = made;
    }
  }
}
