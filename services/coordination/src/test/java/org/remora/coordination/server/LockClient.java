package org.remora.coordination.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.remora.coordination.server.ModelLog.MILLIS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.remora.coordination.tree.Change;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * A ZooKeeper client in virtual time. It takes a lock again and again, and under it writes a large
 * node and a TTL node. It reports every false answer or event to the {@link Referee}.
 */
final class LockClient {
  static final String LOCK = "/app/lock";

  private static final List<Access> OURS =
      List.of(new Access(Access.ALL, new Identity("auth", "")));
  private static final int STAT_BYTES = 68;

  private record Reply(long zxid, int error, Value body) {}

  private final Clock clock;
  private final Random random;
  private final Referee referee;
  private final ModelLog log;

  /** Its server; null while that is down. */
  private final Supplier<Clients> server;

  private Link link;
  private Value password = Value.EMPTY;
  private int timeoutMillis;
  private long seen;
  private long heardAt;
  private long longestSilence;

  long session;

  /** The client sends nothing before this time. */
  long pausedUntil;

  /** When it has last got the lock. */
  long lockedAt;

  LockClient(Clock clock, Random random, Referee referee, ModelLog log, Supplier<Clients> server) {
    this.clock = clock;
    this.random = random;
    this.referee = referee;
    this.log = log;
    this.server = server;
  }

  boolean isConnected() {
    return link != null && link.isOpen;
  }

  /** The longest time in which its server got nothing from it, in this session. */
  long longestSilence() {
    return Math.max(longestSilence, clock.now() - heardAt);
  }

  /** The connection breaks without a word to the server. */
  void disconnect() {
    link = null;
  }

  /** Connects or pings, and repeats that for ever. */
  void run() {
    Clients at = server.get();
    if (clock.now() >= pausedUntil && at != null) {
      if (link == null) {
        connect(at);
      } else if (link.isOpen) {
        link.ask(Ops.PING, new RecordWriter(), reply -> {});
      }
    }
    clock.after((40 + random.nextInt(60)) * MILLIS, this::run);
  }

