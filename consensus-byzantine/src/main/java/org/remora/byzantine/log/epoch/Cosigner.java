package org.remora.byzantine.log.epoch;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.ProcessSet;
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
final class Cosigner extends ReplicaPart {
  private final EpochState epoch;
  private final NewEpoch newEpoch;
  private final SignatureCollector signatures;
  private final Proposals proposals;
  private final Checkpoints checkpoints;
  private final Disk disk;
  private @Nullable Message start;
  private boolean arrived;
  private boolean checking;

  /** The last history that this process signed in this epoch. */
  private @Nullable Node signed;

  /** The history with which the epoch begins, while it waits for the disk. */
  private @Nullable Node unsignedBeginning;

  /** The last proposal whose requests were found to be proven. */
  private @Nullable Node proven;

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
      Checkpoints checkpoints,
      Disk disk) {
    super(context);
    this.epoch = epoch;
    this.newEpoch = newEpoch;
    this.signatures = signatures;
    this.proposals = proposals;
    this.checkpoints = checkpoints;
    this.disk = disk;
  }

  @Nullable Node lastSigned() {
    return signed;
  }

  /** A quorum of the memories refuses all operations of lower epochs. */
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
    if (!newEpoch.takeRoster(reports, proposed.signature(), () -> begin(proposed, reports))) {
      return;
    }
    epoch.beginsAt(beginning.index);
    signatures.add(epoch.leader, head, proposed.signature());
    unsignedBeginning = beginning;
    disk.keep(beginning);
    kept();
  }

  /** More is on the disk. Signs what has waited for that. */
  void kept() {
    Node beginning = unsignedBeginning;
    if (beginning != null && (disk.has(beginning) || !rules.holds(Rule.BEGINS_ONLY_KEPT))) {
      unsignedBeginning = null;
      sign(beginning);
      proposals.retry();
    }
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

  /** Takes an entry of the ring as the leader's proposal, unless that has arrived. */
  void written(RingEntry entry) {
    Node last = newest == null ? signed : newest;
    long index = entry.index();
    if (status.epoch() != epoch.number
        || status.isStopped()
        || last == null
        || index <= epoch.settled()
        || index > last.index + 1
        || entry.entry().length() > config.entryBytes()
        || (index <= last.index
            && signatures.signature(epoch.leader, head(last.upTo(index))) != null)) {
      return;
    }
    Value before = last.upTo(index - 1).hash;
    LogHead head = new LogHead(epoch.number, index, History.hash(before, entry.entry()));
    // Checked first: a forgery would take the place of the real proposal, and blame the leader.
    if (proofs.isSigned(epoch.leader, head, entry.signature())) {
      proposals.add(
          new Message(Kind.PROPOSE, epoch.number, index, before, entry.entry(), Value.EMPTY));
      signatures.replace(epoch.leader, head, entry.signature());
      retry();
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
    disk.keep(node); // First, so that the disk works while the requests are checked.
    Node checked = proven;
    boolean continues = checked != null && checked.index > last.index && node.continues(checked);
    for (Node each : node.since(checked != null && continues ? checked : last)) {
      if (!proofs.isProven(each.entry, epoch.leader)) {
        peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
        return;
      }
    }
    proven = node;
    List<Node> ready = new ArrayList<>();
    for (Node each : node.since(last)) {
      // This process may be the only correct signer, so its disk must have the history. A missing
      // signature proves no lie: the leader may wait for its disk, or a later proposal may have
      // overtaken this one. The signature over a later history covers this one.
      if ((disk.has(each) || !rules.holds(Rule.SIGNS_ONLY_KEPT))
          && signatures.signature(epoch.leader, head(each)) != null) {
        ready.add(each);
      }
    }
    // With more than two actives every index is signed, because a certificate needs signatures for
    // the same index.
    int skipped = config.faults() == 1 ? Math.max(0, ready.size() - 1) : 0;
    for (Node each : ready.subList(skipped, ready.size())) {
      LogHead head = head(each);
      Value proposed = signatures.signature(epoch.leader, head);
      if (proposed == null) {
        continue; // The previous signature has completed a certificate, which moved the window.
      }
      if (!proofs.isSigned(epoch.leader, head, proposed)) {
        peers.guilty(epoch.leader, Finding.Guilt.FALSE_STEP);
        return;
      }
      sign(each);
    }
  }

  private LogHead head(Node node) {
    return new LogHead(epoch.number, node.index, node.hash);
  }

  private void sign(Node node) {
    signed = node;
    // The leader waits only for the first signature of the epoch.
    ProcessSet urgent = node.index == epoch.beginning() ? epoch.actives : epoch.cosigners;
    LogHead head = head(node);
    Value signature = proofs.sign(head);
    peers.broadcast(Message.about(Kind.SIGNED, head, Value.EMPTY, signature), urgent);
    signatures.add(self, head, signature);
  }
}
