package org.remora.byzantine.log.context;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement.Kind;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.ProcessSet;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Makes and checks the signatures and certificates of the Byzantine log. Every process can verify
 * them, even if another process has forwarded them.
 */
public final class Proofs {
  private final Config config;
  private final ActiveSets sets;
  private final Signatures signatures;
  private final Value identity;
  private final ByzantineLogRules rules;

  /** The histories that are held. Only {@code BrokenRule.CERTIFY_PREFIXES} needs them. */
  private final History history;

  private Roster roster = Roster.FIRST;
  private @Nullable LogHead lastSigned;

  /** The public key that the requests of this process carry; empty if all processes know it. */
  private final Value key;

  /** The table of clients. Only {@code BrokenRule.PROVE_BY_THE_TABLE} needs it. */
  private Predicate<Request> table = request -> true;

  /** For a process that holds no histories. It signs as process {@code self}. */
  public Proofs(Config config, int self, Signer signer, Value identity, ByzantineLogRules rules) {
    this(config, self, signer, new History(identity), rules);
  }

  /** For a replica. The hash of its empty history is the identity of the log. */
  public Proofs(Config config, int self, Signer signer, History history, ByzantineLogRules rules) {
    this.config = config;
    this.history = history;
    this.rules = rules;
    identity = history.identity();
    sets = new ActiveSets(config.replicas(), config.faults());
    signatures = new Signatures(self, signer, config.number(), identity);
    signatures.refuse(rules.ignored(config.removed()));
    boolean isFounder = self <= config.founders() && signer.key().equals(signer.key(self));
    key = self <= config.processes() || isFounder ? Value.EMPTY : signer.key();
  }

  /** Names the table of clients, which only a broken rule looks at. */
  public void useTable(Predicate<Request> knows) {
    table = knows;
  }

  /** The bytes of the public key in each request of this process. */
  public int keyBytes() {
    return key.length();
  }

  /** Signs and checks other statements under the identity of this log. */
  public Signatures signatures() {
    return signatures;
  }

  /**
   * Signs the statement: in this epoch I hold this history, and I will sign only extensions of it.
   */
  public Value sign(LogHead head) {
    lastSigned = head;
    return roster.attach(signatures.sign(Kind.ENTRY, 0, head.epoch(), roster.content(head)));
  }

  /** Sets the roster that {@link #sign(LogHead)} covers. Called once, before an epoch begins. */
  public void signWith(Roster ofTheEpoch) {
    roster = ofTheEpoch;
  }

  /** The index that this run has signed last in an epoch; −1 if it has signed none there. */
  public long signedIn(long epoch) {
    return lastSigned != null && lastSigned.epoch() == epoch ? lastSigned.index() : -1;
  }

  /** Whether a process signed that, with whichever roster. */
  public boolean isSigned(int process, LogHead head, Value signature) {
    Value content = Roster.attachedTo(signature).content(head);
    return signatures.verify(
        process, Kind.ENTRY, 0, head.epoch(), content, Roster.detach(signature));
  }

  /** Signs the statement: I have this state. */
  public Value sign(Checkpoint checkpoint) {
    return signatures.sign(Kind.CHECKPOINT, 0, checkpoint.index(), checkpoint.encode());
  }

  /** Whether a process signed that. */
  public boolean isSigned(int process, Checkpoint checkpoint, Value signature) {
    return signatures.verify(
        process, Kind.CHECKPOINT, 0, checkpoint.index(), checkpoint.encode(), signature);
  }

  /** The identity of the log. */
  public Value identity() {
    return identity;
  }

  /** The certificate of the empty history. It needs no signatures. */
  public Certificate none() {
    return new Certificate(new LogHead(0, 0, identity).encode(), new TreeMap<>());
  }

  /**
   * A certificate from the signatures of the actives, by process. All of them must have been
   * checked, and have the same roster.
   */
  public Certificate certificate(LogHead head, SortedMap<Integer, Value> signatures) {
    SortedMap<Integer, Value> bare = new TreeMap<>();
    signatures.forEach((process, signature) -> bare.put(process, Roster.detach(signature)));
    return new Certificate(
        Roster.attachedTo(signatures.values().iterator().next()).content(head), bare);
  }

  /**
   * The head that a certificate proves; null if it is invalid. It must have the signatures of
   * exactly the actives of its epoch. One of them is correct, and signs one growing history. So all
   * certificates of an epoch lie on one chain.
   */
  public @Nullable LogHead certified(Certificate certificate) {
    LogHead head = LogHead.claimed(certificate);
    if (head == null) {
      return null;
    }
    if (head.epoch() == 0) {
      return certificate.content().equals(none().content()) ? head : null;
    }
    ProcessSet actives = sets.actives(head.epoch());
    Roster covered = Roster.of(certificate);
    int signed = 0;
    for (var each : certificate.signatures().entrySet()) {
      if (!actives.contains(each.getKey())
          || !certifies(each.getKey(), head, covered.attach(each.getValue()))) {
        return null;
      }
      signed++;
    }
    return signed >= rules.signers(actives.size()) ? head : null;
  }

