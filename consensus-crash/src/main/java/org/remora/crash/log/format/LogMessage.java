package org.remora.crash.log.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages between replicas. Some of them report that entries are decided ({@code
 * CommitTracker}). These reports must be true for the log to be safe. Safety depends on nothing
 * else in the messages.
 */
public sealed interface LogMessage {
  /**
   * From the leader of a term: all entries up to {@code decided} are decided.
   *
   * @param wantsReport whether the receiver is to answer with a {@link Report}
   */
  record Notice(long proposal, long decided, boolean wantsReport) implements LogMessage {}

  /**
   * The sender has applied and kept all entries up to {@code applied}, and no longer needs them in
   * the ring.
   */
  record Report(long applied) implements LogMessage {}

  /** Commands for the leader to append. */
  record Forward(Value batch) implements LogMessage {}

  /** A request of a replica that is behind. */
  sealed interface Fetch extends LogMessage {
    /** The first entry that the sender misses. */
    long next();
  }

  /** Asks for the missing entries if they are few, and otherwise for an {@link Offer}. */
  record Inquiry(long next) implements Fetch {}

  /** Asks for the missing entries if they are kept, and otherwise for an {@link Offer}. */
  record FetchEntries(long next) implements Fetch {}

  /**
   * Asks for a new snapshot.
   *
   * @param required whether only a snapshot will do; if not, entries that are kept come instead
   */
  record FetchSnapshot(long next, boolean required) implements Fetch {}

  /**
   * Asks for more of a snapshot. A receiver that no longer has it answers as for a {@link
   * FetchSnapshot} that is not required.
   *
   * @param transfer as in {@link SnapshotChunk}
   * @param offset how many bytes of that snapshot the sender has
   */
  record FetchChunks(long next, long transfer, long offset) implements Fetch {}

  /** The sender cannot take more yet. The receiver keeps the snapshot that it is sending there. */
  record KeepSnapshot() implements LogMessage {}

  /**
   * Follows an unanswered {@link Fetch}, in place of a second copy. Connections keep the order of
   * messages. So if the marker's echo arrives without the answer, something was lost, and the
   * request is repeated. While there is no echo, the link or the peer is slow, and a copy would
   * only slow it further. Links that reorder messages cause a needless copy at worst.
   */
  record FetchMarker(long number) implements LogMessage {}

  /** The answer to {@link FetchMarker}. */
  record FetchEcho(long number) implements LogMessage {}

  /**
   * As {@link FetchMarker}, after forwarded commands and reads. Only a leader echoes it, once those
   * commands are decided.
   *
   * @param number at least 1
   */
  record RequestMarker(long number) implements LogMessage {}

  /** The answer to {@link RequestMarker}, with the leader's last decided entry. */
  record RequestEcho(long number, long decided) implements LogMessage {}

  /** Asks whether the receiver runs; see {@code ChangeGuard}. */
  record Ping(long number) implements LogMessage {}

  /** The answer to {@link Ping}. */
  record Pong(long number) implements LogMessage {}

  /** The leader asks for the receiver's last entry; see {@code StatusProbe}. */
  record ProgressAsk(long round) implements LogMessage {}

  /** The answer to {@link ProgressAsk}. */
  record Progress(long round, long decided) implements LogMessage {}

  /**
   * The sender could help the replica that has asked.
   *
   * @param decided the last entry that the sender has applied
   * @param first the first entry that it keeps; earlier ones need a snapshot
   */
  record Offer(long decided, long first) implements LogMessage {}

  /**
   * Decided entries.
   *
   * @param proposal at least the number of each term in which they were decided
   * @param decided the last entry that the sender has applied
   * @param first the index of the first batch
   */
  record Entries(long proposal, long decided, long first, List<Value> batches)
      implements LogMessage {}

  /**
   * Some bytes of a snapshot that {@code SnapshotSender} sends and {@code SnapshotReceiver}
   * receives. The bytes of all chunks together are the log's own state and then the parts of the
   * state machine's, each after its length.
   *
   * @param proposal as in {@link Entries}
   * @param snapshot the index of the last entry in it
   * @param transfer the number of the transfer: two snapshots of the same entry may differ in their
   *     bytes. It is not 0
   * @param offset the position of these bytes in the snapshot
   * @param last whether the snapshot ends with them
   */
  record SnapshotChunk(
      long proposal, long snapshot, long transfer, long offset, boolean last, Value bytes)
      implements LogMessage {}

