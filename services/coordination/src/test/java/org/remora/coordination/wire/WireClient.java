package org.remora.coordination.wire;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/** A client that speaks the protocol directly, with one request after the other. */
public final class WireClient implements AutoCloseable {
  private static final int READ_MILLIS_MAX = 60_000;
  static final int PERSISTENT = 0;
  public static final int EPHEMERAL = 1;
  public static final int SEQUENTIAL = 2;

  /** An answer; its record is empty if there was an error. */
  public record Reply(int xid, long zxid, int error, ValueReader record) {}

  /** An event that a watch reported. */
  public record Event(int type, String path, long zxid) {}

  private final Socket socket;
  private final DataInputStream in;
  private final List<Event> events = new ArrayList<>();
  private int xid;
  private long seen;

  /** What the server has granted; all 0 if the session has expired. */
  public final int timeoutMillis;

  public final long session;
  public final Value password;

  /** Whether the server has said that this connection only reads. */
  public final boolean readOnly;

  private WireClient(InetSocketAddress at, long session, Value password, long seen, int timeout)
      throws IOException {
    this(new Socket(at.getAddress(), at.getPort()), session, password, seen, timeout, false);
  }

  private WireClient(
      Socket socket, long session, Value password, long seen, int timeout, boolean mayReadOnly)
      throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(READ_MILLIS_MAX);
    in = new DataInputStream(socket.getInputStream());
    this.seen = seen;
    send(
        frame()
            .putInt(0)
            .putLong(seen)
            .putInt(timeout)
            .putLong(session)
            .putValue(password)
            .putBoolean(mayReadOnly));
    ValueReader greeting = new ValueReader(receive());
    greeting.takeInt();
    timeoutMillis = greeting.takeInt();
    this.session = greeting.takeLong();
    this.password = greeting.takeValue();
    readOnly = Records.takeBoolean(greeting);
  }

  /** With a new session. */
  public static WireClient open(InetSocketAddress at) throws IOException {
    return open(at, 10_000);
  }

  public static WireClient open(InetSocketAddress at, int timeoutMillis) throws IOException {
    return new WireClient(at, 0, Value.of(new byte[16]), 0, timeoutMillis);
  }

  /** With a new session, over a connection that is there. */
  public static WireClient open(Socket socket) throws IOException {
    return new WireClient(socket, 0, Value.of(new byte[16]), 0, 10_000, false);
  }

  /** With a session that another client, or another service, has opened. */
  public static WireClient resume(InetSocketAddress at, long session, Value password)
      throws IOException {
    return new WireClient(at, session, password, 0, 10_000);
  }

  /** As {@link #again}, and is content to read what the server knows. */
  public WireClient againReadOnly(Socket next) throws IOException {
    return new WireClient(next, session, password, seen, timeoutMillis, true);
  }

  /** Takes over this client's session through another connection. */
  public WireClient again(InetSocketAddress at) throws IOException {
    return again(at, password);
  }

  public WireClient again(Socket next, int otherTimeoutMillis) throws IOException {
    return new WireClient(next, session, password, seen, otherTimeoutMillis, false);
  }

  public WireClient again(InetSocketAddress at, Value otherPassword) throws IOException {
    return new WireClient(at, session, otherPassword, seen, timeoutMillis);
  }

  private static RecordWriter frame() {
    return new RecordWriter().putInt(0);
  }

  private void send(RecordWriter frame) throws IOException {
    ByteBuffer bytes = frame.toFrame();
    socket.getOutputStream().write(Value.copyOf(bytes, 0, bytes.remaining()).toBytes());
  }

  private Value receive() throws IOException {
    return Value.of(in.readNBytes(in.readInt()));
  }

  /** Sends a request, and returns its number. */
  public int ask(int op, RecordWriter record) throws IOException {
    send(frame().putInt(++xid).putInt(op).putBytes(record.toValue()));
    return xid;
  }

  /** The next answer; events before it are kept. */
  public Reply next() throws IOException {
    while (true) {
      ValueReader reader = new ValueReader(receive());
      Reply reply = new Reply(reader.takeInt(), reader.takeLong(), reader.takeInt(), reader);
      if (reply.xid != -1) {
        seen = Math.max(seen, reply.zxid);
        return reply;
      }
      int type = reader.takeInt();
      reader.takeInt();
      events.add(new Event(type, reader.takeValue().asText(), reply.zxid));
    }
  }

  public Reply call(int op, RecordWriter record) throws IOException {
    int number = ask(op, record);
    Reply reply = next();
    if (reply.xid != number) {
      throw new IOException("answer " + reply.xid + " in place of " + number);
    }
    return reply;
  }

  /** The events that came before the last answer, and no more after that. */
  public List<Event> events() {
    List<Event> all = List.copyOf(events);
    events.clear();
    return all;
  }

  public Reply create(String path, String data, int flags) throws IOException {
    return create(path, data, flags, Access.OPEN);
  }

  public Reply create(String path, String data, int flags, List<Access> access) throws IOException {
    return call(Ops.CREATE, creation(path, data, flags, access));
  }

  public static RecordWriter creation(String path, String data, int flags, List<Access> access) {
    RecordWriter record = new RecordWriter().putText(path).putValue(Value.of(data));
    Records.putAccess(record, access);
    return record.putInt(flags);
  }

  public Reply set(String path, String data, int version) throws IOException {
    return call(
        Ops.SET_DATA, new RecordWriter().putText(path).putValue(Value.of(data)).putInt(version));
  }

  public Reply delete(String path, int version) throws IOException {
    return call(Ops.DELETE, new RecordWriter().putText(path).putInt(version));
  }

  public Reply read(int op, String path, boolean watch) throws IOException {
    return call(op, new RecordWriter().putText(path).putBoolean(watch));
  }

  /** The data of a node; an error code if there is none to read. */
  public String get(String path) throws IOException {
    Reply reply = read(Ops.GET_DATA, path, false);
    return reply.error == Errors.OK ? reply.record.takeValue().asText() : "error " + reply.error;
  }

  /** Lets this server catch up with all that was answered to anybody. */
  public void sync() throws IOException {
    call(Ops.SYNC, new RecordWriter().putText("/"));
  }

  /** Whether the server has closed the connection; waits until it has sent something or closed. */
  public boolean isClosed() throws IOException {
    return in.read() < 0;
  }

  /** Ends the connection; the session stays. */
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
