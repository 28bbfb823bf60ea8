package org.remora.coordination.server;

import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.remora.coordination.state.Answer;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Write;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.Records;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the audit log: who has changed which node, or has tried to. The lines have ZooKeeper's
 * format, pairs {@code name=value} with tabs between them. Used on the event loop.
 */
final class Audit {
  /** The manual gives operators this name. */
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.coordination.Audit");

  private static final int STAT_BYTES = 68;

  /** ZooKeeper's names for the flags of a creation. */
  private static final List<String> MODES =
      List.of(
          "persistent",
          "ephemeral",
          "persistent_sequential",
          "ephemeral_sequential",
          "container",
          "persistent_with_ttl",
          "persistent_sequential_with_ttl");

  private final boolean isEnabled;

  Audit(boolean isEnabled) {
    this.isEnabled = isEnabled;
  }

  /** Records that the server starts or stops. */
  void server(String operation, String result) {
    log("user", System.getProperty("user.name"), "operation", operation, "result", result);
  }

  /** Records a request that has passed through the log. */
  void answered(long session, ClientRequest request, Answer answer) {
    int op = request.op();
    if (!isEnabled || op == Ops.SYNC || op == Ops.CLOSE_SESSION) {
      return;
    }
    ValueReader record = new ValueReader(request.body());
    List<Write> writes;
    try {
      writes = op == Ops.MULTI ? Multi.decode(record) : List.of(Write.decode(op, record));
    } catch (MalformedValueException malformed) {
      return; // it names no node, and has changed nothing
    }
    boolean isDone = answer.error() == Errors.OK;
    ValueReader reply = new ValueReader(answer.body());
    for (Write write : writes) {
      // A failed multi has the operation -1 in all its results.
      if (op == Ops.MULTI && (!isDone || Multi.takeHeader(reply) == Multi.NONE)) {
        client(session, request.identities(), "multiOperation", "", "", "", false);
        return;
      }
      String operation = operation(write.op());
      boolean creates = operation.equals("create");
      String path = isDone && creates ? Records.takePath(reply) : write.path();
      if (isDone && (write.op() == Ops.SET_DATA || (creates && write.op() != Ops.CREATE))) {
        for (int left = STAT_BYTES; left > 0; left -= Integer.BYTES) {
          reply.takeInt();
        }
      }
      if (write.op() != Ops.CHECK) {
        boolean hasMode = creates && write.number() >= 0 && write.number() < MODES.size();
        String mode = hasMode ? MODES.get(write.number()) : "";
        String access = write.op() == Ops.SET_ACL ? text(write.access()) : "";
        client(session, request.identities(), operation, path, mode, access, isDone);
      }
    }
  }

  void reconfigured(long session, List<Identity> identities, boolean isDone) {
    client(session, identities, "reconfig", Paths.CONFIG, "", "", isDone);
  }

  /** Records that an ephemeral node has ended with its session. Every server does. */
  void deletedWithSession(long session, String path) {
    log(
        "session",
        "0x" + Long.toHexString(session),
        "user",
        System.getProperty("user.name"),
        "operation",
        "ephemeralZNodeDeletionOnSessionCloseOrExpire",
        "znode",
        path,
        "result",
        "success");
  }

  private static String operation(int op) {
    return switch (op) {
      case Ops.DELETE, Ops.DELETE_CONTAINER -> "delete";
      case Ops.SET_DATA -> "setData";
      case Ops.SET_ACL -> "setAcl";
      case Ops.CHECK -> "check";
      default -> "create";
    };
  }

  /** Such as {@code world:anyone:cdrwa}. Digests of passwords are left out. */
  private static String text(List<Access> list) {
    int[] bits = {Access.CREATE, Access.DELETE, Access.READ, Access.WRITE, Access.ADMIN};
    StringJoiner text = new StringJoiner(",");
    for (Access access : list) {
      Identity who = Credentials.withoutDigest(access.who());
      StringBuilder letters = new StringBuilder();
      for (int i = 0; i < bits.length; i++) {
        letters.append((access.permissions() & bits[i]) == 0 ? "" : "cdrwa".charAt(i));
      }
      text.add(who.scheme() + ":" + who.id() + ":" + letters);
    }
    return text.toString();
  }

  private void client(
      long session,
      List<Identity> identities,
      String operation,
      String path,
      String mode,
      String access,
      boolean isDone) {
    log(
        "session",
        "0x" + Long.toHexString(session),
        "user",
        ids(Credentials.shown(identities), scheme -> !scheme.equals("super")),
        "ip",
        ids(identities, "ip"::equals),
        "operation",
        operation,
        "znode",
        path,
        "znode_type",
        mode,
        "acl",
        access,
        "result",
        isDone ? "success" : "failure");
  }

  private static String ids(List<Identity> identities, Predicate<String> schemes) {
    return identities.stream()
        .filter(identity -> schemes.test(identity.scheme()))
        .map(Identity::id)
        .collect(Collectors.joining(","));
  }

  /** Logs the pairs of names and values, except those with an empty value. */
  private void log(String... pairs) {
    if (isEnabled) {
      StringJoiner line = new StringJoiner("\t");
      for (int i = 0; i < pairs.length; i += 2) {
        if (!pairs[i + 1].isEmpty()) {
          line.add(pairs[i] + "=" + escaped(pairs[i + 1]));
        }
      }
      LOG.info("{}", line);
    }
  }

  /** A client must not be able to forge fields or lines with the text of a path or a name. */
  private static String escaped(String value) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < value.length(); i++) {
      char each = value.charAt(i);
      if (Character.isISOControl(each) || each == 0x2028 || each == 0x2029) {
        text.append(String.format(Locale.ROOT, "\\u%04x", (int) each));
      } else {
        text.append(each);
      }
    }
    return text.toString();
  }
}
