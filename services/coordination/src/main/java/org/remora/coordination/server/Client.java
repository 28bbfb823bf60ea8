package org.remora.coordination.server;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.Answer;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Session;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.platform.Platform;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordination server's state for one client connection and its session. Used on the event loop
 * only.
 *
 * <p>Requests take effect and are answered in the order in which the client sent them. A write is
 * added at once to the next {@code Batch} that the server will append to the log. If the client
 * sends a read while one of its writes is pending, the read is queued in this object. The read runs
 * right after that write is applied, before the rest of the batch. So a read sees all earlier
 * requests of its client and none of the later ones.
 */
final class Client {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /** Limit of reads that wait for earlier writes, since each may have a large answer. */
  private static final int WAITING_READS_MAX = 32;

  /** The heap of the longest identity. */
  private static final int IDENTITY_BYTES = 2_200;

  /** The state of the connection. */
  private enum Phase {
    /** The connect request, which opens or resumes a session, has not arrived yet. */
    NEW,
    /** The connect request is in the log, and its answer is pending. */
    OPENING,
    OPEN,
    /** Read-only mode: the log does not answer, and the client accepts reads of old state. */
    READ_ONLY,
    /** A reconfiguration of the group is running. No other request is processed until it ends. */
    WAITING,
    /** The client has asked to close its session. No further request is processed. */
    ENDING,
    CLOSED
  }

  private final Clients server;
  private final Batches batches;
  final Connection connection;
  private final Queue<Value> arrived = new ArrayDeque<>();

  /** Unanswered writes and the reads that wait for them, in order. */
  private final Queue<ClientRequest> line = new ArrayDeque<>();

  private int waitingReads;
  private Phase phase = Phase.NEW;
  private List<Identity> identities;
  private long session;
  private int timeoutMillis;
  private long number;
  private boolean heard;
  private @Nullable SaslLogin login;

  final Traffic traffic;

  Client(Clients server, Connection connection, InetAddress from) {
    this.server = server;
    batches = server.batches;
    traffic = new Traffic(server.traffic);
    this.connection = connection;
    identities = List.of(new Identity("ip", from.getHostAddress()));
  }

  /** Adds an identity that TLS or SASL has authenticated. */
  void proven(Identity identity) {
    identities = Credentials.add(identities, identity);
    if (server.settings.superUsers().contains(identity)) {
      identities = Credentials.add(identities, Identity.SUPER);
    }
  }

  List<Identity> identities() {
    return identities;
  }

  /** The id of the session; 0 before there is one. */
  long session() {
    return session;
  }

  int timeoutMillis() {
    return timeoutMillis;
  }

  /** The number of requests that were received and not answered yet. */
  int outstanding() {
    return arrived.size() + line.size();
  }

  /** Whether no connect request has arrived. That includes connections for four-letter commands. */
  boolean isNew() {
    return phase == Phase.NEW;
  }

  boolean isOpen() {
    return phase == Phase.OPEN
        || phase == Phase.READ_ONLY
        || phase == Phase.WAITING
        || phase == Phase.ENDING;
  }

  boolean isClosed() {
    return phase == Phase.CLOSED;
  }

  /** Whether the connection is in read-only mode, in which reads may return old state. */
  boolean isReadOnly() {
    return phase == Phase.READ_ONLY;
  }

  /** Whether the connection must close, because the replicas may expire its session soon. */
  boolean lacksLease() {
    return isOpen() && !isReadOnly() && !server.hasLease(timeoutMillis);
  }

  boolean timesOutBefore(long nanos) {
    return isOpen() && !isReadOnly() && 1_000_000L * timeoutMillis < nanos;
  }

  /** Whether the client has sent anything since the previous call. */
  boolean wasHeard() {
    boolean was = heard;
    heard = false;
    return was && isOpen();
  }

  /** Handles a frame from the client. */
  void arrived(Value frame) {
    heard = true;
    traffic.received(frame.length());
    arrived.add(frame);
    proceed();
  }

  /** Processes the received frames, until too many requests wait or too much output is unsent. */
  void proceed() {
    while (!arrived.isEmpty()
        && (phase == Phase.NEW || phase == Phase.OPEN || phase == Phase.READ_ONLY)
        && !connection.isEvicted()
        && hasRoom(arrived.element())) {
      Value frame = arrived.remove();
      connection.taken(frame.length());
      try {
        take(frame);
      } catch (MalformedValueException malformed) {
        LOG.debug("{} sent an invalid request: {}", connection, malformed.getMessage());
        close();
      } catch (RuntimeException bug) {
        // Uncaught, it would stop this process, and then every other server that the client tries.
        LOG.error("closing the connection {} because of a bug", connection, bug);
        close();
      }
    }
  }

