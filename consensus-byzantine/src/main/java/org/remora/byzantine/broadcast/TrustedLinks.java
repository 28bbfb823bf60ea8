package org.remora.byzantine.broadcast;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Finding;
import org.remora.byzantine.broadcast.HistoryMessage.Event;
import org.remora.byzantine.broadcast.HistoryMessage.Output;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.Statement;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Message links between processes, over which a Byzantine process can do no more than crash, be
 * slow, or choose its input and its timing. In the papers, the two operations of these links are
 * called T-send and T-receive [CJKR12; ABGMZ19, section 4.1].
 *
 * <p>A process sends the messages of its protocol inside broadcasts. One broadcast may bundle
 * messages for several processes. It also reports the sender's events since the sender's last
 * broadcast, such as the broadcasts that the sender received. A receiver accepts a broadcast of a
 * sender q after three steps:
 *
 * <ol>
 *   <li>The receiver waits, possibly for ever, until it has itself accepted every broadcast that q
 *       reports as received.
 *   <li>The receiver checks that each reported broadcast contains a message addressed to q. It also
 *       checks that q reports the broadcasts of each process in order, and none twice.
 *   <li>The receiver replays q's protocol on the reported events. It checks that the replay sends
 *       exactly the messages that q's broadcast contains.
 * </ol>
 *
 * <p>If a check fails, q is Byzantine.
 *
 * <p><b>All correct processes accept the same broadcasts.</b> The three steps depend only on the
 * broadcasts that {@link Broadcast} delivers, and it delivers the same ones at all correct
 * processes. Correct processes accept every broadcast of a correct sender: such a sender reports
 * only broadcasts that it had accepted itself, so every correct process accepts those, too. Waiting
 * is never circular, because a broadcast refers only to broadcasts that were delivered somewhere
 * before it was sent.
 *
 * <p><b>Memory use is bounded.</b> Once a sender is found Byzantine, its broadcasts are dropped, as
 * if it had crashed. At most one broadcast per sender waits to be accepted, and the sender's next
 * broadcast is not read meanwhile. For the replay, every receiver also stores the messages
 * addressed to each process, until that process reports their broadcast as received. The number of
 * stored messages is bounded, because a process may send only a limited number of broadcasts in one
 * consensus instance.
 *
 * <p>Used on the event loop only.
 */
public final class TrustedLinks {
  private final ProcessContext process;
  private final ByzantineInstance instance;
  private final Findings findings;
  private final ByzantineRules rules;
  private final Broadcast broadcast;
  private final List<Replay> replays = new ArrayList<>();
  private final int[] accepted;
  private final boolean[] guilty;

  /** The delivered message of each sender that refers to a message not accepted yet. */
  private final SortedMap<Integer, Waiting> waiting = new TreeMap<>();

  /** Events of this process's protocol since its last message. */
  private final List<Event> untold = new ArrayList<>();

  private int untoldBytes;
  private boolean accepting;
  private boolean exhausted;
  private boolean stopped;

  private record Waiting(int k, Value digest, HistoryMessage message) {}

  /** Creates one copy of the protocol for each process, this one included. */
  public TrustedLinks(Context context, Protocol.Maker maker) {
    process = context.process();
    instance = context.instance();
    findings = context.findings();
    rules = context.rules();
    broadcast = new Broadcast(context, this::delivered);
    accepted = new int[instance.processes() + 1];
    guilty = new boolean[instance.processes() + 1];
    for (int q = 1; q <= instance.processes(); q++) {
      replays.add(new Replay(q, instance.processes(), maker));
    }
  }

  /** Starts sending and receiving. */
  public void start() {
    broadcast.start();
    happened();
  }

  /**
   * Stops reading the messages of a sender. For model checkers, which can only explore small
   * systems.
   */
  public void ignore(int sender) {
    broadcast.ignore(sender);
  }

  /** Stops sending and receiving, for good. */
  public void stop() {
    stopped = true;
    broadcast.stop();
  }

  /** Whether this process has run out of the messages that the instance allows. */
  public boolean exhausted() {
    return exhausted;
  }

  /** Passes a local event to this process's protocol, and records it. */
  public void local(Value what) {
    if (!own().local(what)) {
      throw new IllegalArgumentException(
          "internal error: this process passed an invalid or repeated event, such as a second"
              + " proposal, to its consensus protocol: "
              + what);
    }
    tell(new Event.Local(what));
  }

  /** This process's protocol. Events for {@link #local} must be valid for it. */
  Replay own() {
    return replay(process.self());
  }

  private Replay replay(int number) {
    return replays.get(number - 1);
  }

  /**
   * Records an event of this process's protocol, sends the resulting messages, and starts the
   * timers that were set.
   */
  private void tell(Event event) {
    untold.add(event);
    untoldBytes += event.bytes();
    happened();
  }

  private void happened() {
    for (ReplayedProcess.Alarm alarm : own().process().takeAlarms()) {
      // Half of the wait is random, so that competing proposers do not stay in step.
      long half = alarm.nanos() / 2;
      process
          .clock()
          .after(
              half + 1 + process.coin().below(half + 1),
              () -> {
                if (!stopped && own().expire(alarm.timer())) {
                  tell(new Event.Expired(alarm.timer()));
                }
              });
    }
    // The next event may have the largest size, and the message must have room for it.
    boolean full =
        untold.size() == HistoryMessage.EVENTS_MAX
            || untoldBytes > HistoryMessage.SMALL_EVENTS_BYTES;
    while (!own().unsent().isEmpty() || full) {
      full = false;
      send();
    }
  }

