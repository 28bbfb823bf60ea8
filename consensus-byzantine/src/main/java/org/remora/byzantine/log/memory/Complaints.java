package org.remora.byzantine.log.memory;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.rules.Suspects;
import org.remora.byzantine.log.rules.Suspects.Complaint;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The newest signed complaint of each replica about each other one. Every wish carries them, so the
 * correct replicas have the same ones when they choose an epoch. A complaint lapses after {@value
 * #TIMEOUTS} timeouts, so a replica that was only late is trusted again.
 */
final class Complaints extends ReplicaPart {
  private static final Logger LOG = LoggerFactory.getLogger(Complaints.class);
  private static final int TIMEOUTS = 256;
  private static final int BYTES_MAX =
      2 + Long.BYTES + Integer.BYTES + Certificate.SIGNATURE_BYTES_MAX;

  private record Signed(Complaint complaint, long epoch, Value signature, long learnedAt) {}

  private final Signatures signer;

  /** Lapsed ones stay, so that nobody can renew them by a repetition. */
  private final Map<Integer, Signed> all = new TreeMap<>();

  /** The last result of {@link #suspects}, and what it was made from. */
  private @Nullable Suspects suspects;

  private List<Complaint> weighed = List.of();

  /** How often a complaint was added or renewed. */
  private long changes;

  Complaints(Context context) {
    super(context);
    signer = proofs.signatures();
  }

  private int key(Complaint complaint) {
    return complaint.accuser() * (config.processes() + 1) + complaint.accused();
  }

  long changes() {
    return changes;
  }

  private boolean counts(Signed signed) {
    return (clock.now() - signed.learnedAt) / TIMEOUTS < config.patienceNanos();
  }

  /** Those that have not lapsed, the newest first. In one epoch, the leader knows most. */
  private List<Signed> current() {
    return all.values().stream()
        .filter(this::counts)
        .sorted(
            Comparator.comparingLong(Signed::epoch)
                .thenComparing(each -> sets.leader(each.epoch) == each.complaint.accuser())
                .reversed())
        .toList();
  }

  Suspects suspects() {
    List<Complaint> now = current().stream().map(Signed::complaint).toList();
    if (suspects == null || !now.equals(weighed)) {
      weighed = now;
      suspects = new Suspects(sets, config.replicas(), config.faults(), now);
    }
    return suspects;
  }

  /** Whether this replica has a complaint about another one. */
  boolean accuses(int replica) {
    Signed own = all.get(key(new Complaint(self, replica)));
    return own != null && counts(own);
  }

  /** Whether a complaint is of this epoch or a later one. */
  boolean existsSince(long epoch) {
    return all.values().stream().anyMatch(each -> each.epoch >= epoch && counts(each));
  }

  /** Whether one active of an epoch has complained there about another one. */
  boolean divides(long epoch) {
    if (all.isEmpty() || epoch == 0) {
      return false;
    }
    ProcessSet actives = sets.actives(epoch);
    return all.values().stream()
        .filter(each -> each.epoch == epoch)
        .map(Signed::complaint)
        .anyMatch(each -> actives.contains(each.accuser()) && actives.contains(each.accused()));
  }

  /** Complains about another replica in the current epoch. */
  void accuse(int replica) {
    Complaint own = new Complaint(self, replica);
    long epoch = status.epoch();
    if (isNews(own, epoch) && rules.holds(Rule.SKIPS_SILENT_ACTIVES)) {
      LOG.info("replica {} has waited in vain for replica {} in epoch {}", self, replica, epoch);
      put(own, epoch, signer.sign(Statement.Kind.COMPLAINT, replica, epoch, Value.EMPTY));
    }
  }

  private boolean isNews(Complaint complaint, long epoch) {
    Signed known = all.get(key(complaint));
    return complaint.accuser() != complaint.accused() && epoch > (known == null ? 0 : known.epoch);
  }

  private void put(Complaint complaint, long epoch, Value signature) {
    all.put(key(complaint), new Signed(complaint, epoch, signature, clock.now()));
    changes++;
  }

  /** The newest complaints that fit into so many bytes. */
  Value encode(int bytesMax) {
    ValueWriter out = new ValueWriter();
    current().stream()
        .limit(Math.max(0, bytesMax / BYTES_MAX))
        .forEach(each ->
            out.putByte(each.complaint.accuser())
                .putByte(each.complaint.accused())
                .putLong(each.epoch)
                .putValue(each.signature));
    return out.toValue();
  }

  /**
   * Takes the complaints in the rest of a wish. Those of later epochs are skipped: a liar's would
   * stay the newest for ever, and the correct replicas repeat theirs.
   *
   * @throws MalformedValueException if no correct replica sends these bytes
   */
  void add(ValueReader in) {
    while (!in.isAtEnd()) {
      Complaint complaint = new Complaint(in.takeByte(), in.takeByte());
      long epoch = in.takeLong();
      Value signature = in.takeValue();
      if (!isReplica(complaint.accuser()) || !isReplica(complaint.accused())) {
        throw new MalformedValueException("a complaint names no replica");
      }
      if (epoch <= status.epoch() && isNews(complaint, epoch)) {
        if (signature.isBottom()
            || signature.length() > Certificate.SIGNATURE_BYTES_MAX
            || !signer.verify(
                complaint.accuser(),
                Statement.Kind.COMPLAINT,
                complaint.accused(),
                epoch,
                Value.EMPTY,
                signature)) {
          throw new MalformedValueException("a complaint is forged");
        }
        put(complaint, epoch, Value.of(signature.toBytes()));
      }
    }
  }

  private boolean isReplica(int number) {
    return number >= 1 && number <= config.processes() && !config.removed().contains(number);
  }
}