  private void connect(Clients at) {
    if (session == 0) {
      timeoutMillis = List.of(400, 600, 1_000, 2_500).get(random.nextInt(4));
    }
    try {
      link = new Link(at);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    at.add(link.client);
    link.write(
        new RecordWriter()
            .putInt(0)
            .putLong(seen)
            .putInt(timeoutMillis)
            .putLong(session)
            .putValue(password));
  }

  private final class Link extends Connection {
    private final Clients at;
    private final Map<Integer, Consumer<Reply>> pending = new HashMap<>();
    private final int firstEntry = log.entries.size();
    private boolean isOpen;
    private int xid;

    /** The fencing token while it holds the lock; else 0. */
    private long token;

    /** The transaction after which a watch waits for the lock's deletion; 0 if none does. */
    private long watchedFrom;

    Link(Clients at) throws IOException {
      super(
          null,
          null,
          null,
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
          at,
          null,
          null);
      this.at = at;
    }

    private void write(RecordWriter frame) {
      if (isOpen) {
        longestSilence = longestSilence();
        heardAt = clock.now();
      }
      client.arrived(frame.toValue());
      at.batches.flush();
    }

    private void ask(int op, RecordWriter record, Consumer<Reply> then) {
      later(
          0,
          () -> {
            pending.put(++xid, then);
            write(new RecordWriter().putInt(xid).putInt(op).putBytes(record.toValue()));
          });
    }

    private void later(int millis, Runnable task) {
      clock.after(
          1 + millis * MILLIS + Math.max(0, pausedUntil - clock.now()),
          () -> {
            if (link == this) {
              task.run();
            }
          });
    }

    @Override
    void send(ByteBuffer frame) {
      if (link != this) {
        return;
      }
      Value bytes = Value.copyOf(frame, 4, frame.remaining() - 4);
      ValueReader reader = new ValueReader(bytes);
      if (!isOpen) {
        greeted(reader);
        return;
      }
      int number = reader.takeInt();
      Reply reply =
          new Reply(reader.takeLong(), reader.takeInt(), bytes.slice(16, bytes.length() - 16));
      Map.Entry<Long, Change> due = watchedFrom == 0 ? null : referee.lock.higherEntry(watchedFrom);
      if (number == -1) {
        // A watch for the creation may be left from an earlier attempt.
        Change change = referee.lock.get(reply.zxid);
        referee.check(
            change != null && reader.takeInt() == (change.type() == Change.Type.CREATED ? 1 : 2),
            "an event was invented");
        if (watchedFrom != 0) {
          referee.check(due != null && due.getKey() == reply.zxid, "an event was skipped");
          watchedFrom = 0;
          look();
        }
        return;
      }
      referee.check(due == null || due.getKey() > reply.zxid, "an event was hidden");
      seen = Math.max(seen, reply.zxid);
      pending.remove(number).accept(reply);
    }

    private void greeted(ValueReader reader) {
      reader.takeInt();
      reader.takeInt();
      long id = reader.takeLong();
      password = reader.takeValue();
      if (id == 0) {
        referee.check(referee.state.session(session) == null, "a live session was called expired");
        session = 0;
        return;
      }
      longestSilence = id == session ? longestSilence() : 0;
      heardAt = clock.now();
      session = id;
      isOpen = true;
      String secret = latin(password);
      for (ModelLog.Entry entry : log.entries.subList(firstEntry, log.entries.size())) {
        referee.check(!latin(entry.command()).contains(secret), "a password is in the log");
      }
      RecordWriter login = new RecordWriter().putInt(0).putText("digest").putText("app:secret");
      ask(
          Ops.AUTH,
          login,
          in -> ask(Ops.CREATE, WireClient.creation("/app", "", 0, OURS), made -> look()));
    }

    private static String latin(Value bytes) {
      return new String(bytes.toBytes(), ISO_8859_1);
    }

    private void look() {
      ask(
          Ops.EXISTS,
          new RecordWriter().putText(LOCK).putBoolean(true),
          reply -> {
            if (reply.error == Errors.NO_NODE) {
              ask(
                  Ops.CREATE,
                  WireClient.creation(LOCK, "", WireClient.EPHEMERAL, OURS),
                  this::made);
            } else if (reply.body.asBuffer().getLong(44) == session) { // ephemeralOwner
              hold(reply.body.asBuffer().getLong(0)); // czxid
            } else {
              watchedFrom = reply.zxid;
            }
          });
    }

    private void made(Reply reply) {
      if (reply.error == Errors.OK) {
        hold(reply.zxid);
      } else {
        referee.check(reply.error == Errors.NODE_EXISTS, "a false error for the lock");
        look();
      }
    }

    private void hold(long czxid) {
      Map.Entry<Long, Change> newest = referee.lock.lastEntry();
      referee.check(
          newest != null
              && newest.getKey() == czxid
              && newest.getValue().type() == Change.Type.CREATED
              && newest.getValue().node().birth().owner() == session,
          "a client has got a lock that is not its own");
      referee.check(
          referee.clients.stream().noneMatch(other -> other.isConnected() && other.link.token != 0),
          "two connected clients have fencing tokens");
      token = czxid;
      lockedAt = clock.now();
      String ttl = "/app/ttl" + referee.requestedAt.size();
      referee.requestedAt.put(ttl, referee.millis());
      RecordWriter creation =
          WireClient.creation(ttl, "", 5, OURS).putLong(random.nextInt(900) + 300);
      RecordWriter large = new RecordWriter().putText("/app").putText("x".repeat(4_000)).putInt(-1);
      ask(Ops.CREATE_TTL, creation, reply -> expect(reply, 4 + ttl.length() + STAT_BYTES));
      ask(
          Ops.SET_DATA,
          large,
          reply -> {
            expect(reply, STAT_BYTES);
            later(random.nextInt(150), this::release);
          });
    }

    private void expect(Reply reply, int bytes) {
      referee.check(reply.error == Errors.OK && reply.body.length() == bytes, "a false answer");
    }

    private void release() {
      token = 0;
      ask(
          Ops.DELETE,
          new RecordWriter().putText(LOCK).putInt(-1),
          reply -> {
            expect(reply, 0);
            later(400 + random.nextInt(600), this::look);
          });
    }

    @Override
    void finish() {
      if (link == this) {
        link = null;
      }
    }

    @Override
    void taken(int bytes) {}
  }
}