  private boolean hasRoom(Value next) {
    if (waitingReads >= WAITING_READS_MAX || connection.isCongested()) {
      return false;
    }
    if (batches.isFull() && addsToBatch(next)) {
      server.hold(this);
      return false;
    }
    return true;
  }

  private boolean addsToBatch(Value frame) {
    if (phase == Phase.NEW) {
      return !server.isCutOff();
    }
    return phase == Phase.OPEN && isWrite(frame);
  }

  /** Whether a request goes through the log. May be called on any thread. */
  static boolean isWrite(Value frame) {
    return frame.length() >= 2 * Integer.BYTES
        && Ops.isLogged(frame.asBuffer().getInt(Integer.BYTES));
  }

  private void take(Value frame) {
    ValueReader reader = new ValueReader(frame);
    if (phase == Phase.NEW) {
      if (connection.isDropped) {
        // The client may have resumed its session elsewhere. Resuming it here would disconnect it.
        close();
      } else {
        connect(reader, frame.length());
      }
      return;
    }
    if (lacksLease()) { // a paused server must not answer before its next round notices
      server.closeExpiring(Client::lacksLease);
      return;
    }
    int xid = reader.takeInt();
    int op = reader.takeInt();
    server.trace.request(this, xid, op);
    Value body = frame.slice(2 * Integer.BYTES, frame.length() - 2 * Integer.BYTES);
    if (op != Ops.AUTH && op != Ops.SASL && !isKnownEnough()) {
      reply(xid, 0, Errors.AUTH_REQUIRED, Value.EMPTY);
      close();
      return;
    }
    if (op == Ops.PING) {
      reply(xid, server.state.zxid(), Errors.OK, Value.EMPTY); // never waits for a write
      traffic.noted(op, xid, server.state.zxid());
    } else if (op == Ops.AUTH) {
      authenticate(xid, new ValueReader(body));
    } else if (phase == Phase.READ_ONLY && (Ops.isLogged(op) || op == Ops.RECONFIG)) {
      reply(xid, server.state.zxid(), Errors.NOT_READ_ONLY, Value.EMPTY);
      if (op == Ops.CLOSE_SESSION) {
        close();
      }
    } else if (Ops.isLogged(op)) {
      write(xid, op, body);
    } else if (op == Ops.RECONFIG) {
      phase = Phase.WAITING;
      // An empty command serves as a barrier: it is answered after all earlier requests.
      batches.addBarrier(answer -> reconfigure(xid, body));
    } else {
      var request = new ClientRequest(xid, op, body, identities, Platform.current().nanoTime());
      if (line.isEmpty()) {
        read(request);
      } else {
        waitingReads++;
        connection.account.input(body.length());
        line.add(request);
      }
    }
  }

  private void write(int xid, int op, Value body) {
    if (op == Ops.CLOSE_SESSION) {
      phase = Phase.ENDING;
    }
    var request = new ClientRequest(xid, op, body, identities, Platform.current().nanoTime());
    line.add(request);
    if (!server.state.room().admitsRequest(body.length())) {
      // A refused batch would close all connections. The empty command keeps the answers in order.
      batches.addBarrier(answer ->
          answered(request, new Answer(Errors.QUOTA_EXCEEDED, answer.zxid(), Value.EMPTY)));
      return;
    }
    batches.add(
        new Command.Request(
            session, number, identities, op, body, server.settings.enforcesQuotas()),
        answer -> {
          // Also if the connection has closed meanwhile: the change has taken effect.
          server.audit.answered(session, request, answer);
          answered(request, answer);
        });
  }

  private boolean isKnownEnough() {
    Set<String> schemes = server.settings.requiredSchemes();
    return schemes.isEmpty()
        || identities.stream().anyMatch(identity -> schemes.contains(identity.scheme()));
  }

  private void connect(ValueReader reader, int bytes) {
    int version = reader.takeInt();
    long zxid = reader.takeLong();
    int timeout = server.settings.timeoutMillis(reader.takeInt());
    long id = reader.takeLong();
    Value password = Records.takeCopy(reader);
    // Old clients do not send the read-only flag, and do not expect it in the answer.
    int known = 3 * Integer.BYTES + 2 * Long.BYTES + Math.max(0, password.length());
    boolean asksReadOnly = bytes > known;
    boolean mayReadOnly = asksReadOnly && Records.takeBoolean(reader);
    if (version != 0) {
      throw new MalformedValueException("unsupported protocol version " + version);
    }
    if (!server.waitsFor().isEmpty()) {
      close(); // a session would make the service refuse its import
      return;
    }
    if (!server.admits(this, id, password)) {
      close(); // not "expired": the session is alive, and the client may yet reach its owner
      return;
    }
    if (server.isCutOff()) {
      if (mayReadOnly) {
        connectReadOnly(id, password, timeout, zxid);
      } else {
        // The request would wait for the log long after the client has gone to another server.
        close();
      }
      return;
    }
    phase = Phase.OPENING;
    timeoutMillis = timeout;
    if (id == 0) {
      open(zxid, asksReadOnly);
    } else {
      resume(id, password, zxid, asksReadOnly);
    }
  }

