package org.remora.verbs;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.Operation;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RemoteConnection;
import org.remora.memory.remote.RemoteMemory;
import org.remora.verbs.access.OperationBuffers;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a process to a memory's host. Reads and writes are one-sided, on a queue pair
 * of their own; a second queue pair carries the few messages to and from the host. A read during a
 * write can return a mix of old and new bytes. So each value is written with a checksum, as a
 * {@link org.remora.memory.registers.Frame}, and is read again if the checksum is wrong.
 *
 * <p>When the host's card refuses an access, the queue pair that carries reads and writes breaks.
 * The completion identifies the refused operation. Both ends then replace the queue pair.
 *
 * <p>The refused operation is posted again if its RDMA key was stale and the process still has the
 * necessary rights. Otherwise it ends with the outcome NAK (no permission). A key is stale if the
 * host has registered the region again after it issued the key.
 *
 * <p>Operations that were posted after the refused operation are posted again. That is safe,
 * because none of them has changed the memory. A card executes requests in order, except that a
 * request may overtake an earlier read or compare-and-swap. So each write and compare-and-swap
 * waits for these ({@link PostedWork}).
 *
 * <p>The queue pair also breaks if the host's card does not answer. Then both ends replace it, too,
 * and all operations in flight end with the outcome UNKNOWN. That outcome is reported only after
 * the host has destroyed its end of the queue pair. So each of these operations has already taken
 * effect or never will.
 *
 * <p>When the whole connection is gone, the process connects again. The host closes the queue pairs
 * of the old connection before it serves the new one ({@link MemoryHost}).
 */
final class VerbsConnection implements RemoteConnection {
  private static final Logger LOG = LoggerFactory.getLogger(VerbsConnection.class);

  /**
   * Most operations that wait here. Changes of permission overtake reads and writes that wait, for
   * each change may break the queue pair.
   */
  private static final int WAITING_MAX = 256;

  /** Time limit from the start of a connection attempt until reads and writes are possible. */
  private static final long ATTEMPT_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final VerbsProcess process;
  private final VerbsTransport transport;
  private final RemoteMemory client;
  private final WayConnection way;
  private final PostedWork work;
  private final Results results;
  private final ByteBuffer out = ByteBuffer.allocate(HostMessages.BYTES_MAX);

  /** The regions as the host has described them on this connection. */
  private final Geometries regions = new Geometries();

  private final HostRequests requests;

  /** Reads and writes that wait for the queue pair, or for room in it. */
  private final ArrayDeque<VerbsOperation> waiting = new ArrayDeque<>();

  /**
   * Operations that end without the card, in a task: those that the host must not execute, and
   * local polls.
   */
  private final ArrayDeque<VerbsOperation> local = new ArrayDeque<>();

  private HostMessages.Storage storage = HostMessages.Storage.NONE;

  /**
   * The refused operation and those with unknown fate. They are settled when the queue pair is
   * reconnected.
   */
  private @Nullable VerbsOperation refused;

  private final ArrayDeque<VerbsOperation> uncertain = new ArrayDeque<>();

  /** The time limit until reads and writes are possible for the first time. */
  private Clock.@Nullable Timer attempt;

  /** Whether reads and writes have been possible on this connection. */
  private boolean established;

  /** Whether the queue pair for reads and writes is connected now. */
  private boolean open;

  private boolean closed;

  /** Marks the work requests on the queue pair for reads and writes since it was connected. */
  private int generation;

  /** Whether an answer was awaited at the last {@link #keepAlive}, and no message came since. */
  private boolean unanswered;

  private int sequence;
  private long messages;

  VerbsConnection(VerbsProcess process, RemoteMemory client, WayConnection way, PostedWork work) {
    this.process = process;
    transport = process.transport;
    this.client = client;
    this.way = way;
    this.work = work;
    results = new Results(client);
    requests = new HostRequests(this, transport, client, regions);
    generation = way.generation();
    attempt =
        transport
            .clock()
            .after(
                ATTEMPT_NANOS_MAX,
                () -> {
                  attempt = null;
                  close("no answer in time");
                });
  }

