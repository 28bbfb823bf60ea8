package org.remora.verbs;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.remora.memory.platform.Threads;
import org.remora.verbs.access.SpinBudget;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.ReceiveRequest;
import org.remora.verbs.nic.SendList;
import org.remora.verbs.nic.Wakeup;

/**
 * The thread of a host that takes registers to its disk. It serves no connections, so they cannot
 * delay a write. The other methods are for the host's event loop.
 *
 * <p>A <em>notice</em> names one register. It is the immediate data of a write, or of an empty
 * message on the queue pair of reads and writes. The answer is an empty message too. Its immediate
 * data counts the notices of that queue pair whose registers are on the disk.
 *
 * <pre>
 * loop:  take all notices;  copy their registers;  force once;  answer each sender
 * </pre>
 */
final class NoticeServer implements AutoCloseable {
  /** The most answers in flight to one process. A later answer includes those that had to wait. */
  private static final int ANSWERS_MAX = 8;

  /** One of so many answers reports its completion, because each report wakes this thread. */
  private static final int ANSWERS_PER_REPORT = 4;

  /** Soft-RoCE allows no larger completion queue. */
  private static final int ENTRIES_MAX = 32_767;

  private static final int WINDOW_MIN = 8;

  /** Bounds the time for which one process occupies the host. */
  static final int WINDOW_MAX = 256;

  /** How many notices of one process may be unanswered. */
  final int window;

  private final HostedRegions regions;
  private final HostJournal journal;
  private final CompletionQueue queue;
  private final Wakeup wakeup;
  private final SpinBudget budget;
  private final Thread thread;
  private volatile boolean closed;

  /** Guards the completions and all that follows. Fair, so that the event loop gets its turn. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final SendList list = new SendList(1);

  /** By the id of their work requests. */
  private final Map<Long, Sender> senders = new HashMap<>();

  private long ids;

  /** Those with notices since the last force. */
  private final Set<Sender> waiting = new LinkedHashSet<>();