  private void open(long seen, boolean asksReadOnly) {
    Value password = server.passwords.generate();
    Command open = new Command.Open(server.passwords.verifier(password), timeoutMillis, seen);
    batches.add(open, answer -> connected(answer, password, seen, asksReadOnly));
  }

  /**
   * Checks the password here, so that it stays out of the log. If this server has not applied the
   * opening of the session yet, the first attempt fails, and a second one follows.
   */
  private void resume(long id, Value password, long seen, boolean asksReadOnly) {
    // A client with lost changes could believe that it holds a lock which another one has by now.
    // This server may only lag, though, so a failed attempt first brings it up to date.
    Value verifier = seen > server.state.zxidFor(id) ? Value.EMPTY : verified(id, password);
    batches.add(
        new Command.Resume(id, verifier, timeoutMillis, seen),
        answer -> {
          if (answer.error() != Errors.SESSION_EXPIRED
              || phase != Phase.OPENING
              || verified(id, password).equals(Value.EMPTY)) {
            connected(answer, password, seen, asksReadOnly);
          } else if (seen > server.state.zxidFor(id)) {
            server.refusedAhead(this, seen, server.state.zxidFor(id));
            close();
          } else {
            resume(id, password, seen, asksReadOnly);
          }
        });
  }

  /** The verifier of a session; empty if the session is unknown, or has another password. */
  private Value verified(long id, Value password) {
    Session known = server.state.session(id);
    return known != null && known.accepts(password) ? known.verifier : Value.EMPTY;
  }

  /**
   * Opens a read-only connection. A client with a session keeps it, and resumes it once the log
   * answers again. A client without one gets a temporary id that no session has.
   */
  private void connectReadOnly(long id, Value password, int timeout, long seen) {
    Session known = server.state.session(id);
    boolean isTemporary = id <= 0 && known == null;
    if (seen > server.state.zxid()
        || server.state.zxidFor(id) < server.state.zxid() // later ids would look like lost changes
        || server.state.zxid() == 0 // this replica has applied nothing yet
        || (!isTemporary && (known == null || !known.accepts(password)))) {
      close(); // another server may be more up to date
      return;
    }
    Value proof = id == 0 ? server.passwords.generate() : password;
    session = id == 0 ? server.passwords.temporaryId() : id;
    timeoutMillis = timeout;
    phase = Phase.READ_ONLY;
    server.opened(this);
    greet(timeout, session, proof, true);
  }

  private void connected(Answer answer, Value password, long seen, boolean asksReadOnly) {
    if (answer.error() == Errors.RUNTIME_INCONSISTENCY) {
      server.refusedAhead(this, seen, answer.zxid());
    }
    if (phase != Phase.OPENING) {
      return;
    }
    if (answer.error() == Errors.OK && server.hasLease(timeoutMillis)) {
      ValueReader reader = new ValueReader(answer.body());
      session = reader.takeLong();
      number = reader.takeLong();
      phase = Phase.OPEN;
      server.opened(this);
      greet(timeoutMillis, session, password, asksReadOnly);
      proceed();
    } else {
      if (answer.error() == Errors.SESSION_EXPIRED) {
        greet(0, 0, Value.of(new byte[Passwords.BYTES]), asksReadOnly);
      }
      close();
    }
  }

  private void greet(int timeout, long id, Value password, boolean asksReadOnly) {
    RecordWriter greeting =
        new RecordWriter()
            .putInt(0) // the frame's length
            .putInt(0) // the protocol's version
            .putInt(timeout)
            .putLong(id)
            .putValue(password);
    if (asksReadOnly) {
      greeting.putBoolean(phase == Phase.READ_ONLY);
    }
    connection.send(greeting.toFrame());
    traffic.noted(Traffic.CONNECT, 0, server.state.zxid());
  }