  // Called by the client

  @Override
  public boolean isOpen() {
    return established && !closed;
  }

  @Override
  public Persistence persistence() {
    return isOpen() ? storage.persistence() : Persistence.NONE;
  }

  @Override
  public boolean isLocal() {
    return storage.shown() != null;
  }

  @Override
  public long hostStart() {
    return storage.start();
  }

  @Override
  public boolean canPost() {
    return isOpen() && waiting.size() + requests.waiting() < WAITING_MAX;
  }

  @Override
  public void post(Operation operation) {
    VerbsOperation posted = (VerbsOperation) operation;
    posted.begin();
    if (operation.kind == Operation.Kind.RETIRE) {
      operation.refused = true; // The host does not answer it, so it ends here.
      if (isDurable()) {
        int region = Objects.requireNonNull(operation.region).id();
        send(out.clear().put(HostMessages.RETIRE).putInt(region).putLong(way.incarnation()).flip());
      }
    }
    if (operation.isEmpty() || (isLocal() && posted.isPoll())) {
      if (local.isEmpty()) {
        process.execute(this::endLocal);
      }
      local.add(posted);
    } else if (posted.needed() != 0 && !waiting.isEmpty()) {
      waiting.add(posted);
    } else {
      submit(posted);
    }
  }

  private void endLocal() {
    List<VerbsOperation> all = List.copyOf(local);
    local.clear(); // so what the completions submit calls this once again
    for (VerbsOperation each : all) {
      if (isOver()) {
        return;
      } else if (each.isEmpty()) {
        ended(each, Outcome.NAK);
      } else if (each.readFrom(Objects.requireNonNull(storage.shown()), regions)) {
        results.add(each, storage.isEach());
      } else {
        each.begin();
        submit(each);
      }
    }
  }

  /** Whether operations get no answer from this connection any more. */
  private boolean isOver() {
    return closed || transport.isStopped();
  }

  private void submit(VerbsOperation operation) {
    int region = Objects.requireNonNull(operation.region).id();
    switch (operation.kind) {
      case DEFINE -> requests.define(operation);
      case RETIRE -> throw new IllegalStateException("a request to retire has ended already");
      case CHANGE_PERMISSION, WISH -> requests.ask(operation);
      case READ, READ_RANGE, WRITE, COMPARE_AND_SWAP -> {
        Geometry geometry = regions.get(region);
        if (geometry == null || !operation.isAllowed(geometry)) {
          // By what is known here, the memory would refuse the operation and break the queue pair.
          // Ask the host instead, which may have granted the right in the meantime.
          requests.ask(operation);
        } else if (!geometry.lacksKeys()) {
          post(operation, geometry);
        } else if (mayAskForKeys(geometry)) {
          requests.ask(operation);
        } else {
          waiting.add(operation); // until the operations of the earlier epoch have ended
        }
      }
    }
  }

  /**
   * Safety: no operation under a key of an earlier epoch may be in flight, because a new key may
   * equal it ({@link HostPeer#grantKeys}).
   */
  boolean mayAskForKeys(Geometry geometry) {
    return geometry.lacksKeys() && open && !work.uses(geometry.region());
  }

  private void post(VerbsOperation operation, Geometry geometry) {
    if (!open || !work.admits(operation)) {
      waiting.add(operation);
      return;
    }
    try {
      operation.notice = 0;
      work.post(operation, geometry, way, generation);
      if (!operation.isRead()
          && !operation.isSwap(geometry)
          && results.notices(operation, geometry)) {
        work.attachNotice(geometry.base() + operation.register);
      }
    } catch (IOException e) {
      if (!work.isLast(operation)) {
        // The operation was not posted, and never will be.
        work.giveBack(operation);
        uncertain.add(operation);
      }
      brokeWhilePosting(e);
    }
  }

  /** Lets a read or write wait for {@link #postWaiting}. */
  void postLater(VerbsOperation operation) {
    waiting.add(operation);
  }

