package org.remora.byzantine.log.epoch;

import java.util.BitSet;
import org.remora.byzantine.Certificate;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Passes certificates to processes whose requests are late, within one epoch.
 *
 * <p>Normally only the actives that do not lead make a certificate for each entry. So a Byzantine
 * active could be slow towards some processes, and prompt towards enough others to escape f + 1
 * votes. A process whose requests are late therefore asks all others for certificates. For the next
 * {@value #TIMEOUTS} timeouts each of them makes every certificate at once, and sends it there.
 *
 * <p>If one correct process then has a certificate in time, all have it. Otherwise all correct
 * processes are late, the leader too, and they vote together ({@link LeaderSpeed}). A Byzantine
 * process that asks without need costs each other one a certificate and a mark for each entry.
 */
public final class CertificateRelay {
  private static final int TIMEOUTS = 16;

  private final Context context;
  private final Clock clock;
  private final Peers peers;
  private final long timeout;
  private final long epoch;
  private final History history;
  private final CertificateWriter mark;

  /** By process, the time until which it gets certificates. */
  private final long[] until;

  /** The latest of those times; 0 if nobody has asked. */
  private long last;

  /** The processes that have sent a false certificate. Their further ones are not checked. */
  private final BitSet forgers = new BitSet();

  CertificateRelay(Context context, History history, CertificateWriter mark) {
    this.context = context;
    this.history = history;
    this.mark = mark;
    clock = context.clock();
    peers = context.peers();
    timeout = context.config().patienceNanos();
    epoch = context.status().epoch();
    until = new long[context.config().processes() + 1];
  }

  /** Whether a process has asked for certificates lately. */
  public boolean isAsked() {
    return last > 0 && clock.now() < last;
  }

  /** Asks all processes for certificates, this one included; at most once within a timeout. */
  public void ask() {
    long own = until[context.self()];
    if (own == 0 || own - clock.now() <= (TIMEOUTS - 1) * timeout) {
      asked(context.self());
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
    mark.show(certificate, head);
    if (isAsked() && context.rules().relaysCertificates()) {
      Message message = Message.of(Kind.CERTIFIED, epoch, certificate.encode());
      for (int process = 1; process < until.length; process++) {
        if (process != context.self() && clock.now() < until[process]) {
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
    } else if (!forgers.get(from)
        && head.isAbove(mark.shown())
        && history.find(head.hash()) != null) {
      if (context.proofs().certified(certificate) == null) {
        forgers.set(from);
        peers.guilty(from, Finding.Guilt.FALSE_STEP);
      } else {
        mark.show(certificate, head);
      }
    }
  }
}