  private void authenticate(int xid, ValueReader reader) {
    reader.takeInt();
    String scheme = Records.takePath(reader);
    List<Identity> proven =
        Credentials.check(scheme, reader.takeValue(), server.settings.superDigest(), identities);
    if (proven.isEmpty() || !server.mayAssert(this, identities, proven)) {
      server.counts.failedLogins++;
      reply(xid, 0, Errors.AUTH_FAILED, Value.EMPTY);
      close();
    } else {
      connection.account.keep((long) IDENTITY_BYTES * (proven.size() - identities.size()));
      identities = proven;
      reply(xid, 0, Errors.OK, Value.EMPTY);
      server.trimWatches();
    }
  }

  /** Handles a message of a SASL login. */
  private void logIn(ClientRequest request) {
    try {
      SaslLogin current = login == null ? new SaslLogin(server.settings) : login;
      login = current;
      Value answer = current.respond(new ValueReader(request.body()).takeValue());
      if (current.isComplete()) {
        login = null; // another login may follow
        List<Identity> before = identities;
        proven(new Identity("sasl", current.user()));
        if (!server.mayAssert(this, before, identities)) {
          throw new SaslException("this server may not assert the identity");
        }
      }
      reply(request.xid(), 0, Errors.OK, new RecordWriter().putValue(answer).toValue());
    } catch (SaslException | MalformedValueException refused) {
      server.counts.failedLogins++;
      LOG.warn(
          "closing the connection {}: its login failed: {}{}",
          connection,
          refused.getMessage(),
          refused.getCause() == null ? "" : ": " + refused.getCause().getMessage());
      reply(request.xid(), 0, Errors.AUTH_FAILED, Value.EMPTY);
      close();
    }
  }

  private void reconfigure(int xid, Value record) {
    var _ =
        server
            .reconfiguration
            .perform(record, identities)
            .whenComplete((reply, failure) -> {
              server.audit.reconfigured(session, identities, failure == null);
              if (phase != Phase.WAITING) {
                return;
              }
              phase = Phase.OPEN;
              if (failure == null) {
                reply(xid, server.state.zxid(), Errors.OK, reply);
              } else {
                reply(xid, server.state.zxid(), Reconfiguration.error(failure), Value.EMPTY);
              }
              proceed();
            });
  }

  private void answered(ClientRequest request, Answer answer) {
    if (!isOpen()) {
      return;
    }
    if (!request.equals(line.poll())) {
      throw new IllegalStateException("an answer has arrived out of order");
    }
    if (answer.error() == Errors.SESSION_EXPIRED || answer.error() == Errors.SESSION_MOVED) {
      close();
      return;
    }
    if (lacksLease()) { // the answer is late, and a lock that it grants may be lost already
      server.closeExpiring(Client::lacksLease);
      return;
    }
    reply(request.xid(), answer.zxid(), answer.error(), answer.body());
    traffic.answered(request, answer.zxid());
    if (request.op() == Ops.CLOSE_SESSION) {
      close();
      return;
    }
    while (!line.isEmpty() && isOpen() && !Ops.isLogged(line.element().op())) {
      waitingReads--;
      ClientRequest next = line.remove();
      connection.account.input(-next.body().length());
      read(next);
    }
    proceed();
  }

  private void read(ClientRequest request) {
    if (request.op() == Ops.SASL && server.settings.hasSasl()) {
      logIn(request);
      return;
    }
    long zxid = server.state.zxid();
    Reply reply = new Reply(RecordWriter.reply(request.xid(), zxid, Errors.OK, 128));
    int error;
    try {
      server.reads.perform(this, request, reply);
      reply.sendTo(connection);
      traffic.answered(request, zxid);
      return;
    } catch (Refusal refusal) {
      error = refusal.code();
    } catch (MalformedValueException malformed) {
      error = Errors.MARSHALLING;
    }
    reply(request.xid(), zxid, error, Value.EMPTY);
    traffic.answered(request, zxid);
    if (error == Errors.UNIMPLEMENTED) {
      close();
    }
  }

  private void reply(int xid, long zxid, int error, Value body) {
    connection.send(RecordWriter.reply(xid, zxid, error, body.length()).putBytes(body).toFrame());
  }

  /** Sends a watch event, ahead of any answer that reflects the change. */
  void event(ByteBuffer frame) {
    server.trace.event(this);
    connection.sendEvent(frame);
  }

  /** Called when the session has ended or moved to another connection. */
  void lost() {
    // A client that has asked to close its session gets the answer first.
    if (phase != Phase.ENDING) {
      close();
    }
  }

  /** Closes the connection after all pending output is sent. The session stays. */
  void close() {
    if (phase != Phase.CLOSED) {
      if (wasHeard()) {
        server.heardLast(session);
      }
      phase = Phase.CLOSED;
      arrived.clear();
      line.clear();
      server.closed(this);
      connection.finish();
    }
  }
}