  private void send() {
    int fitting =
        HistoryMessage.fitting(own().unsent(), untoldBytes, HistoryMessage.bytes(instance));
    List<Output> outputs = new ArrayList<>();
    for (int i = 0; i < fitting; i++) {
      outputs.add(own().unsent().remove());
    }
    Value message = new HistoryMessage(List.copyOf(untold), outputs).encode();
    untold.clear();
    untoldBytes = 0;
    if (!broadcast.send(rules.tell(message))) {
      exhausted = true;
      own().unsent().clear();
    }
  }

  private void delivered(int sender, int k, Value message) {
    HistoryMessage decoded = HistoryMessage.decode(message, instance.processes());
    if (decoded == null) {
      lied(sender, k, Finding.Guilt.MALFORMED_MESSAGE);
      return;
    }
    waiting.put(sender, new Waiting(k, Statement.digest(message), decoded));
    acceptAll();
  }

  /** Accepts every waiting message that can be accepted. One acceptance may allow others. */
  private void acceptAll() {
    if (accepting) {
      return;
    }
    accepting = true;
    boolean progress = true;
    while (progress) {
      progress = false;
      for (int q = 1; q <= instance.processes(); q++) {
        Waiting next = waiting.get(q);
        if (next != null && judge(q, next)) {
          progress = true;
        }
      }
    }
    accepting = false;
  }

  /**
   * Accepts a message, or records that its sender is Byzantine. Returns false if the message must
   * wait.
   */
  private boolean judge(int sender, Waiting next) {
    boolean checked = sender != process.self() && rules.checksHistory();
    if (checked && !replay(sender).unsent().isEmpty() && !next.message.events().isEmpty()) {
      // Outputs that did not fit into the last message must be sent before any new event.
      waiting.remove(sender);
      lied(sender, next.k, Finding.Guilt.FALSE_STEP);
      return true;
    }
    if (checked) {
      // Check all references before replaying anything: a partial replay cannot be undone.
      switch (references(sender, next)) {
        case WAIT -> {
          return false;
        }
        case LIE -> {
          waiting.remove(sender);
          lied(sender, next.k, Finding.Guilt.FALSE_REFERENCE);
          return true;
        }
        case GOOD -> {}
      }
    }
    waiting.remove(sender);
    if (checked && !replays(sender, next.message)) {
      lied(sender, next.k, Finding.Guilt.FALSE_STEP);
      return true;
    }
    accept(sender, next);
    return true;
  }

  private enum References {
    GOOD,
    WAIT,
    LIE
  }

  private References references(int sender, Waiting next) {
    int[] last = new int[instance.processes() + 1];
    for (Event event : next.message.events()) {
      if (!(event instanceof Event.Received received)) {
        continue;
      }
      int from = received.sender();
      if (received.k() <= last[from] || (from == sender && received.k() >= next.k)) {
        return References.LIE;
      }
      last[from] = received.k();
      Replay.Incoming found = null;
      for (Replay.Incoming line : replay(sender).incoming(from)) {
        if (line.k() == received.k()) {
          found = line;
        }
      }
      if (found == null) {
        // If the message was accepted but is not waiting, it held nothing for the sender, or the
        // sender has received it before. If it was not accepted yet, wait. The wait may never end
        // if the message is from a Byzantine or crashed process.
        return accepted[from] >= received.k() ? References.LIE : References.WAIT;
      }
      if (!found.digest().equals(received.digest())) {
        return References.LIE;
      }
    }
    return References.GOOD;
  }

  /**
   * Replays the events of a message on its sender's protocol. Returns whether that sends exactly
   * the outputs in the message.
   */
  private boolean replays(int sender, HistoryMessage message) {
    Replay replay = replay(sender);
    for (Event event : message.events()) {
      boolean possible = true;
      if (event instanceof Event.Received received) {
        possible = replay.skipTo(received.sender(), received.k()) != null;
        if (possible) {
          replay.receive(received.sender());
        }
      } else if (event instanceof Event.Expired expired) {
        possible = replay.expire(expired.timer());
      } else if (event instanceof Event.Local local) {
        possible = replay.local(local.what());
      }
      replay.process().takeAlarms();
      if (!possible) {
        return false;
      }
    }
    int fitting =
        HistoryMessage.fitting(
            replay.unsent(),
            HistoryMessage.bytesOf(message.events()),
            HistoryMessage.bytes(instance));
    if (fitting != message.outputs().size()) {
      return false;
    }
    Iterator<Output> sent = replay.unsent().iterator();
    for (Output output : message.outputs()) {
      if (!output.equals(sent.next())) {
        return false;
      }
      sent.remove();
    }
    return true;
  }

  /** Queues the outputs of a message for their receivers, and receives those for this process. */
  private void accept(int sender, Waiting next) {
    accepted[sender] = next.k;
    for (int to = 1; to <= instance.processes(); to++) {
      int receiver = to;
      List<Output> held =
          next.message.outputs().stream().filter(output -> output.isFor(receiver)).toList();
      if (!held.isEmpty() && !guilty[to]) {
        replay(to).incoming(sender).add(new Replay.Incoming(next.k, next.digest, held));
      }
    }
    broadcast.release(sender);
    if (!own().incoming(sender).isEmpty()) {
      own().receive(sender);
      tell(new Event.Received(sender, next.k, next.digest));
    }
  }

  /** Records that a sender is Byzantine, and never reads another message from it. */
  private void lied(int sender, int k, Finding.Guilt guilt) {
    findings.record(sender, guilt, k);
    guilty[sender] = true;
    broadcast.ignore(sender);
    for (int q = 1; q <= instance.processes(); q++) {
      replay(sender).incoming(q).clear();
    }
  }
}
