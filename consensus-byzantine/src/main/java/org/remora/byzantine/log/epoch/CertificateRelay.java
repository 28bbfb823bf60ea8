package org.remora.byzantine.log.epoch;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.catchup.HistoryFetcher;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Passes certificates to processes whose requests are late, within one epoch.
 *
 * <p>Normally only the actives that do not lead make a certificate for each entry. So a Byzantine
 * active could be slow towards some processes, and prompt towards enough others to escape f + 1
 * votes. A process whose requests are late therefore asks all others for certificates. For the next
 * {@value #TIMEOUTS} timeouts each of them makes every certificate at once, and sends it there. A
 * process that lacks the entries fetches them from the sender, so the leader cannot starve it
 * either.
 *
 * <p>If one correct process then has a certificate in time, all have it. Otherwise all correct
 * processes are late, the leader too, and they vote together ({@link LeaderSpeed}). A Byzantine
 * process that asks without need costs each other one a certificate and a mark for each entry.
 *
 * <p>Further rules keep a liar from starving one process or client. {@code StarvationTest} finds
 * the mutation of each:
 *
 * <ul>
 *   <li>Processes also pass on the certificates that they receive, because a liar may give them to
 *       the leader alone.
 *   <li>While anybody asks for certificates, and at most 4 KiB wait, all forward new requests at
 *       once. A liar may ignore the requests of one process.
 *   <li>After the help has ended, a process asks again after two slow requests.
 *   <li>The leader judges the actives as soon as its ring is full, and shows its requests to all. A
 *       liar may sign late while only the leader has commands.
 *   <li>A read is ordered after five steps ({@link Pace}), and then up to 255 reads at once. A liar
 *       may keep entries in its ring that it never proposes.
 *   <li>A client sends up to 255 requests to all if one active answers three times as late as
 *       another. It orders a read that correct replicas answer differently while a liar is silent,
 *       from the second time on without a wait.
 * </ul>
 */
public final class CertificateRelay extends ReplicaPart {
  private static final int TIMEOUTS = 16;

  private final long timeout;
  private final long epoch;
  private final History history;
  private final CertificateWriter mark;
  private final HistoryFetcher fetcher;
  private final Pace pace;
  private final Runnable fetched;

  /** By process, the time until which it gets certificates. */
  private final long[] until;

  /** The latest of those times; 0 if nobody has asked. */
  private long last;

  /** The processes that have sent a false certificate. Their further ones are not checked. */
  private final BitSet forgers = new BitSet();

  /** The processes for whose certificates entries are being fetched. */
  private final BitSet fetching = new BitSet();

  /** By process, the highest certificate that waits for the end of that fetch. */
  private final Map<Integer, Relayed> waiting = new TreeMap<>();

  private record Relayed(Certificate certificate, LogHead head) {}

  CertificateRelay(Context context, Epoch.Parts parts, Runnable fetched) {
    super(context);
    fetcher = parts.fetcher();
    pace = parts.pace();
    this.fetched = fetched;
    history = parts.history();
    mark = parts.mark();
    timeout = config.patienceNanos();
    epoch = status.epoch();
    until = new long[config.processes() + 1];
  }

  /** Whether a process has asked for certificates lately. */
  public boolean isAsked() {
    return last > 0 && clock.now() < last;
  }

  /** Whether this process has asked in this epoch, and its request or another is in force. */
  public boolean isHelped() {
    return until[self] > 0 && isAsked();
  }

  /** Asks all processes for certificates, this one included; at most once within a timeout. */
  public void ask() {
    long own = until[self];
    if (own == 0 || own - clock.now() <= (TIMEOUTS - 1) * timeout) {
      asked(self);
      peers.broadcast(Message.of(Kind.LATE, epoch, Value.EMPTY));
    }
  }

  void asked(int process) {
    last = clock.now() + TIMEOUTS * timeout;
    until[process] = last;
    peers.await();
  }

  /** This process has made a certificate from checked signatures. */
  void made(Certificate certificate, LogHead head) {
    take(self, certificate, head);
  }

  private void take(int from, Certificate certificate, LogHead head) {
    if (!head.isAbove(mark.shown())) {
      return;
    }
    pace.certified(head.index());
    mark.show(certificate, head);
    boolean passes = from == self || rules.holds(Rule.RELAYS_WHAT_IS_RELAYED);
    if (passes && isAsked() && rules.holds(Rule.RELAYS_CERTIFICATES)) {
      Message message = Message.of(Kind.CERTIFIED, epoch, certificate.encode());
      for (int process = 1; process < until.length; process++) {
        if (process != self && process != from && clock.now() < until[process]) {
          peers.send(process, message);
        }
      }
    }
  }

  /** Another process has sent a certificate. It counts like one that was found in the marks. */
  void received(int from, Value body) {
    Certificate certificate = Certificate.decode(body, LogHead.CONTENT_BYTES_MAX, until.length - 1);
    LogHead head = certificate == null ? null : LogHead.claimed(certificate);
    if (certificate == null || head == null || head.epoch() != epoch || epoch == 0) {
      peers.guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
    } else {
      received(from, new Relayed(certificate, head));
    }
  }

  private void received(int from, Relayed relayed) {
    LogHead head = relayed.head;
    boolean isHeld = history.find(head.hash()) != null;
    if (forgers.get(from) || !head.isAbove(mark.shown()) || !(isHeld || fetchesFrom(from))) {
      return;
    }
    if (!isHeld && fetching.get(from)) {
      waiting.merge(from, relayed, (old, next) -> next.head.isAbove(old.head) ? next : old);
    } else if (proofs.certified(relayed.certificate) == null) {
      forgers.set(from);
      peers.guilty(from, Finding.Guilt.FALSE_STEP);
    } else if (isHeld) {
      take(from, relayed.certificate, head);
    } else {
      fetch(from, relayed);
    }
  }

  /** The leader is not asked: if it is correct, its proposals are under way already. */
  private boolean fetchesFrom(int process) {
    return process != status.leader() && isHelped() && rules.holds(Rule.FETCHES_WHAT_IS_RELAYED);
  }

  private void fetch(int from, Relayed relayed) {
    fetching.set(from);
    fetcher.hold(
        relayed.head,
        ProcessSet.of(from),
        node -> {
          fetching.clear(from);
          if (node != null) {
            take(from, relayed.certificate, relayed.head);
            fetched.run();
          }
          Relayed next = waiting.remove(from);
          if (next != null) {
            received(from, next);
          }
        });
  }
}
