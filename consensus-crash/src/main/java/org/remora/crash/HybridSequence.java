package org.remora.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.hybrid.HybridRules;
import org.remora.crash.hybrid.Proposal;
import org.remora.crash.hybrid.SequenceProcess;
import org.remora.crash.hybrid.VoteRegions;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * One process's part in a sequence of decisions without end, by Hybrid Ben-Or on a sparse graph. A
 * proposal at one process is enough: the others join by themselves. Each memory holds one vote at a
 * time, whatever the number of decisions. Thread-safe.
 *
 * <p>A decision needs more than n/2 nodes with a live memory, and a live process of their own or at
 * a neighbour. It then survives the loss of any minority of the machines, with their memories and
 * {@linkplain Store stores}. A process may restart at any time. Without its store it counts as such
 * a loss until it has caught up. A memory must keep its contents, or stay stopped until a
 * {@linkplain #change change of plan} has replaced it.
 *
 * <p>The memories keep each decision until most processes have stored it. So while at most half of
 * the processes run, the sequence goes on only for {@link #UNSTORED_BYTES_MAX}. The processes take
 * turns with their proposals. Links may lose messages.
 *
 * <p>A process that hears of another decision than its own throws on its event loop, and so stops.
 */
public final class HybridSequence {
  /** The largest size of a value, in bytes. */
  public static final int VALUE_BYTES_MAX = 1_024;

  /** The most proposals that may wait at one process. */
  public static final int WAITING_MAX = 1_024;

  /**
   * Proposals wait while the decisions that most processes lack have more bytes than this. Each
   * counts 28 bytes more than its value.
   */
  public static final int UNSTORED_BYTES_MAX = 16_384;

  private final Entry beginning;
  private final Store store;
  private final HybridRules rules;

  /** Waiting proposals outlive the event loop of one plan, and arrive while there is none. */
  private final Queue<Proposal> proposals;

  private volatile @Nullable SequenceProcess part;
  private volatile @Nullable Throwable ended;

  /**
   * A decision.
   *
   * @param index its position, from 1
   * @param plan the {@linkplain Plan#id id} of the plan under which the next decision is made
   * @param id names the proposal
   * @param value {@link Value#BOTTOM} for a change of plan
   */
  public record Entry(long index, long plan, long id, Value value) {
    /** The most bytes of an encoded entry. */
    public static final int BYTES_MAX = 3 * Long.BYTES + Integer.BYTES + VALUE_BYTES_MAX;

    /** Whether this stands for a decision whose loss an operator has accepted. */
    public boolean isLost() {
      return id == 0 && index > 0;
    }

    /** Whether this decision has no value: it is a change of plan, unless it {@link #isLost}. */
    public boolean changesPlan() {
      return value.isBottom();
    }

    /** Writes what {@link #take} reads. */
    public ValueWriter put(ValueWriter out) {
      return out.putLong(index).putLong(plan).putLong(id).putValue(value);
    }

    /** Reads an entry; throws {@link org.remora.memory.MalformedValueException} if it is cut. */
    public static Entry take(ValueReader in) {
      return new Entry(in.takeLong(), in.takeLong(), in.takeLong(), in.takeValue());
    }
  }

  /**
   * The decisions that a process knows. They may arrive in any order. Called on the event loop; an
   * exception stops the process.
   */
  public interface Store {
    /** The decision with this index; null if it is unknown. */
    @Nullable Entry get(long index);

    /** The highest known index; 0 for none. */
    long last();

    /** The index up to which all decisions are known. */
    long complete();

    /** Keeps decisions that were unknown, durably. */
    void add(List<Entry> entries);

    /** An empty queue for the waiting proposals. It must be safe for all threads that propose. */
    <T> Queue<T> newQueue();
  }

  /**
   * The nodes that make the decisions, until one of these changes the plan.
   *
   * @param id differs from those of all other plans of the sequence
   * @param capacity the highest number that a process has in any plan, at most 1,000,000. Over all
   *     plans, only the first 1,024 processes that use a memory can vote on its behalf
   * @param machines by node, a number from 0 to 100,000 that differs from those of the node's
   *     earlier memories. It chooses the {@linkplain #regions regions}, so a process with an
   *     outdated plan gets no vote from a new memory
   * @param coin the seed of the shared coin. An adversary that delays messages must not know it
   * @param timeoutNanos should exceed a round trip. A process repeats its messages every five
   *     timeouts, and replaces a relay that is silent for twelve
   */
  public record Plan(
      long id,
      Neighbourhoods graph,
      int capacity,
      IntUnaryOperator machines,
      long coin,
      long timeoutNanos) {
    /** Throws {@link IllegalArgumentException} unless the capacity holds the graph. */
    public Plan {
      if (capacity < graph.processes() || capacity > VoteRegions.CAPACITY_MAX || timeoutNanos < 1) {
        throw new IllegalArgumentException(
            "the capacity must be from %s to %s, and the timeout positive"
                .formatted(graph.processes(), VoteRegions.CAPACITY_MAX));
      }
    }

    /**
     * The regions of a node's memory. Only its host may define them. Their ids are 2,000 and above.
     */
    public List<Region> regions(int node) {
      return VoteRegions.of(machines.applyAsInt(node), capacity).all();
    }
  }

  /**
   * The cluster as one process sees it. It can be some timeouts old.
   *
   * @param processes those that it reaches, also through relays; itself included
   * @param voters the nodes whose memories these reach
   * @param hasRoom false while a further decision must wait for earlier ones: see {@link
   *     #UNSTORED_BYTES_MAX}
   */
  public record View(int processes, int voters, boolean hasRoom) {}

  /**
   * The part of a process whose store has these decisions. It does nothing before {@link #join}.
   */
  public HybridSequence(long firstPlan, Store store) {
    this(firstPlan, store, HybridRules.KEPT);
  }

  HybridSequence(long firstPlan, Store store, HybridRules rules) {
    beginning = new Entry(0, firstPlan, 0, Value.BOTTOM);
    this.store = Objects.requireNonNull(store);
    this.rules = rules;
    proposals = store.newQueue();
  }

  /**
   * Takes part under a plan. While the last known decision names another plan, the process only
   * exchanges decisions. To follow a change, wait until the store has no gap. Then stop the
   * process, and call this method with a new one. Proposals go on waiting meanwhile.
   */
  public void join(ProcessContext process, Plan plan) {
    SequenceProcess next = new SequenceProcess(process, plan, beginning, store, proposals, rules);
    part = next;
    process.execute(next::start);
  }

  /**
   * Proposes a value, until a decision has it. It is decided at most once.
   *
   * @return that decision, once it is in the store. Fails if {@link #WAITING_MAX} proposals wait
   * @throws IllegalArgumentException if the value is ⊥ or too large
   */
  public CompletableFuture<Entry> propose(Value value) {
    return submit(new Proposal(checked(value), 0, 0));
  }

  /**
   * As {@link #propose(Value)}, for a client that may repeat its request, here or at another
   * process. The value is decided once for all calls with equal arguments.
   *
   * @param id a random number, not 0
   * @param after a decided index from before the first of those calls
   */
  public CompletableFuture<Entry> propose(Value value, long id, long after) {
    return submit(new Proposal(checked(value), 0, 0).named(id, after));
  }

  private static Value checked(Value value) {
    if (value.isBottom() || value.length() > VALUE_BYTES_MAX) {
      throw new IllegalArgumentException(
          value.isBottom()
              ? "⊥ cannot be proposed"
              : "a value may have " + VALUE_BYTES_MAX + " bytes at most, not " + value.length());
    }
    return value;
  }

  /**
   * Proposes that another plan makes all later decisions.
   *
   * @return fails with an {@link IllegalStateException} if the plan is not {@code from} any more
   */
  public CompletableFuture<Entry> change(long from, long to) {
    return submit(new Proposal(Value.BOTTOM, from, to));
  }

  private CompletableFuture<Entry> submit(Proposal proposal) {
    // Concurrent calls may each add one more than the limit.
    if (proposals.size() >= WAITING_MAX || !proposals.add(proposal)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(WAITING_MAX + " proposals are waiting already"));
    }
    SequenceProcess now = part;
    Throwable why = ended;
    if (why != null) {
      end(why);
    } else if (now != null) {
      now.wake();
    }
    return proposal.decided().copy();
  }

  /** The cluster as this process sees it. Call it on the event loop of the last {@link #join}. */
  public View view() {
    SequenceProcess now = part;
    return now == null ? new View(0, 0, false) : now.view();
  }

  /** The number of proposals that wait. */
  public int waiting() {
    return proposals.size();
  }

  /** Fails all proposals, now and later, because the process has stopped. They may be decided. */
  public void end(Throwable why) {
    ended = why;
    List<Proposal> all = new ArrayList<>();
    for (Proposal next = proposals.poll(); next != null; next = proposals.poll()) {
      all.add(next);
    }
    all.forEach(each -> each.decided().completeExceptionally(why));
  }
}
