package org.remora.memory.remote;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The items that other threads submit to an event loop: a lock-free stack. The loop takes the whole
 * stack at once and reverses it, so the items of one thread come out in the order in which that
 * thread submitted them. Items are linked to each other directly, so adding an item allocates
 * nothing else.
 */
public final class Inbox {
  /** A task for the event loop. It is put into one inbox, once. */
  public abstract static class Item {
    private @Nullable Item next;

    /** A task that is in no inbox yet. */
    protected Item() {}

    /** Runs the task, on the event loop. */
    public abstract void run();
  }

  /** Stays on top of the stack once the inbox is closed. */
  private static final Item CLOSED = item(() -> {});

  private static final VarHandle TOP;

  static {
    try {
      TOP = MethodHandles.lookup().findVarHandle(Inbox.class, "top", Item.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private volatile @Nullable Item top;

  /** An empty inbox. */
  public Inbox() {}

  /** An item that runs a task. */
  static Item item(Runnable task) {
    Objects.requireNonNull(task);
    return new Item() {
      @Override
      public void run() {
        task.run();
      }
    };
  }

  /** Puts an item in, from any thread; a closed inbox drops it. */
  @SuppressWarnings("ReferenceEquality") // CLOSED is one object
  public void put(Item item) {
    while (true) {
      Item below = top;
      if (below == CLOSED) {
        return;
      }
      item.next = below;
      if (TOP.compareAndSet(this, below, item)) {
        return;
      }
    }
  }

  /** Whether nothing is there; false once closed. */
  public boolean isEmpty() {
    return top == null;
  }

  /**
   * Takes all items. They are linked from the oldest to the newest, and {@link #after} follows the
   * links.
   */
  public @Nullable Item takeAll() {
    if (isEmpty()) {
      return null;
    }
    Item item = (Item) TOP.getAndSet(this, null);
    Item oldest = null;
    while (item != null) {
      Item below = item.next;
      item.next = oldest;
      oldest = item;
      item = below;
    }
    return oldest;
  }

  /**
   * The item after {@code item}, of those taken together; null if there is none. Removes the link.
   */
  public static @Nullable Item after(Item item) {
    Item next = item.next;
    item.next = null;
    return next;
  }

  /** Drops all items, now and later. */
  public void close() {
    top = CLOSED;
  }
}