  /** Posts what waits here, and then what waits at the client. */
  void postWaiting() {
    for (int left = waiting.size();
        left > 0 && open && !isOver() && work.admits(waiting.element());
        left--) {
      submit(waiting.remove());
    }
    if (!isOver()) {
      client.send();
    }
  }

  /** Posts the requests collected since the last time. */
  void flush() {
    try {
      while (open && results.isDue() && work.hasRoom()) {
        results.name(this::notice);
      }
      if (!closed && work.isDue()) {
        work.flush(way.data());
      }
    } catch (IOException e) {
      brokeWhilePosting(e);
    }
  }

  private void notice(int region, int register) throws IOException {
    messages++;
    work.notice(Objects.requireNonNull(regions.get(region)).base() + register, way, generation);
  }

  /** Called once a second. */
  void keepAlive() {
    if (open && work.tick() > way.stillSecondsMax()) {
      broke(work.removeAll(), CompletionQueue.RETRIES_EXCEEDED);
    }
    // A card notices that a host's machine is gone only while it has work for it.
    boolean waitsForHost = unanswered || (storage.isEach() && client.awaited() != null);
    unanswered = !open || requests.awaitsAnswer();
    if (isOpen() && waitsForHost && way.mailbox().isIdle()) {
      send(out.clear().put(HostMessages.ASK).putInt(0).putInt(-1).flip());
    }
    // The same holds for a broken queue pair, over which no answer would ever arrive.
    if (open && storage.isEach() && results.isWaiting() && work.hasRoom()) {
      try {
        work.probe(way, generation);
      } catch (IOException e) {
        brokeWhilePosting(e);
      }
    }
  }

  // Completions

  /**
   * Called when a work request has completed, and with it all earlier ones on the same queue pair.
   */
  void dataCompleted(long request, int status) {
    if (!open || !WorkId.isOf(request, generation)) {
      return; // of an earlier connection of the queue pair
    }
    int done = work.endedWith(request, status == CompletionQueue.SUCCESS);
    if (status != CompletionQueue.SUCCESS) {
      // First put the rest aside: the completions that run now may submit more operations.
      List<VerbsOperation> all = work.removeAll();
      broke(all.subList(done, all.size()), status);
      all.subList(0, done).forEach(this::succeeded);
    } else {
      // A completion may submit an operation, and posting that may reveal that the queue pair is
      // broken.
      int before = generation;
      for (int i = 0; i < done && before == generation && !closed; i++) {
        succeeded(work.remove());
      }
    }
    postWaiting();
  }

  /** Called with the host's answer to notices: so many of this queue pair are stored. */
  void answerCompleted(long request, int status, int count) {
    // After a failure, the next request or probe reports that the queue pair is broken.
    if (open && WorkId.isOf(request, generation) && status == CompletionQueue.SUCCESS) {
      try {
        way.expectAnswer();
      } catch (IOException e) {
        LOG.debug("cannot post to the queue pair for memory {}", client.number(), e);
      }
      stored(results.newIn(count));
    }
  }

  private void stored(int notices) {
    if (results.awaits(notices)) {
      results.stored(notices, this::isOver);
      postWaiting();
    } else {
      close("the memory's host has answered a request to store registers that it did not get");
    }
  }

  private void succeeded(VerbsOperation operation) {
    if (work.isEmpty(operation)) {
      return;
    }
    OperationBuffers.Buffer buffer = Objects.requireNonNull(operation.buffer);
    boolean all = true;
    if (operation.isRead()) {
      if (operation.stamps != null) {
        operation.read.takeStamps(operation.stamps.bytes, 0);
      }
      all = operation.read.take(buffer.bytes);
    } else {
      operation.before = buffer.bytes.getLong(0);
    }
    boolean swap = operation.isSwap(operation.posted);
    work.giveBack(operation);
    if (isOver()) {
      return;
    }
    if (!all) {
      waiting.add(operation); // a range need not be a snapshot
      return;
    }
    if (operation.kind == Operation.Kind.WRITE && swap && operation.before != operation.expected) {
      // The expected word was wrong, so nothing was written. Try again with the current word.
      operation.expected = operation.before;
      waiting.add(operation);
      return;
    }
    Geometry posted = operation.posted;
    if (posted.allows(Geometry.SOLE)
        && !(requests.isIdle() && posted.equals(regions.get(posted.region())))) {
      // Safety: this process may have regained a lost permission, under the same key. Then another
      // has written meanwhile, and the notice of an earlier write does not stand for this one.
      operation.notice = 0;
    }
    results.add(operation, storage.isEach());
  }

