package org.remora.verbs.nic;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads the asynchronous events of an RDMA card: those that belong to no work request.
 *
 * <p>The kernel keeps each event until it is read. A peer causes an event with each access that is
 * refused, so unread events would fill the kernel's memory. Most events need no action, because the
 * queue pair concerned reports its failure as well. Two kinds of event do need action: the failure
 * of the card, and the failure of a completion queue. After these, no work request completes, so
 * nothing else would report the failure.
 */
final class CardEvents {
  private static final int QUEUE_ERROR = 0;
  private static final int DEVICE_FATAL = 8;

  /** By card. The connection manager never closes a card, so the thread of each runs for ever. */
  private static final Map<Card, CardEvents> ALL = new HashMap<>();

  private final Card card;

  /** By the pointer of a completion queue, whom to notify. Guards itself. */
  private final Map<Long, Consumer<CardFailedException>> listeners = new HashMap<>();

  private CardEvents(Card card) {
    this.card = card;
  }

  /** The events of a card, which are read from the first call on. */
  static CardEvents of(Card card) {
    synchronized (ALL) {
      return ALL.computeIfAbsent(
          card,
          opened -> {
            CardEvents events = new CardEvents(opened);
            Thread thread = new Thread(events::run, "remora-card-events");
            thread.setDaemon(true);
            thread.start();
            return events;
          });
    }
  }

  void add(long queue, Consumer<CardFailedException> listener) {
    synchronized (listeners) {
      listeners.put(queue, listener);
    }
  }

  void remove(long queue) {
    synchronized (listeners) {
      listeners.remove(queue);
    }
  }

  private void run() {
    ByteBuffer event = Nic.structure(16);
    long address = Natives.address(event);
    try {
      while (true) {
        Natives.nextAsyncEvent(card.pointer(), address);
        // Acknowledged only after the listeners: until then, no other queue has this address.
        try {
          handle(event.getInt(8), event.getLong(0));
        } finally {
          Natives.acknowledgeAsyncEvent(address);
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      failed("cannot read the card's asynchronous events: " + e.getMessage());
    }
  }

  private void handle(int type, long object) {
    if (type == DEVICE_FATAL) {
      failed("the card reports a fatal error");
    } else if (type == QUEUE_ERROR) {
      synchronized (listeners) {
        Consumer<CardFailedException> listener = listeners.get(object);
        if (listener != null) {
          listener.accept(new CardFailedException("a completion queue has failed or overflowed"));
        }
      }
    }
  }

  private void failed(String why) {
    synchronized (listeners) {
      CardFailedException failure = new CardFailedException(why);
      List.copyOf(listeners.values()).forEach(listener -> listener.accept(failure));
    }
  }
}