  /** Whether a signature counts in a certificate for a head. */
  private boolean certifies(int process, LogHead head, Value signature) {
    if (isSigned(process, head, signature)) {
      return true;
    }
    return !rules.holds(Rule.CERTIFIES_EXACTLY)
        && history.extensions(head.hash()).stream()
            .map(node -> new LogHead(head.epoch(), node.index, node.hash))
            .anyMatch(longer -> isSigned(process, longer, signature));
  }

  /**
   * The checkpoint that a certificate proves to be stable; null if it proves none, as an empty
   * value does. Any input is safe.
   */
  public @Nullable Checkpoint stable(Value proof) {
    Certificate certificate = Certificate.decode(proof, Checkpoint.BYTES, config.processes());
    Checkpoint checkpoint = certificate == null ? null : Checkpoint.decode(certificate.content());
    return certificate != null
            && checkpoint != null
            && certificate.signatures().size() >= checkpointSigners()
            && certificate.signatures().entrySet().stream()
                .allMatch(s -> isSigned(s.getKey(), checkpoint, s.getValue()))
        ? checkpoint
        : null;
  }

  /** How many processes must sign a checkpoint before it is stable. */
  public int checkpointSigners() {
    return rules.checkpointSigners(config.correct());
  }

  /** This process's report for an epoch. */
  public EpochReport report(
      int self, long epoch, Certificate certificate, LogHead last, Value proof, Value stable) {
    EpochReport unsigned = new EpochReport(self, certificate, last, proof, stable, Value.EMPTY);
    Value signature = signatures.sign(Kind.INPUT, 0, epoch, unsigned.content());
    return new EpochReport(self, certificate, last, proof, stable, signature);
  }

  /** Whether a correct process could have sent this report for that epoch. */
  public boolean isGood(EpochReport report, long epoch) {
    LogHead certified = certified(report.certificate());
    LogHead last = report.last();
    if (certified == null
        || certified.epoch() >= epoch
        || last.epoch() != certified.epoch()
        || last.index() < certified.index()
        || last.index() > certified.index() + config.ring()) {
      return false;
    }
    Checkpoint stable = stable(report.stable());
    if (stable == null && report.stable().length() > 0) {
      return false;
    }
    long limit = (stable == null ? 0 : stable.index()) + config.entriesMax();
    if (rules.holds(Rule.CUTS_THE_TAIL) && last.index() > Math.max(certified.index(), limit)) {
      return false;
    }
    boolean proven =
        last.index() == certified.index()
            ? last.equals(certified) && report.proof().length() == 0
            : isSigned(sets.leader(last.epoch()), last, report.proof());
    return proven
        && signatures.verify(
            report.process(), Kind.INPUT, 0, epoch, report.content(), report.signature());
  }

  /** Signs a request of this process or client. */
  public Request sign(Request request) {
    Value signature =
        signatures.sign(Kind.REQUEST, request.client(), request.number(), requested(request));
    return request.signed(new RequestSignature(key, signature));
  }

  private boolean fits(Request request) {
    return Entry.HEADER_BYTES + request.bytes() <= config.entryBytes();
  }

  /**
   * Whether a request fits in an entry, and is signed by the key that it names. Whether that key
   * belongs to the client is decided when the request is applied; see {@link
   * Rule#PROVES_WITHOUT_THE_TABLE}.
   */
  public boolean isProven(Request request) {
    int client = request.client();
    RequestSignature signed = RequestSignature.decode(request.signature());
    if (signed == null
        || !fits(request)
        || !(rules.holds(Rule.PROVES_WITHOUT_THE_TABLE) || table.test(request))) {
      return false;
    }
    boolean carriesKey = signed.key().length() > 0;
    if (carriesKey ? client <= config.processes() : client < 1 || client > config.founders()) {
      return false;
    }
    long number = request.number();
    Value content = requested(request);
    return carriesKey
        ? signatures.verifyWith(
            signed.key(), Kind.REQUEST, client, number, content, signed.signature())
        : signatures.verify(client, Kind.REQUEST, client, number, content, signed.signature());
  }

  private static Value requested(Request request) {
    return new ValueWriter(2 * Long.BYTES + ValueWriter.sizeOf(request.command()))
        .putLong(request.run())
        .putLong(request.answered())
        .putValue(request.command())
        .toValue();
  }

  /**
   * Whether every request in an entry signed by {@code leader} comes from its client. All processes
   * must reach the same result. So each request is either signed by its client, or is the leader's
   * own.
   */
  public boolean isProven(Value encoded, int leader) {
    Entry entry = encoded.length() > config.entryBytes() ? null : Entry.decode(encoded);
    if (entry == null || entry.leader() != leader) {
      return false;
    }
    for (Request request : entry.requests()) {
      boolean own = request.client() == leader && request.signature().length() == 0;
      if (!own && !isProven(request)) {
        return false;
      }
    }
    return true;
  }
}