  void ended(VerbsOperation operation, Outcome outcome) {
    client.ended(operation, outcome, Value.BOTTOM, List.of(), 0, "");
  }

  // Broken queue pairs

  private void brokeWhilePosting(IOException e) {
    LOG.debug("cannot post to the queue pair for memory {}", client.number(), e);
    broke(work.removeAll(), CompletionQueue.FLUSHED);
  }

  /**
   * Called when the queue pair broke at the first of these operations. All were posted, none has
   * succeeded.
   */
  private void broke(List<VerbsOperation> left, int status) {
    open = false;
    generation = transport.nextGeneration();
    try {
      // First: a queue pair that is still up would answer reads into buffers that are reused.
      process.renewData(way);
    } catch (IOException e) {
      close(e.toString()); // also ends the queue pair
    }
    left.forEach(work::giveBack);
    if (closed) {
      return;
    }
    boolean nak =
        status == CompletionQueue.REMOTE_ACCESS || status == CompletionQueue.REMOTE_INVALID_REQUEST;
    transport.countBreak(nak);
    List<VerbsOperation> operations = left.stream().filter(each -> !work.isEmpty(each)).toList();
    if (nak && !work.isEmpty(left.get(0))) {
      refused = operations.get(0);
      // A card executes the requests of a peer in order and, after a refusal, no more of them.
      waiting.addAll(operations.subList(1, operations.size()));
    } else {
      uncertain.addAll(operations);
    }
    open();
  }

  /** Asks the host to connect a new queue pair for reads and writes. */
  private void open() {
    sequence = process.randomSequence();
    send(out.clear().put(HostMessages.OPEN).putInt(way.data().number()).putInt(sequence).flip());
  }

  /** Called when reads and writes are possible, for the first time or again. */
  private void opened() {
    if (!established) {
      established = true;
      endAttempt();
      // Checked again: since the host's proof, the process may have assigned this client to another
      // incarnation, whose contents this host does not have.
      if (client.admits(way.incarnation())) {
        transport.reached(client.number());
        client.opened(this, way.incarnation());
      }
      return;
    }
    // Only now may these operations end. The host's end was destroyed, so each operation that was
    // in flight has taken effect or never will.
    int unknown = uncertain.size();
    VerbsOperation nak = refused;
    refused = null;
    if (nak != null) {
      judge(nak);
    }
    for (int left = unknown; left > 0 && !isOver(); left--) {
      ended(uncertain.remove(), Outcome.UNKNOWN);
    }
    postWaiting();
  }

  /**
   * Decides the fate of a refused operation. If the region was registered anew since it was posted,
   * only its old key was refused; the host has reported the current rights since.
   */
  private void judge(VerbsOperation operation) {
    Geometry now = regions.get(operation.posted.region());
    if (now != null
        && operation.isAllowed(now)
        && now.registration() != operation.posted.registration()) {
      waiting.add(operation);
    } else {
      ended(operation, Outcome.NAK);
    }
  }

  // Messages

  void send(ByteBuffer message) {
    messages++;
    try {
      way.mailbox().send(message);
    } catch (IOException e) {
      close(e.toString());
    }
  }

