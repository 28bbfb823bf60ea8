package org.remora.group.sparse;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.socket.SocketGuest;

/**
 * The few nodes to which a client is connected. In a larger cluster they are chosen at random, and
 * replaced if they cannot be reached. Used on the guest's event loop.
 */
final class Contacts {
  private static final int CONTACTS_MAX = 16;
  private static final long POLL_NANOS = 10_000_000;
  private static final long TURN_NANOS = 1_000_000_000;
  private static final long CONNECT_NANOS = 3_000_000_000L;

  private final SocketGuest guest;
  private final Queue<Integer> spare;

  /** By place, a node or 0, and since when it has that place. */
  private final int[] nodes;

  private final long[] since;

  /** The place of the node that is asked first. */
  private int preferred;

  /** Why no node could be asked at the last attempt; else empty. Read by any thread. */
  volatile String trouble = "";

  Contacts(SocketGuest guest, ProcessSet asked) {
    this.guest = guest;
    List<Integer> order = new ArrayList<>(asked.stream().boxed().toList());
    if (order.size() > CONTACTS_MAX) {
      Collections.shuffle(order);
    }
    spare = new ArrayDeque<>(order);
    nodes = new int[Math.min(order.size(), CONTACTS_MAX)];
    since = new long[nodes.length];
  }

  /** Asks a further node after each turn of at least a second, until {@code answer} is done. */
  void ask(Value call, long turnNanos, CompletableFuture<Value> answer) {
    askInTurn(call, Math.max(turnNanos, TURN_NANOS), preferred, answer);
  }

  private void askInTurn(Value call, long turnNanos, int first, CompletableFuture<Value> answer) {
    if (answer.isDone()) {
      return;
    }
    Optional<String> why = guest.troubles().stream().findFirst();
    replaceUnreachable();
    for (int turn = 0; turn < nodes.length; turn++) {
      int place = (first + turn) % nodes.length;
      if (guest.isConnected(nodes[place])) {
        trouble = "";
        guest.ask(
            nodes[place], call, bytes -> preferred = answer.complete(bytes) ? place : preferred);
        guest.clock().after(turnNanos, () -> askInTurn(call, turnNanos, place + 1, answer));
        return;
      }
    }
    trouble = why.orElse(trouble);
    guest.clock().after(POLL_NANOS, () -> askInTurn(call, turnNanos, first, answer));
  }

  private void replaceUnreachable() {
    long now = guest.clock().now();
    for (int place = 0; place < nodes.length && !spare.isEmpty(); place++) {
      int node = nodes[place];
      if (node != 0) {
        // No node is called again within a second or so.
        long pause =
            guest.hasFailed(node)
                ? TURN_NANOS * nodes.length / (nodes.length + spare.size())
                : CONNECT_NANOS;
        if (guest.isConnected(node) || now - since[place] < pause) {
          continue;
        }
        guest.disconnect(node);
        spare.add(node);
      }
      nodes[place] = spare.remove();
      since[place] = now;
      // The first call makes the connection.
      guest.ask(nodes[place], new ValueWriter().putByte(Commands.STATUS).toValue(), status -> {});
    }
  }
}
