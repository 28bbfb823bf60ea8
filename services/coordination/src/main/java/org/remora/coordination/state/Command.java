package org.remora.coordination.state;

import java.util.List;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/** One entry of a {@link Batch}: a client's request, or one that the server makes itself. */
public sealed interface Command {
  /**
   * The first byte of each encoded command. Logs on disk hold these numbers, so none may change.
   */
  final class Kind {
    private static final int REQUEST = 0;
    private static final int OPEN = 1;
    private static final int RESUME = 2;
    private static final int HEARD = 3;
    private static final int EXPIRE = 4;
    private static final int SWEEP = 5;
    private static final int IMPORT_PIECE = 6;
    private static final int REQUEST_WITH_QUOTAS = 7;
    private static final int MEMBERS = 8;
    private static final int BEGIN_RECONFIG = 9;
    private static final int END_RECONFIG = 10;
    private static final int SILENT = 11;
    private static final int ALLOW = 12;

    private Kind() {}
  }

  /** Encodes the command for {@link #decode}. */
  void encode(RecordWriter writer);

  /**
   * A client's request.
   *
   * @param session the session of the client
   * @param connection {@link Session#connection} of the connection that sent the request
   * @param identities the authenticated identities of that connection
   * @param record as the client sent it
   * @param enforcesQuotas whether a change that exceeds a hard limit is refused. The request
   *     carries this because the servers' settings may differ, and all replicas must decide alike
   */
  record Request(
      long session,
      long connection,
      List<Identity> identities,
      int op,
      Value record,
      boolean enforcesQuotas)
      implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer
          .putByte(enforcesQuotas ? Kind.REQUEST_WITH_QUOTAS : Kind.REQUEST)
          .putLong(session)
          .putLong(connection);
      Records.putIdentities(writer, identities);
      writer.putInt(op).putValue(record);
    }
  }

  /**
   * A new session.
   *
   * @param verifier see {@link Session#verifier}
   * @param zxid the last transaction that the client has seen
   */
  record Open(Value verifier, int timeoutMillis, long zxid) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.OPEN).putValue(verifier).putInt(timeoutMillis).putLong(zxid);
    }
  }

  /**
   * Moves a session to a new connection.
   *
   * @param verifier that of the session if the server has accepted the client's password
   */
  record Resume(long session, Value verifier, int timeoutMillis, long zxid) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer
          .putByte(Kind.RESUME)
          .putLong(session)
          .putValue(verifier)
          .putInt(timeoutMillis)
          .putLong(zxid);
    }
  }

  /** The clients of these sessions are alive. */
  record Heard(List<Long> sessions) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.HEARD).putInt(sessions.size());
      sessions.forEach(writer::putLong);
    }
  }

  /**
   * Expires a session, unless its client was heard from meanwhile.
   *
   * @param heard the value of {@link Session#heard} that the proposer has seen for the whole
   *     time-out
   */
  record Expire(long session, long heard) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.EXPIRE).putLong(session).putLong(heard);
    }
  }

  /**
   * A replica's vote that a server is silent. Only among liars.
   *
   * @param sign {@link Owners.Owner#sign} of that server
   * @param millis for how long the replica has seen no later command of it
   */
  record Silent(Origin server, long sign, long millis) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.SILENT).putInt(Trust.code(server)).putLong(sign).putLong(millis);
    }
  }

  /** Replaces the {@link Rights} of a server. Only among liars. */
  record Allow(Origin server, List<Identity> identities) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      Records.putIdentities(writer.putByte(Kind.ALLOW).putInt(Trust.code(server)), identities);
    }
  }

  /** Deletes a container or TTL node if it has expired. */
  record Sweep(String path) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.SWEEP).putText(path);
    }
  }

  /** Sets the data of the {@code ConfigNode}, unless that has a later version. */
  record Members(Value data) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.MEMBERS).putValue(data);
    }
  }

  /**
   * Accepts a {@code reconfig} request, unless another one is in progress.
   *
   * @param server the number of the client's server
   * @param version the version of the members that the request was checked against. The command is
   *     refused if the {@code ConfigNode} has a later one
   * @param record as the client sent it
   */
  record BeginReconfig(int server, long version, Value record) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.BEGIN_RECONFIG).putInt(server).putLong(version).putValue(record);
    }
  }

  /**
   * Ends a {@code reconfig} request and sets the data of the {@code ConfigNode}, unless that
   * request has ended already.
   *
   * @param id {@link ReplicatedState.Reconfig#id} of the request
   */
  record EndReconfig(long id, Value data) implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.END_RECONFIG).putLong(id).putValue(data);
    }
  }

  /**
   * One piece of the state of another service, for import into this new one.
   *
   * @param series identifies the attempt to import
   * @param number of the piece, from 0
   * @param last whether this is the last piece, which completes the import
   * @param origin where the state comes from, human-readable
   */
  record ImportPiece(long series, int number, boolean last, String origin, Value piece)
      implements Command {
    @Override
    public void encode(RecordWriter writer) {
      writer.putByte(Kind.IMPORT_PIECE).putLong(series).putInt(number).putBoolean(last);
      writer.putText(origin).putValue(piece);
    }
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedValueException if the bytes are not a valid command
   */
  static Command decode(ValueReader reader) {
    int kind = reader.takeByte();
    return switch (kind) {
      case Kind.REQUEST, Kind.REQUEST_WITH_QUOTAS ->
          new Request(
              reader.takeLong(),
              reader.takeLong(),
              Records.takeIdentities(reader),
              reader.takeInt(),
              reader.takeValue(),
              kind == Kind.REQUEST_WITH_QUOTAS);
      case Kind.OPEN -> new Open(Records.takeCopy(reader), reader.takeInt(), reader.takeLong());
      case Kind.RESUME ->
          new Resume(reader.takeLong(), reader.takeValue(), reader.takeInt(), reader.takeLong());
      case Kind.HEARD -> new Heard(Records.takeList(reader, ValueReader::takeLong));
      case Kind.EXPIRE -> new Expire(reader.takeLong(), reader.takeLong());
      case Kind.SWEEP -> new Sweep(Records.takePath(reader));
      case Kind.IMPORT_PIECE ->
          new ImportPiece(
              reader.takeLong(),
              reader.takeInt(),
              Records.takeBoolean(reader),
              Records.takePath(reader),
              reader.takeValue());
      case Kind.MEMBERS -> new Members(Records.takeCopy(reader));
      case Kind.BEGIN_RECONFIG ->
          new BeginReconfig(reader.takeInt(), reader.takeLong(), Records.takeCopy(reader));
      case Kind.END_RECONFIG -> new EndReconfig(reader.takeLong(), Records.takeCopy(reader));
      case Kind.SILENT ->
          new Silent(Trust.server(reader.takeInt()), reader.takeLong(), reader.takeLong());
      case Kind.ALLOW -> new Allow(Trust.server(reader.takeInt()), Records.takeIdentities(reader));
      default -> throw new MalformedValueException("unknown kind of item: " + kind);
    };
  }
}