  /**
   * Asks the leader which entries must be applied before a read that begins now may be answered.
   */
  record ReadAsk(long id) implements LogMessage {}

  /**
   * The leader's answer to {@link ReadAsk}: serve the read once all entries up to {@code index} are
   * applied.
   */
  record ReadFrom(long id, long index) implements LogMessage {}

  /** Which commands have failed at the sender; see {@code FailureDigest}. */
  record Failed(List<Failed.Change> changes) implements LogMessage {
    /**
     * A replica's digest of failed commands before and after a command.
     *
     * @param position of the command: the index of its entry, and its place there
     */
    public record Change(long position, long before, long after) {}
  }

  /** The sender has no snapshot for a replica that is behind, for this reason. */
  record Refused(String why) implements LogMessage {}

  /**
   * A majority of the memories has lost its contents: asks the receiver to join the sender's
   * attempt to continue the log. See {@code QuorumLossRecovery}.
   *
   * @param number the number of the attempt
   * @param decided the last entry that the sender has applied
   * @param members the index of the entry that set the members, as far as the sender knows
   */
  record Gather(long number, long decided, long members) implements LogMessage {}

  /**
   * The answer to {@link Gather}.
   *
   * @param whole whether the sender knows every command that it has ever answered
   */
  record Gathered(long number, long decided, long members, boolean whole) implements LogMessage {}

  /** Asks what the receiver has, and starts no attempt; see {@code LossSurvey}. */
  record Survey(long round) implements LogMessage {}

  /** The answer to {@link Survey}, with the fields of {@link Gathered}. */
  record Surveyed(long round, long decided, boolean whole) implements LogMessage {}

  /**
   * The sender's history; see {@code HistoryComparison}.
   *
   * @param log the identity of its log; 0 if its state names none
   * @param last the last entry that it has applied
   * @param members the index of the entry that set its members
   * @param incarnations a digest of the incarnations of those members
   * @param asks whether the receiver is to answer with its own history
   * @param hashes after consecutive entries, up to {@code last}; none if the sender has no hash
   */
  record History(
      long log, long last, long members, long incarnations, boolean asks, List<Long> hashes)
      implements LogMessage {}

  /**
   * The outcomes of consecutive commands; see {@code Outcomes}.
   *
   * @param position of the first command, as in {@link Failed.Change}
   * @param hashes four bytes for each command
   */
  record Results(long position, Value hashes) implements LogMessage {}

  /**
   * The sender's hash at one position of the log; see {@code HashVotes}.
   *
   * @param voters the replicas that are known to have this hash; none if the sender has passed the
   *     position and has no hash. A list without the sender relays the votes of others. A request
   *     or an answer names only those whose votes count
   * @param fields the hashes of a state's fields; otherwise empty
   */
  record Vote(Subject subject, long position, Role role, long hash, List<Long> voters, Value fields)
      implements LogMessage {
    /** The input of the hash. The order is part of the format. */
    public enum Subject {
      /** The positions of all failed commands so far. */
      FAILURES,
      /** The outcome of one command. */
      OUTCOME,
      /** The state after an entry. */
      STATE
    }

    /** The purpose of the message. The order is part of the format. */
    public enum Role {
      /** It needs no answer. */
      REPORT,
      /** It asks for the receiver's vote. */
      REQUEST,
      /** It confirms that the sender has the receiver's vote. */
      ANSWER
    }
  }

  /** The sender's state machine pauses; see {@code SnapshotTurns}. */
  record Pausing() implements LogMessage {}

