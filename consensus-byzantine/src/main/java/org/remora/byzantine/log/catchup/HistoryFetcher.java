package org.remora.byzantine.log.catchup;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Clock;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Fetches a history (a prefix of the log), identified by its hash, from processes that hold it.
 * Entries arrive in reverse order. The hash of a history covers its last entry and the hash of the
 * preceding history, so each entry can be checked on arrival. One process is asked at a time, and
 * all get equal shares of the time, so a liar cannot keep the turn with short answers. A second one
 * is asked for the same entries only if they are overdue ({@link AnswerTimes}). Late answers count.
 *
 * <p>Entries can be added to the history only once they reach back to one that is held. Two rules
 * limit what waits until then. A process {@linkplain #follow follows} one certificate at a time.
 * And a request takes no more entries from before the stable checkpoint than a correct process
 * keeps: the state of that checkpoint replaces them.
 */
public final class HistoryFetcher extends ReplicaPart {
  /** The most bytes of entries in an answer. A single entry may be larger. */
  private static final int ANSWER_BYTES = 64 * 1024;

  private static final int DOUBLINGS_MAX = 5;

  private final History history;
  private final OpenRequests<Value> requests;
  private final Supplier<@Nullable Checkpoint> stable;
  private final IntConsumer discarded;
  private final Runnable unavailable;
  private final List<Want> wants = new ArrayList<>();

  /** The cancelled request that got furthest; null if there is none. Others take its entries. */
  private @Nullable Want cancelled;

  /** An entry, and the hash of the history before it. */
  private record Link(Value parent, Value entry) {}

  /** Whether a request of {@link #follow} is open, and the call that waits for its end. */
  private boolean following;

  private @Nullable Runnable followsNext;

  /**
   * A fetcher that adds entries to {@code history}, and serves those of it.
   *
   * @param timeout supplies the current timeout of the epoch
   * @param stable supplies the newest stable checkpoint, if there is one
   * @param discarded gets a process that has asked for entries that are not held here
   * @param unavailable runs when a process has answered without entries
   */
  public HistoryFetcher(
      Context context,
      History history,
      LongSupplier timeout,
      Supplier<@Nullable Checkpoint> stable,
      IntConsumer discarded,
      Runnable unavailable) {
    super(context);
    this.history = history;
    requests = new OpenRequests<>(config.processes(), clock, timeout);
    this.stable = stable;
    this.discarded = discarded;
    this.unavailable = unavailable;
  }

  /** Cancels all requests. A fetch may take many epochs, so its entries are kept. */
  public void clear() {
    for (Want want : wants) {
      want.end();
      if (cancelled == null || want.entries.size() >= cancelled.entries.size()) {
        cancelled = want;
      }
    }
    wants.clear();
    following = false;
    followsNext = null;
  }

  /** More entries are decided. Frees those of a cancelled request, if they are among them. */
  public void decided() {
    if (cancelled != null && cancelled.head.index() <= history.decided().index) {
      cancelled = null;
    }
  }

  /** The number of open requests. */
  public int size() {
    return wants.size();
  }

  /** The bytes of the entries that have arrived, and wait for earlier ones. */
  public long waitingBytes() {
    return wants.stream().flatMap(want -> want.entries.stream()).mapToLong(Value::length).sum();
  }

  /**
   * As {@link #hold(LogHead, ProcessSet, Consumer)}, for the newest certified history. While the
   * request of an earlier call is open, this call waits, and a later call replaces it. Otherwise a
   * process that stays behind would fetch and keep the same entries once for each call.
   */
  public void follow(LogHead head, ProcessSet holders, Consumer<@Nullable Node> held) {
    Node known = find(head);
    if (known != null) {
      held.accept(known);
    } else if (following) {
      followsNext = () -> follow(head, holders, held);
    } else {
      following = true;
      hold(
          head,
          holders,
          node -> {
            Runnable next = followsNext;
            following = false;
            followsNext = null;
            held.accept(node);
            if (next != null) {
              next.run();
            }
          });
    }
  }

  /** Whether entries keep arriving, while a further call of {@link #follow} already waits. */
  public boolean isBusyFollowing() {
    return followsNext != null && wants.stream().anyMatch(Want::isArriving);
  }

  /**
   * Passes on a history as soon as it is held, immediately if it already is. If nobody has it, the
   * attempts continue until {@link #clear}.
   *
   * @param holders the processes that should have it. If each has failed, all others are asked,
   *     too: the holders may have lost their disks
   * @param held gets the history. If it is older than all that are held, it was decided or does not
   *     matter, and {@code held} gets the shortest one that is held. It gets null if the history
   *     contradicts the decided one
   */
  public void hold(LogHead head, ProcessSet holders, Consumer<@Nullable Node> held) {
    hold(head, 0, holders, held);
  }

  /**
   * As {@link #hold(LogHead, ProcessSet, Consumer)}, for a history that should continue one that is
   * held and ends at index {@code after}. Fetches no entries before that index. {@code held} gets
   * null if they are missing: then the history continues another one.
   */
  public void hold(LogHead head, long after, ProcessSet holders, Consumer<@Nullable Node> held) {
    Node known = find(head);
    if (known != null) {
      held.accept(known);
      return;
    }
    for (Want want : wants) {
      // A Byzantine process may name a wrong index, for which nobody can find the history.
      if (want.head.hash().equals(head.hash())
          && want.head.index() == head.index()
          && want.after == after) {
        want.add(holders, held);
        return;
      }
    }
    Want want = new Want(head, after);
    wants.add(want);
    want.add(holders, held);
    want.retry();
  }

  /**
   * The history at a head; the shortest one that is held if the head is older than that; else null.
   */
  public @Nullable Node find(LogHead head) {
    Node known = history.find(head.hash());
    Node root = history.root();
    return known == null && head.index() < root.index ? root : known;
  }

  /** A snapshot was installed, which may include the missing entries. */
  public void retry() {
    for (Want want : List.copyOf(wants)) {
      if (wants.contains(want)) {
        want.sources.values().forEach(each -> each.pausesUntil = 0);
        want.retry();
      }
    }
  }

  /**
   * Sends the last entries of a history to a process, back to the index from which that process has
   * them. Returns the bytes of the answer.
   */
  public int serve(int from, Message wanted) {
    List<Node> nodes = new ArrayList<>();
    int bytes = 0;
    Node node = history.find(wanted.hash());
    // A process that lacks discarded entries needs the state, which replaces those up to its index.
    Checkpoint newest = stable.get();
    Node replaced =
        newest != null && wanted.index() < history.root().index
            ? history.find(newest.history())
            : null;
    while (node != null
        && node.parent() != null
        && node.index > wanted.index()
        && !isWithin(node, replaced)
        && (nodes.isEmpty() || bytes + node.entry.length() <= ANSWER_BYTES)) {
      nodes.add(node);
      bytes += ValueWriter.sizeOf(node.parent().hash) + ValueWriter.sizeOf(node.entry);
      node = node.parent();
    }
    if (node == null
        || replaced != null
        || (node.parent() == null && node.index > wanted.index())) {
      discarded.accept(from);
    }
    ValueWriter body = new ValueWriter(bytes);
    for (Node each : nodes) {
      Node parent = each.parent();
      if (parent != null) {
        body.putValue(parent.hash).putValue(each.entry);
      }
    }
    peers.send(
        from,
        new Message(Kind.HISTORY, 0, wanted.index(), wanted.hash(), body.toValue(), Value.EMPTY));
    return bytes;
  }

  private static boolean isWithin(Node node, @Nullable Node prefix) {
    return prefix != null && node.index <= prefix.index && prefix.continues(node);
  }

  /** A process has sent entries. They count only if it was asked for them. */
  public void received(int from, Message answer) {
    if (!requests.answered(from, answer.hash())) {
      return;
    }
    if (cancelled != null && cancelled.missing.equals(answer.hash())) {
      cancelled.take(answer.body());
    }
    for (Want want : List.copyOf(wants)) {
      if (wants.contains(want) && want.missing.equals(answer.hash())) {
        want.received(from, answer.body());
      } else if (wants.contains(want)) {
        want.retry(); // That process is free again.
      }
    }
  }

  /** The last entry of a history, if it has arrived for any request; else null. */
  private @Nullable Link arrived(Value hash) {
    Link link = cancelled == null ? null : cancelled.links.get(hash);
    for (Want want : wants) {
      link = link == null ? want.links.get(hash) : link;
    }
    return link;
  }

  /** The part of one process in a request. */
  private static final class Turns {
    /** Whether it should have the history, or has sent a part of it. */
    boolean holds;

    /** The history that it was last asked for, and when. */
    Value asked = Value.EMPTY;

    long askedAt;

    /** The time for which the request has waited for it. */
    long spent;

    /** Its useless answers in a row, and the end of the pause after the last one. */
    int refusals;

    long pausesUntil;
  }

  /** A request for a history that is not held. */
  private final class Want {
    final LogHead head;

    /** The index before which no entries are fetched. */
    final long after;

    private final Map<Integer, Turns> sources = new TreeMap<>();
    private final List<Consumer<@Nullable Node>> waiting = new ArrayList<>();

    /** The entries that have arrived, in order. */
    private final Deque<Value> entries = new ArrayDeque<>();

    /** The hash of the history before those entries. */
    Value missing;

    /** The same entries, by the hash of the history that each completes. */
    private final Map<Value, Link> links = new LinkedHashMap<>();

    /** The time since which {@link #missing} is unchanged. */
    private long since = clock.now();

    /** How many requests were sent since the last entry arrived. */
    private int turns;

    /** The bytes of the arrived entries that a stable checkpoint covered when they arrived. */
    private long coveredBytes;

    private Clock.@Nullable Timer timer;

    Want(LogHead head, long after) {
      this.head = head;
      this.after = after;
      missing = head.hash();
      config.replicas().stream().filter(p -> p != self).forEach(p -> sources.put(p, new Turns()));
    }

    void add(ProcessSet more, Consumer<@Nullable Node> held) {
      sources.forEach((process, own) -> own.holds |= more.contains(process));
      waiting.add(held);
    }

    /** Asks the free process that has had the least time, and waits until another one is free. */
    private void ask() {
      end();

      candidates()
          .filter(each -> waitNanos(each) == 0)
          .min(Comparator.comparingLong(each -> each.getValue().spent))
          .ifPresent(each -> send(each.getKey(), each.getValue()));

      candidates()
          .mapToLong(this::waitNanos)
          .min()
          .ifPresent(
              nanos -> timer = clock.after(Math.max(nanos, config.pauseNanos()), this::retry));
    }

    /** The holders; all processes once as many requests in a row have brought nothing. */
    private Stream<Map.Entry<Integer, Turns>> candidates() {
      boolean all = turns >= sources.values().stream().filter(each -> each.holds).count();
      return sources.entrySet().stream().filter(each -> all || each.getValue().holds);
    }

    private long waitNanos(Map.Entry<Integer, Turns> holder) {
      Turns own = holder.getValue();
      long busy =
          Math.max(own.pausesUntil - clock.now(), requests.leftNanos(holder.getKey(), own.asked));
      return Math.max(busy, requests.waitNanos(holder.getKey(), missing, since));
    }

    private void send(int asked, Turns own) {
      turns++;
      own.asked = missing;
      own.askedAt = clock.now();
      requests.add(asked, missing);
      // Every relevant history contains the entries that are decided here, so normally only later
      // ones are missing. An abandoned history may contradict them. Then earlier entries are
      // missing, too.
      long decided = history.decided().index;
      long from = left() > decided ? decided : history.root().index;
      peers.send(asked, new Message(Kind.WANT, 0, from, missing, Value.EMPTY, Value.EMPTY));
    }

    /** The index of the last entry that is missing. */
    private long left() {
      return head.index() - entries.size();
    }

    /** Whether the entries that have arrived reach back as far as they may. */
    private boolean isComplete() {
      return left() <= Math.max(after, history.root().index);
    }

    /** Whether the missing entries lie further before the stable checkpoint than any are kept. */
    private boolean isTooOld() {
      Checkpoint newest = stable.get();
      if (newest == null || newest.index() <= history.decided().index) {
        return false;
      }
      long stateBytes = newest.chunks() * (config.chunkBytes() + 1L);
      return left() <= newest.index() - config.entriesMax()
          || coveredBytes > 2 * Math.max(config.checkpointBytes(), stateBytes);
    }

    /** An overdue or useless answer causes a second request, which ends this condition. */
    boolean isArriving() {
      return !entries.isEmpty() && turns == 1 && needsMore();
    }

    private boolean needsMore() {
      return history.find(missing) == null && !isComplete() && !isTooOld();
    }

    /** Takes the valid entries of an answer. */
    void take(Value body) {
      try {
        ValueReader reader = new ValueReader(body);
        while (!reader.isAtEnd() && needsMore()) {
          Value parent = reader.takeValue();
          Value entry = reader.takeValue();
          // A correct process signs no longer entry.
          if (parent.length() != History.HASH_BYTES
              || entry.length() > config.entryBytes()
              || !History.hash(parent, entry).equals(missing)) {
            break;
          }
          // Copies, because the values share the memory of the whole message.
          prepend(new Link(Value.of(parent.toBytes()), Value.of(entry.toBytes())));
        }
      } catch (MalformedValueException garbage) {
        // The entries before the malformed part were checked and are valid.
      }
    }

    private void prepend(Link link) {
      Checkpoint newest = stable.get();
      coveredBytes += newest != null && left() <= newest.index() ? link.entry.length() : 0;
      for (Turns each : sources.values()) {
        each.spent += each.asked.equals(missing) ? clock.now() - each.askedAt : 0;
      }
      turns = 0;
      since = clock.now();
      links.put(missing, link);
      entries.addFirst(link.entry);
      missing = link.parent;
    }

    void received(int from, Value body) {
      int before = entries.size();
      take(body);
      if (isEnded()) {
        return;
      }
      boolean helped = entries.size() > before;
      Turns own = sources.get(from);
      if (own != null) {
        own.holds |= helped;
        own.pausesUntil = helped ? 0 : clock.now() + (config.pauseNanos() << own.refusals);
        own.refusals = helped ? 0 : Math.min(DOUBLINGS_MAX, own.refusals + 1);
        own.spent += helped ? 0 : config.pauseNanos();
      }
      retry();
      // A process may not have the newest entries yet. That alone is no reason to fetch a state.
      Checkpoint newest = stable.get();
      boolean covered = newest != null && left() <= newest.index();
      if (!helped && (covered || (own != null && own.refusals == DOUBLINGS_MAX))) {
        unavailable.run();
      }
    }

    void retry() {
      for (Link link = arrived(missing); link != null && needsMore(); link = arrived(missing)) {
        prepend(link);
      }
      if (isEnded()) {
        return;
      }
      if (isTooOld()) {
        end();
        timer = clock.after(config.patienceNanos(), this::retry);
        unavailable.run();
      } else {
        ask();
      }
    }

    /**
     * Completes this request if nothing is missing, or if the missing entries were discarded here.
     */
    private boolean isEnded() {
      Node node = history.find(missing);
      if (node == null && !isComplete()) {
        return false;
      }
      Value reached = missing;
      for (Value entry : entries) {
        // A snapshot that was installed meanwhile may cover the first of these entries.
        reached = History.hash(reached, entry);
        node = node == null ? history.find(reached) : history.extend(node, entry);
      }
      if (node == null) {
        node = find(head);
      }
      end();
      wants.remove(this);
      for (Consumer<@Nullable Node> each : waiting) {
        each.accept(node);
      }
      return true;
    }

    void end() {
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }
  }
}
