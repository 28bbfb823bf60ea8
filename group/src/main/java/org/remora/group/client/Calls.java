package org.remora.group.client;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.socket.SocketGuest;

/**
 * The format of a typed client's calls. A call has a mark, its kind, the number of its log, and a
 * body. An answer has {@link #ANSWER} or {@link #MOVED}, and a body. A member that cannot serve a
 * call gives no answer.
 */
final class Calls {
  /** No signed request and no poll of a learner begins with this sender. */
  static final Value MARK = new ValueWriter().putInt(-1).toValue();

  static final int HEADER_BYTES = 9;

  /** The longest command or query that a client sends to the crash log. */
  static final int REQUEST_BYTES_MAX = 1 << 20;

  /** The room for the results in one answer. */
  static final int RESULT_BYTES_MAX = SocketGuest.ANSWER_BYTES_MAX - 64;

  /** Asks for the program that the group runs. With a byte, the answer waits as a command would. */
  static final int DESCRIBE = 1;

  /** Has a position. The answer is the newest event's, once that is higher, or after a second. */
  static final int AWAIT = 2;

  /** Has a signed request for the Byzantine log. */
  static final int SIGNED = 3;

  /** Has an id, the same in each repeat. Opens a session of the crash log, and gets its key. */
  static final int OPEN = 4;

  /**
   * Has the key of a session, the number of the first command, and the commands. The answer says in
   * a byte whether the replica leads, and has the outcomes of the first commands.
   */
  static final int APPEND = 5;

  /** Has an id, the same in each repeat, and a query for the crash log. Gets its outcome. */
  static final int READ = 6;

  /** Has the id and the position of a subscriber that keeps up. */
  static final int MARK_POSITION = 7;

  /** No reply of the Byzantine log begins with these two bytes. */
  static final int ANSWER = 0x30;

  /**
   * The log of the call has a successor. The body is the signed note. On the crash log a call has
   * the complement of its machine list's version in place of the log's number, and the body is a
   * newer machine list.
   */
  static final int MOVED = 0x31;

  /** The client's credential does not permit the call. The body says why. */
  static final int DENIED = 0x32;

  /** An outcome has one of these kinds, and a value: the result, or else a text. */
  static final int RESULT = 0;

  static final int FAILED = 1;
  static final int INVALID = 2;
  static final int TOO_LONG = 3;
  static final int SESSION_ENDED = 4;

  private Calls() {}

  static Value call(int kind, int log, Value body) {
    return new ValueWriter(HEADER_BYTES + body.length())
        .putBytes(MARK)
        .putByte(kind)
        .putInt(log)
        .putBytes(body)
        .toValue();
  }

  static boolean isCall(Value bytes) {
    return bytes.length() >= HEADER_BYTES && bytes.slice(0, MARK.length()).equals(MARK);
  }

  static Value answer(int kind, Value body) {
    return new ValueWriter(1 + body.length()).putByte(kind).putBytes(body).toValue();
  }

  /** The body of an answer of this kind; null for all other bytes. */
  static @Nullable Value body(int kind, Value answer) {
    return answer.length() > 0 && answer.byteAt(0) == kind
        ? answer.slice(1, answer.length() - 1)
        : null;
  }

  /** The failure of a request whose result cannot reach the client. */
  static IllegalStateException resultLost() {
    return new IllegalStateException(
        "the request was executed, but its result is too long for a client: the limit is 1 MiB");
  }
}
