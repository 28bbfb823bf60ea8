package org.remora.coordination.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;

/**
 * Decodes and performs ZooKeeper's {@code multi} request, which holds several operations. Either
 * all of them succeed, or none takes effect.
 */
public final class Multi {
  /** The operation in the header of an error, and in the one that ends a list. */
  public static final int NONE = -1;

  private Multi() {}

  /** Reads a header. Returns its operation, or {@link #NONE} if it ends the list. */
  public static int takeHeader(ValueReader reader) {
    int op = reader.takeInt();
    boolean done = Records.takeBoolean(reader);
    reader.takeInt();
    return done ? NONE : op;
  }

  /**
   * Reads all operations.
   *
   * @throws MalformedValueException if one is not allowed in a multi
   */
  public static List<Write> decode(ValueReader reader) {
    List<Write> writes = new ArrayList<>();
    for (int op = takeHeader(reader); op != NONE; op = takeHeader(reader)) {
      if (op == Ops.SET_ACL || op == Ops.DELETE_CONTAINER) {
        throw new MalformedValueException("operation " + op + " is not allowed in a multi");
      }
      Write write = Write.decode(op, reader);
      if (isCreation(op) && !CreateMode.isKnown(write.number())) {
        throw new MalformedValueException(
            "a create operation in a multi has invalid flags: " + write.number());
      }
      writes.add(write);
    }
    return writes;
  }

  private static boolean isCreation(int op) {
    return op == Ops.CREATE
        || op == Ops.CREATE_2
        || op == Ops.CREATE_CONTAINER
        || op == Ops.CREATE_TTL;
  }

  /**
   * Decodes and executes all operations.
   *
   * @param fits whether the state has room for the transaction
   * @return whether all succeeded; if not, the transaction must be dropped
   */
  public static boolean perform(
      ValueReader record, Transaction transaction, BooleanSupplier fits, RecordWriter reply) {
    List<Write> writes = decode(record);
    int lastGrowing = 0;
    RecordWriter results = new RecordWriter();
    for (int i = 0; i < writes.size(); i++) {
      Write write = writes.get(i);
      boolean givesStat = isCreation(write.op()) && write.op() != Ops.CREATE;
      putHeader(results, givesStat ? Ops.CREATE_2 : write.op(), false, 0);
      try {
        long before = transaction.growth();
        write.perform(transaction, results);
        lastGrowing = transaction.growth() > before ? i : lastGrowing;
      } catch (Refusal refusal) {
        putFailure(reply, writes.size(), i, refusal.code());
        return false;
      }
    }
    // Only the sum counts, so that a full service can still replace a node.
    if (!fits.getAsBoolean()) {
      putFailure(reply, writes.size(), lastGrowing, Errors.QUOTA_EXCEEDED);
      return false;
    }
    reply.putBytes(results.toValue());
    putHeader(reply, NONE, true, -1);
    return true;
  }

  private static void putFailure(RecordWriter reply, int writes, int failed, int code) {
    for (int i = 0; i < writes; i++) {
      int error = i < failed ? Errors.OK : i == failed ? code : Errors.RUNTIME_INCONSISTENCY;
      putError(reply, error);
    }
    putHeader(reply, NONE, true, -1);
  }

  /** Writes the header that precedes each operation or result, and that ends their list. */
  public static void putHeader(RecordWriter reply, int op, boolean done, int error) {
    reply.putInt(op).putBoolean(done).putInt(error);
  }

  /** Writes the result of an operation that failed or was not executed. */
  public static void putError(RecordWriter reply, int error) {
    putHeader(reply, NONE, false, error);
    reply.putInt(error);
  }
}