  /** The message as a value. */
  default Value encode() {
    return switch (this) {
      case Notice m ->
          new ValueWriter(2 + 2 * Long.BYTES)
              .putByte(1)
              .putLong(m.proposal)
              .putLong(m.decided)
              .putByte(m.wantsReport ? 1 : 0)
              .toValue();
      case Report m -> new ValueWriter(1 + Long.BYTES).putByte(2).putLong(m.applied).toValue();
      case Forward m ->
          new ValueWriter(1 + ValueWriter.sizeOf(m.batch)).putByte(3).putValue(m.batch).toValue();
      case Inquiry m -> header(19, m.next).toValue();
      case FetchEntries m -> header(20, m.next).toValue();
      case FetchSnapshot m -> header(21, m.next).putByte(m.required ? 1 : 0).toValue();
      case FetchChunks m -> header(4, m.next, m.transfer, m.offset).toValue();
      case KeepSnapshot _ -> header(6).toValue();
      case FetchMarker m -> header(22, m.number).toValue();
      case FetchEcho m -> header(23, m.number).toValue();
      case RequestMarker m -> header(24, m.number).toValue();
      case RequestEcho m -> header(25, m.number, m.decided).toValue();
      case Ping m -> header(26, m.number).toValue();
      case Pong m -> header(27, m.number).toValue();
      case ProgressAsk m -> header(28, m.round).toValue();
      case Progress m -> header(29, m.round, m.decided).toValue();
      case Survey m -> header(30, m.round).toValue();
      case Surveyed m -> header(31, m.round, m.decided).putByte(m.whole ? 1 : 0).toValue();
      case Entries m -> {
        int bytes = 1 + 3 * Long.BYTES + Integer.BYTES;
        for (Value batch : m.batches) {
          bytes += ValueWriter.sizeOf(batch);
        }
        ValueWriter writer =
            new ValueWriter(bytes)
                .putByte(5)
                .putLong(m.proposal)
                .putLong(m.decided)
                .putLong(m.first)
                .putInt(m.batches.size());
        m.batches.forEach(writer::putValue);
        yield writer.toValue();
      }
      case SnapshotChunk m ->
          new ValueWriter(2 + 4 * Long.BYTES + ValueWriter.sizeOf(m.bytes))
              .putByte(13)
              .putLong(m.proposal)
              .putLong(m.snapshot)
              .putLong(m.transfer)
              .putLong(m.offset)
              .putByte(m.last ? 1 : 0)
              .putValue(m.bytes)
              .toValue();
      case ReadAsk m -> new ValueWriter(1 + Long.BYTES).putByte(7).putLong(m.id).toValue();
      case Failed m -> {
        ValueWriter writer = new ValueWriter().putByte(9).putInt(m.changes.size());
        m.changes.forEach(c -> writer.putLong(c.position()).putLong(c.before()).putLong(c.after()));
        yield writer.toValue();
      }
      case History m -> {
        ValueWriter writer = header(14, m.log, m.last, m.members, m.incarnations);
        yield Membership.putLongs(writer.putByte(m.asks ? 1 : 0), m.hashes).toValue();
      }
      case Results m ->
          new ValueWriter().putByte(16).putLong(m.position).putValue(m.hashes).toValue();
      case Vote m -> encodeVote(m);
      case Pausing _ -> new ValueWriter(1).putByte(18).toValue();
      case Offer m -> header(15, m.decided, m.first).toValue();
      case Refused m -> new ValueWriter().putByte(10).putValue(Value.of(m.why)).toValue();
      case Gather m -> header(11, m.number, m.decided, m.members).toValue();
      case Gathered m ->
          header(12, m.number, m.decided, m.members).putByte(m.whole ? 1 : 0).toValue();
      case ReadFrom m ->
          new ValueWriter(1 + 2 * Long.BYTES).putByte(8).putLong(m.id).putLong(m.index).toValue();
    };
  }

