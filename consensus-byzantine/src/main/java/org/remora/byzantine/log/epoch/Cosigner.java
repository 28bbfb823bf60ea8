package org.remora.byzantine.log.epoch;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The work of a process that is active in an epoch but is not its leader. The active processes are
 * the f + 1 processes that sign histories (prefixes of the log). Their f + 1 signatures over one
 * history form a certificate.
 *
 * <p>An active process first signs the history with which the epoch begins. After that it signs
 * only extensions of the history that it signed last. So if at least one active process is correct,
 * the certified histories of the epoch never conflict: of any two, one is a prefix of the other.
 */
final class Cosigner {
  private final Config config;
  private final ProcessContext process;
  private final ByzantineLogRules rules;
  private final Proofs proofs;
  private final Status status;
  private final Peers peers;
  private final int self;
  private final EpochState epoch;
  private final NewEpoch newEpoch;
  private final SignatureCollector signatures;
  private final Proposals proposals;
  private final Checkpoints checkpoints;
  private @Nullable Message start;
  private boolean arrived;
  private boolean checking;

  /** The last history that this process signed in this epoch. */
  private @Nullable Node signed;

  /** The leader's proposal with the highest index. */
  private @Nullable Node newest;

  /** Whether a task is scheduled that signs it. */
  private boolean due;

  /** Whether it is unsigned because the entries since the stable checkpoint are too large. */
  private boolean full;

  Cosigner(
      Context context,
      EpochState epoch,
      NewEpoch newEpoch,
      SignatureCollector signatures,
      Proposals proposals,
      Checkpoints checkpoints) {
    config = context.config();
    process = context.process();
    rules = context.rules();
    proofs = context.proofs();
    status = context.status();
    peers = context.peers();
    self = context.self();
    this.epoch = epoch;
    this.newEpoch = newEpoch;
    this.signatures = signatures;
    this.proposals = proposals;
    this.checkpoints = checkpoints;
  }

  @Nullable Node lastSigned() {
    return signed;
  }

  /** A majority of the memories refuses all operations of lower epochs. */
  void arrived() {
    arrived = true;
    beginIfReady();
  }

  /** The leader has sent the history with which the epoch begins. Only its first message counts. */
  void start(Message message) {
    if (start == null) {
      start = message;
      beginIfReady();
    }
  }

  void beginIfReady() {
    Message proposed = start;
    if (proposed == null || !arrived || checking || !status.maySignIn(epoch.number)) {
      return;
    }
    checking = true;
    List<EpochReport> reports = EpochReport.decode(proposed.body(), config.processes());
    if (reports == null
        || reports.size() != rules.reports(config.faults())
        || !reports.stream().allMatch(report -> proofs.isGood(report, epoch.number))) {
      peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
      return;
    }
    reports.forEach(report -> checkpoints.found(report.stable()));
    newEpoch.hold(reports, epoch.leader, () -> begin(proposed, reports));
  }

  private void begin(Message proposed, List<EpochReport> reports) {
    LogHead head = proposed.head();
    Node beginning = newEpoch.of(reports);
    if (beginning == null) {
      return; // The reports are older than the decided history: the epoch is over, or soon will be.
    }
    if (!beginning.hash.equals(head.hash())
        || beginning.index != head.index()
        || !proofs.isSigned(epoch.leader, head, proposed.signature())) {
      peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
      return;
    }
    epoch.beginsAt(beginning.index);
    signatures.add(epoch.leader, head, proposed.signature());
    sign(beginning);
    proposals.retry();
    retry();
  }

  /** More entries are decided here, which may have made room. */
  void decided() {
    if (full) {
      retry();
    }
  }

  /** Tries again to sign the leader's last proposal. */
  void retry() {
    Node proposal = newest;
    if (proposal != null) {
      accepted(proposal);
    }
  }

  /**
   * The leader has proposed a history. If several proposals arrive together, they are signed in one
   * step.
   */
  void accepted(Node node) {
    if (newest == null || node.index >= newest.index) {
      newest = node;
    }
    if (signed != null && !due) {
      due = true;
      process.execute(this::signNewest);
    }
  }

  private void signNewest() {
    due = false;
    Node last = signed;
    Node node = newest;
    if (status.epoch() != epoch.number
        || status.isStopped()
        || last == null
        || node == null
        || node == last
        || node.index > checkpoints.limit()
        || !node.continues(last)) {
      return;
    }
    full = !checkpoints.hasRoomAfter(last);
    if (full) {
      return;
    }
    List<Node> nodes = node.since(last);
    for (Node each : nodes) {
      if (!proofs.isProven(each.entry, epoch.leader)) {
        peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
        return;
      }
    }
    // With more than two actives every index is signed, because a certificate needs signatures for
    // the same index.
    for (Node each : config.faults() == 1 ? List.of(node) : nodes) {
      LogHead head = new LogHead(epoch.number, each.index, each.hash);
      Value proposed = signatures.signature(epoch.leader, head);
      if (proposed == null) {
        // No proof of a lie: a later proposal may have overtaken this one, if its entry was held
        // from an earlier epoch. The signature over the later history covers it.
        continue;
      }
      if (!proofs.isSigned(epoch.leader, head, proposed)) {
        peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
        return;
      }
      sign(each);
    }
  }

  private void sign(Node node) {
    signed = node;
    LogHead head = new LogHead(epoch.number, node.index, node.hash);
    Value signature = proofs.sign(head);
    peers.broadcast(Message.about(Kind.SIGNED, head, Value.EMPTY, signature));
    signatures.add(self, head, signature);
  }
}