  /** Called when a message has arrived here, or one of this side has arrived at the host. */
  void controlCompleted(long request, int status, int bytes) {
    if (closed || !WorkId.isOf(request, way.generation())) {
      return; // of an earlier connection
    }
    if (status != CompletionQueue.SUCCESS) {
      close("a control message failed with completion status " + status);
      return;
    }
    int slot = WorkId.index(request);
    Runnable effect = () -> {};
    try {
      if (WorkId.kind(request) == WorkId.SENT) {
        way.mailbox().sent(slot);
      } else {
        ByteBuffer in = way.mailbox().received(slot, bytes);
        effect = way.isEstablished() ? received(in) : proven(in);
        way.mailbox().release(slot);
      }
    } catch (IOException
        | BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException e) {
      close(e.toString());
      return;
    }
    // Outside, because it may run the program's callbacks: what they throw must stop the process.
    effect.run();
  }

  /** Handles the host's proof; returns what follows from it. */
  private Runnable proven(ByteBuffer in) throws IOException {
    try {
      way.proven(in);
    } catch (WayConnection.ReplacedException e) {
      return () -> {
        process.remotes().refused(client.number(), e.epoch);
        close(String.valueOf(e.getMessage()));
      };
    }
    long incarnation = way.incarnation();
    if (incarnation == 0) {
      throw new IllegalArgumentException(
          "the host sent 0 as the memory's incarnation number, which is invalid");
    }
    return () -> {
      Long named = way.named();
      Long theirs = way.hostLog();
      if (theirs != null) {
        transport.logCheck.metMemory(client.number(), theirs);
      }
      if (!way.isEstablished()) {
        leaveOtherLog(); // a foreign memory is no new incarnation of ours
      } else if (client.admits(incarnation)) {
        open();
        if (named != null && named != transport.logCheck.log()) {
          nameLog();
        }
      }
    };
  }

  /**
   * Names the process's log again. The memory joins it if it has none, and answers with its own.
   */
  void nameLog() {
    if (!closed && way.isEstablished() && way.named() != null) {
      send(Handshake.putLog(out.clear(), transport.logCheck.log()).flip());
    }
  }

  private void hostNamed(long theirs) {
    transport.logCheck.metMemory(client.number(), theirs);
    // The process may have adopted that log just now.
    if (!LogIdentity.admits(theirs, transport.logCheck.log())) {
      leaveOtherLog();
    }
  }

  private void leaveOtherLog() {
    client.explained();
    close("the memory belongs to another log");
  }

  /** Reads a message of the host; returns what follows from it. */
  private Runnable received(ByteBuffer in) throws IOException {
    unanswered = false;
    byte kind = in.get();
    if (kind == HostMessages.OPENED) {
      int pairNumber = in.getInt();
      int hostSequence = in.getInt();
      if (in.getInt() != sequence || open) {
        return () -> {}; // the answer to an earlier request
      }
      int reads = Math.max(1, in.getInt());
      storage = established ? storage : HostMessages.takeStorage(in);
      way.connectData(pairNumber, hostSequence, sequence, reads);
      if (storage.isEach()) {
        way.expectAnswers(generation);
        results.opened(storage);
      }
      open = true;
      return this::opened;
    }
    if (kind == HostMessages.LOG && way.named() != null) {
      long theirs = in.getLong();
      return () -> hostNamed(theirs);
    }
    return requests.received(kind, in);
  }

  // The connection

  /** Handles an event of the connection. */
  void event(ConnectionEvent event) {
    if (event.type() == ConnectionEvent.Type.REJECTED) {
      Protocol other = Handshake.otherProtocol(event.privateData());
      if (other != null) {
        client.refusedFor(other);
      }
    }
    try {
      process.advance(way, event);
    } catch (IOException e) {
      close(String.valueOf(e.getMessage()));
    }
  }

  private void endAttempt() {
    Clock.Timer timer = attempt;
    if (timer != null) {
      attempt = null;
      timer.cancel();
    }
  }

  @Override
  public void close(String why) {
    if (closed) {
      return;
    }
    closed = true;
    open = false;
    endAttempt();
    transport.close(this, way, why);
    // Not before: until then, the card may write into the buffers.
    work.removeAll().forEach(work::giveBack);
    client.closed(this, why);
  }

  /** Releases everything; after the loop has ended. */
  void abandon() throws IOException {
    closed = true;
    way.close();
  }

  WorkRequests workRequests() {
    return work.counted(messages);
  }
}