  /**
   * The message in a value.
   *
   * @throws MalformedValueException if the value is no message
   */
  static LogMessage decode(Value value) {
    ValueReader reader = new ValueReader(value);
    int kind = reader.takeByte();
    LogMessage message =
        switch (kind) {
          case 1 -> new Notice(reader.takeLong(), reader.takeLong(), reader.takeByte() == 1);
          case 2 -> new Report(reader.takeLong());
          case 3 -> new Forward(takeBytes(reader));
          case 4 -> new FetchChunks(reader.takeLong(), reader.takeLong(), reader.takeLong());
          case 5 -> takeEntries(reader);
          case 6 -> new KeepSnapshot();
          case 7 -> new ReadAsk(reader.takeLong());
          case 8 -> new ReadFrom(reader.takeLong(), reader.takeLong());
          case 9 -> takeFailed(reader);
          case 10 -> new Refused(new String(takeBytes(reader).toBytes(), UTF_8));
          case 11 -> new Gather(reader.takeLong(), reader.takeLong(), reader.takeLong());
          case 12 ->
              new Gathered(
                  reader.takeLong(), reader.takeLong(), reader.takeLong(), reader.takeByte() == 1);
          case 13 ->
              new SnapshotChunk(
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeByte() == 1,
                  takeBytes(reader));
          case 14 ->
              new History(
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeLong(),
                  reader.takeByte() == 1,
                  Membership.takeLongs(reader));
          case 15 -> new Offer(reader.takeLong(), reader.takeLong());
          case 16 -> new Results(reader.takeLong(), takeBytes(reader));
          case 17 ->
              new Vote(
                  takeOne(reader, Vote.Subject.values()),
                  reader.takeLong(),
                  takeOne(reader, Vote.Role.values()),
                  reader.takeLong(),
                  Membership.takeLongs(reader),
                  takeBytes(reader));
          case 18 -> new Pausing();
          case 19 -> new Inquiry(reader.takeLong());
          case 20 -> new FetchEntries(reader.takeLong());
          case 21 -> new FetchSnapshot(reader.takeLong(), reader.takeByte() == 1);
          case 22 -> new FetchMarker(reader.takeLong());
          case 23 -> new FetchEcho(reader.takeLong());
          case 24 -> new RequestMarker(reader.takeLong());
          case 25 -> new RequestEcho(reader.takeLong(), reader.takeLong());
          case 26 -> new Ping(reader.takeLong());
          case 27 -> new Pong(reader.takeLong());
          case 28 -> new ProgressAsk(reader.takeLong());
          case 29 -> new Progress(reader.takeLong(), reader.takeLong());
          case 30 -> new Survey(reader.takeLong());
          case 31 -> new Surveyed(reader.takeLong(), reader.takeLong(), reader.takeByte() == 1);
          default -> throw new MalformedValueException("a message of unknown kind " + kind);
        };
    reader.end();
    return message;
  }

  @SuppressWarnings("EnumOrdinal") // these enums fix their order
  private static Value encodeVote(Vote vote) {
    ValueWriter writer =
        new ValueWriter().putByte(17).putByte(vote.subject.ordinal()).putLong(vote.position);
    writer.putByte(vote.role.ordinal()).putLong(vote.hash);
    return Membership.putLongs(writer, vote.voters).putValue(vote.fields).toValue();
  }

  private static <T> T takeOne(ValueReader reader, T[] choices) {
    int code = reader.takeByte();
    if (code >= choices.length) {
      throw new MalformedValueException("a vote of unknown kind " + code);
    }
    return choices[code];
  }

  /** Begins a rare message. The frequent ones state their size, which saves a copy. */
  private static ValueWriter header(int kind, long... fields) {
    ValueWriter writer = new ValueWriter().putByte(kind);
    Arrays.stream(fields).forEach(writer::putLong);
    return writer;
  }

  private static Entries takeEntries(ValueReader reader) {
    long proposal = reader.takeLong();
    long decided = reader.takeLong();
    long first = reader.takeLong();
    List<Value> batches = new ArrayList<>();
    for (int left = reader.takeInt(); left > 0; left--) {
      batches.add(takeBytes(reader));
    }
    return new Entries(proposal, decided, first, batches);
  }

  private static Failed takeFailed(ValueReader reader) {
    List<Failed.Change> changes = new ArrayList<>();
    for (int left = reader.takeInt(); left > 0; left--) {
      changes.add(new Failed.Change(reader.takeLong(), reader.takeLong(), reader.takeLong()));
    }
    return new Failed(changes);
  }

  private static Value takeBytes(ValueReader reader) {
    Value bytes = reader.takeValue();
    if (bytes.isBottom()) {
      throw new MalformedValueException("a required field of a log message has no value");
    }
    return bytes;
  }
}
