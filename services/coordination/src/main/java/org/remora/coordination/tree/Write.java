package org.remora.coordination.tree;

import java.util.List;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * A ZooKeeper client's request for one change to the tree, decoded. Fields that an operation does
 * not have are empty.
 *
 * @param op one of {@link Ops}
 * @param number for a create request, its flags; otherwise the version that the node is expected to
 *     have
 */
public record Write(
    int op, String path, Value data, List<Access> access, int number, long ttlMillis) {
  /**
   * Reads the record of an operation.
   *
   * @throws MalformedValueException if the record is malformed, or the operation changes nothing
   */
  public static Write decode(int op, ValueReader reader) {
    String path = Records.takePath(reader);
    return switch (op) {
      case Ops.CREATE, Ops.CREATE_2, Ops.CREATE_CONTAINER, Ops.CREATE_TTL -> {
        Value data = reader.takeValue();
        List<Access> access = Records.takeAccess(reader);
        int flags = reader.takeInt();
        long ttl = op == Ops.CREATE_TTL ? reader.takeLong() : 0;
        yield new Write(op, path, data, access, flags, ttl);
      }
      case Ops.SET_DATA -> new Write(op, path, reader.takeValue(), List.of(), reader.takeInt(), 0);
      case Ops.SET_ACL ->
          new Write(op, path, Value.BOTTOM, Records.takeAccess(reader), reader.takeInt(), 0);
      case Ops.DELETE, Ops.CHECK ->
          new Write(op, path, Value.BOTTOM, List.of(), reader.takeInt(), 0);
      case Ops.DELETE_CONTAINER -> new Write(op, path, Value.BOTTOM, List.of(), 0, 0);
      default -> throw new MalformedValueException("operation " + op + " is not a write operation");
    };
  }

  /** Executes the change and writes the reply. */
  public void perform(Transaction transaction, RecordWriter reply) {
    switch (op) {
      case Ops.CREATE -> reply.putText(transaction.create(this));
      case Ops.CREATE_2, Ops.CREATE_CONTAINER, Ops.CREATE_TTL -> {
        String created = transaction.create(this);
        reply.putText(created);
        Tree.get(transaction.root(), created).putStat(reply);
      }
      case Ops.DELETE -> transaction.delete(path, number);
      case Ops.DELETE_CONTAINER -> transaction.deleteContainer(path);
      case Ops.SET_DATA -> transaction.setData(path, data, number).putStat(reply);
      case Ops.SET_ACL -> transaction.setAccess(path, access, number).putStat(reply);
      case Ops.CHECK -> transaction.check(path, number);
      default -> throw new IllegalStateException("unexpected operation " + op);
    }
  }
}