  /**
   * Creates the server, which {@link #start} starts.
   *
   * @param processes the most processes that are connected at once
   * @param failed gets the reason why the thread has ended before {@link #close}; on any thread
   */
  NoticeServer(
      MemoryHost.Settings settings,
      Card card,
      int processes,
      HostedRegions regions,
      HostJournal journal,
      Consumer<Throwable> failed)
      throws IOException {
    this.regions = regions;
    this.journal = journal;
    int room = ENTRIES_MAX / processes - ANSWERS_MAX;
    window = Math.clamp(room, WINDOW_MIN, WINDOW_MAX);
    budget = new SpinBudget(settings.tuning.spinNanos(), SpinBudget.FEW_PROCESSORS);
    wakeup = Wakeup.open();
    try {
      queue = CompletionQueue.of(card, processes * (window + ANSWERS_MAX));
    } catch (IOException e) {
      wakeup.close();
      throw e;
    }
    thread = new Thread(() -> run(failed), "remora-journal-" + settings.number);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** One process's queue pair for reads and writes, as the source of notices. */
  final class Sender {
    final QueuePair pair;
    private final long id = ++ids;
    private final ReceiveRequest receive = new ReceiveRequest(id, 0, 0, 0);
    private final Consumer<Exception> drop;

    /** The registers of its notices since the last force. */
    private final Set<HostJournal.Register> named = new LinkedHashSet<>();

    // Counts of notices. They may wrap around.
    private int received;
    private int stored;
    private int answered;

    /** The answers whose completion is not known. */
    private int answers;

    /**
     * Creates the queue pair, not connected yet.
     *
     * @param drop must end the process's connection; called on any thread
     */
    Sender(ProtectionDomain domain, Consumer<Exception> drop) throws IOException {
      this.drop = drop;
      pair = QueuePair.create(domain, queue, ANSWERS_MAX, window, 0);
    }

    /** Takes notices from now on. The queue pair must be connected. */
    void open() throws IOException {
      for (int i = 0; i < window; i++) {
        pair.receive(receive);
      }
      lock.lock();
      try {
        senders.put(id, this);
      } finally {
        lock.unlock();
      }
    }

    /** Destroys the queue pair. Its process names again what was not answered. */
    void close() throws IOException {
      lock.lock();
      try {
        forget();
      } finally {
        lock.unlock();
      }
      pair.close();
      // Its last completions must leave the queue, which has no room for those of its successor.
      lock.lock();
      try {
        collect();
      } finally {
        lock.unlock();
      }
      wakeup.wake();
    }

    private void forget() {
      senders.remove(id);
      waiting.remove(this);
    }

    private void notice(int number) {
      HostedRegions.Hosted region = regions.withRegister(number);
      if (region == null) {
        fail(new IllegalArgumentException("a notice names a register that does not exist"));
        return;
      }
      received++;
      named.add(new HostJournal.Register(region, number - region.base));
      waiting.add(this);
    }

    /** A value that the disk has no room for ends only the connection that has named it. */
    private void copy() {
      try {
        journal.copy(named);
      } catch (IOException e) {
        fail(e);
      }
      named.clear();
    }

    private void fail(Exception why) {
      forget();
      drop.accept(why);
    }

    /** Makes room for the next notices, and answers those up to {@code durable}. */
    private void answer(int durable) {
      try {
        for (; stored != durable; stored++) {
          pair.receive(receive);
        }
        if (answered != stored && answers < ANSWERS_MAX) {
          list.clear();
          list.message(id, 0, 0, 0, ++answers % ANSWERS_PER_REPORT == 0, false);
          list.attachToLast(stored);
          pair.send(list);
          answered = stored;
        }
      } catch (IOException refused) {
        breakPair(refused);
      }
    }

    /**
     * A card may refuse requests after a refused access has broken the queue pair. That is no
     * reason to end the connection: the process finds the queue pair broken, and replaces it.
     */
    private void breakPair(IOException refused) {
      forget();
      try {
        pair.reset();
      } catch (IOException e) {
        refused.addSuppressed(e);
        fail(refused);
      }
    }
  }

  private void run(Consumer<Throwable> failed) {
    queue.onFailure(failed::accept);
    int[] fds = {queue.fd(), wakeup.fd()};
    try {
      for (long worked = System.nanoTime(); !closed; ) {
        if (serve()) {
          budget.works();
          worked = System.nanoTime();
        } else if (System.nanoTime() - worked < budget.nanos()) {
          budget.spins();
          Thread.onSpinWait();
        } else {
          sleep(fds);
        }
      }
    } catch (Throwable bug) { // of any kind: without this thread, no write would be answered
      failed.accept(bug);
    }
  }

  private void sleep(int[] fds) throws IOException {
    budget.sleeps();
    queue.arm();
    // A completion before the arming wakes nobody, so the queue is polled once more.
    int ready = serve() ? 0 : Wakeup.awaitNanos(fds, -1);
    if ((ready & 1) != 0) {
      queue.drain();
    }
    if ((ready & 2) != 0) {
      wakeup.drain();
    }
  }

  /** Stores and answers the notices that have arrived; false if there were none. */
  private boolean serve() throws IOException {
    lock.lock();
    try {
      collect();
      if (waiting.isEmpty()) {
        return false;
      }
      // Safety: only now, so each copy is made after the last notice that names its register.
      List.copyOf(waiting).forEach(Sender::copy);
      List<Sender> due = List.copyOf(waiting);
      waiting.clear();
      try {
        journal.settle();
        for (Sender sender : due) {
          sender.answer(sender.received);
        }
      } catch (IOException e) {
        for (Sender sender : due) {
          sender.fail(e);
        }
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Empties the completion queue. This ends, because only an answer makes room for notices. */
  private void collect() throws IOException {
    for (int count = queue.poll(); count > 0; count = queue.poll()) {
      for (int i = 0; i < count; i++) {
        Sender sender = senders.get(queue.workRequest(i));
        if (sender == null) {
          continue;
        }
        if (queue.status(i) != CompletionQueue.SUCCESS) {
          sender.forget(); // The queue pair is broken, and its process replaces it.
        } else if (queue.isReceive(i)) {
          sender.notice(queue.immediate(i));
        } else {
          sender.answers -= ANSWERS_PER_REPORT;
          sender.answer(sender.stored);
        }
      }
    }
  }

  /** Waits until the thread has ended, and releases the queue. Close all senders first. */
  @Override
  public void close() throws IOException {
    closed = true;
    wakeup.wake();
    Threads.awaitEnd(thread, Long.MAX_VALUE);
    try (wakeup) {
      queue.close();
    }
  }
}
