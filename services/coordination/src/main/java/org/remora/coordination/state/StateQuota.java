package org.remora.coordination.state;

import java.util.Map;
import java.util.TreeMap;
import org.remora.coordination.tree.Footprint;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Transaction;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Refusal;
import org.remora.group.StateLimit;
import org.remora.log.Origin;

/**
 * Refuses requests that exceed the {@link StateLimit}, with ZooKeeper's error for quotas.
 *
 * <p>With {@link Trust#limitsServers}, a server may hold three times as much as it leaves free, of
 * the tree and of the sessions. So the shares need no setting, and idle servers reserve nothing.
 */
public final class StateQuota {
  /** More than a batch adds to a request: its header, and the identities of the connection. */
  private static final int HEADER_BYTES = 128 << 10;

  private static final int REQUEST_BYTES_ALWAYS = 1 << 20;

  /** Applying a batch takes up to this many times its bytes. */
  private static final int EXPANSION = 32;

  private static final int HELD_PER_FREE = 3;
  private static final int SESSION_BYTES = 512;
  private static final int SESSIONS_ALWAYS = 10_000;

  private final Trust trust;
  private final StateLimit limit;

  /** By server, the bytes of the nodes that it has written last. Follows from the tree. */
  private final Map<Integer, Long> held = new TreeMap<>();

  StateQuota(Trust trust, StateLimit limit) {
    this.trust = trust;
    this.limit = limit;
  }

  private boolean keeps(Rule rule) {
    return trust.limitsServers() && trust.keeps(rule);
  }

  private long bytes() {
    return limit.bytes().orElse(Long.MAX_VALUE);
  }

  /** Whether a batch can have a request of this size. */
  public boolean admitsRequest(int bytes) {
    return !keeps(Rule.LIMITED_BATCHES)
        || bytes <= Math.max(REQUEST_BYTES_ALWAYS, bytes() / EXPANSION);
  }

  /**
   * The error for a batch of this size. An import has larger pieces, but only in an unused service.
   */
  int checkBatch(Rights rights, Origin sender, int bytes, boolean isUnused) {
    if (bytes > Fragment.SMALL_TOTAL_MAX
        && !rights.admits(sender)
        && trust.keeps(Rule.SMALL_BATCHES)) {
      return Errors.NO_AUTH;
    }
    return admitsRequest(bytes - HEADER_BYTES)
            || (isUnused && rights.permits(sender, Identity.SUPER))
        ? Errors.OK
        : Errors.QUOTA_EXCEEDED;
  }

  void begin(Origin server, Transaction transaction) {
    if (trust.limitsServers()) {
      transaction.chargeTo(Trust.code(server), keeps(Rule.LIMITED_WORK));
    }
  }

  boolean admits(Origin server, Transaction transaction) {
    long growth = transaction.growth();
    if (!limit.admits(growth)) {
      return false;
    }
    if (growth <= 0 || !keeps(Rule.LIMITED_NODES)) {
      return true;
    }
    int code = Trust.code(server);
    long own = held.getOrDefault(code, 0L) + transaction.charges().getOrDefault(code, 0L);
    return own / HELD_PER_FREE <= bytes() - limit.size() - growth;
  }

  void require(Origin server, Transaction transaction) {
    if (!admits(server, transaction)) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }

  /** Counts a transaction that has taken effect. */
  void take(Transaction transaction) {
    limit.setSize(limit.size() + transaction.growth());
    transaction.charges().forEach((server, bytes) -> held.merge(server, bytes, Long::sum));
  }

  /** Counts a tree that has replaced the previous one. */
  void recount(Node root) {
    limit.setSize(Footprint.ofTree(root));
    held.clear();
    if (trust.limitsServers()) {
      Tree.walk(
          "",
          root,
          (path, node) -> held.merge(node.birth().payer(), node.birth().charge(), Long::sum));
    }
  }

  /** Sessions have a bound of their own, because a client needs one to delete from a full tree. */
  void requireForSession(Command.Open next, int all, int own) {
    long free = Math.max(SESSIONS_ALWAYS, bytes() / SESSION_BYTES) - all;
    if (free <= 0
        || (own / HELD_PER_FREE >= free && keeps(Rule.LIMITED_SESSIONS))
        || (next.verifier().length() > Session.HASH_BYTES && keeps(Rule.LIMITED_VERIFIERS))) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }
}
