package org.remora.byzantine.cheapquorum;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Finding;
import org.remora.byzantine.PanicReason;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.MajorityReader;
import org.remora.byzantine.common.PollTimer;
import org.remora.byzantine.common.PriorityRule;
import org.remora.byzantine.common.Readings;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Sizes;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.WriteOnceRegisters;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.Quorum;

/**
 * Cheap Quorum, the fast path of Byzantine agreement [ABGMZ19, section 4.2]. It decides after 2
 * message delays, with one signature, or aborts. A process panics when it gives up on this
 * algorithm. It then aborts with a value for the backup algorithm.
 *
 * <p>Processes communicate through registers, each of which is replicated on all shared memories.
 * Each process q writes its own registers Value[q], Proof[q] and Panic[q]. The leader L proposes in
 * an additional register, called Proposal below. Any process may revoke the leader's permission to
 * write that register.
 *
 * <p>Below, p is the process that runs the step, and ⊥ is the content of an empty register. A write
 * ends with ack (accepted) or nak (refused). A proof of unanimity is a value with the signatures of
 * all n processes.
 *
 * <pre>
 * leader L:  write Proposal = sign_L(v)
 *            on nak: panic; on ack: decide v, then act as a follower too
 * follower:  poll Proposal until it is not ⊥; if it is not validly signed by L: panic
 *            write Value[p] = sign_p(Proposal)
 *            poll Value[q] of all q until all n registers hold p's value, validly signed
 *            write Proof[p] = the n signed copies
 *            poll Proof[q] of all q until all n proofs are valid, then decide
 *            at every poll: if the timeout has expired, or any q has written Panic[q]: panic
 * panic:     write Panic[p]
 *            on every memory: revoke the leader's right to write, then read Proposal
 *            wait for a majority of memories
 *            if Value[p] was written: abort with it, and with Proof[p] if that was written
 *            else if the reads found exactly one value validly signed by L: abort with it
 *            else abort with p's own input
 * </pre>
 *
 * <p><b>If a correct leader decided v</b>, a majority of memories acknowledged v. A process in
 * panic reads each memory only after it has revoked the leader's permission there. The majority
 * that the process reads shares a memory with the majority that acknowledged v. There the process
 * reads v: if the revocation had come before the leader's write, the memory would have refused that
 * write. So every correct process that aborts does so with v, signed by the leader. No process has
 * the leader's signature on another value, and therefore none has a proof of unanimity for another
 * value.
 *
 * <p><b>If a correct follower decided v</b>, it has seen the proofs of all processes. So every
 * correct process has begun to write its proof of v, and if it aborts, it does so with that proof.
 * A proof of another value would need the signatures of the correct processes, and they sign only
 * one value.
 *
 * <p><b>A process in panic must revoke the permission at each memory that it reads.</b> An
 * acknowledged revocation at memories 1 and 2 says nothing about memory 3: the leader may still
 * write there after the panicking process has read memory 3.
 *
 * <p>Used on the event loop only.
 */
public final class CheapQuorum {
  private static final Value PANIC = Value.of(new byte[] {1});

  private final ProcessContext process;
  private final ByzantineInstance instance;
  private final Signatures signatures;
  private final Findings findings;
  private final ByzantineRules rules;
  private final Listener listener;
  private final int self;
  private final int n;
  private final WriteOnceRegisters registers;
  private final Region leaderRegion;
  private final Region own;
  private final MajorityReader leaderReader;
  private final List<MajorityReader> readers = new ArrayList<>();
  private final PollTimer pollTimer;

  /** The registers read by the current poll, by process; row 0 is the leader's region. */
  private final SortedMap<Integer, List<List<Value>>> rows = new TreeMap<>();

  private Value input = Value.BOTTOM;
  private boolean leading;
  private boolean wanted;
  private boolean decided;
  private boolean looking;
  private boolean stopped;
  private boolean panicked;
  private Step step = Step.AWAIT_VALUE;
  private Clock.@Nullable Timer patience;

  /**
   * The leader's signed value that this process copies to its own Value register. Set once, before
   * the write.
   */
  private @Nullable Signed seen;

  /** This process's proof of unanimity. Set once, when its write begins. */
  private @Nullable Certificate proof;

  /** Receives the outcome. */
  public interface Listener {
    /** The process has decided; at most once. */
    void decided(Value value);

    /** The process has panicked; at most once. It may have decided before. */
    void panicked(PanicReason reason);

    /**
     * The process has aborted, after it has panicked.
     *
     * @param abort null if the process has seen no value of the leader and has no input yet
     */
    void aborted(@Nullable Abort abort);
  }

  private enum Step {
    AWAIT_VALUE,
    WRITE_COPY,
    AWAIT_COPIES,
    WRITE_PROOF,
    AWAIT_PROOFS,
    DONE
  }

  /** Creates the participant, which does nothing before {@link #start}. */
  public CheapQuorum(Context context, Listener listener) {
    process = context.process();
    instance = context.instance();
    signatures = context.signatures();
    findings = context.findings();
    rules = context.rules();
    this.listener = listener;
    self = process.self();
    n = instance.processes();
    registers = new WriteOnceRegisters(process);
    leaderRegion = CheapQuorumRegisters.leaderRegion(instance);
    own = CheapQuorumRegisters.region(instance, self);
    leaderReader = context.readers().apply(leaderRegion);
    for (int p = 1; p <= n; p++) {
      readers.add(context.readers().apply(CheapQuorumRegisters.region(instance, p)));
    }
    pollTimer = new PollTimer(process.clock(), instance.timing(), this::look);
  }

  /** The rule that checks the evidence for the priority of an abort value. */
  public static PriorityRule priorities(Context context) {
    ByzantineInstance instance = context.instance();
    Signatures signatures = context.signatures();
    ByzantineRules rules = context.rules();
    return (value, priority, evidence) ->
        switch (priority) {
          case Abort.UNANIMOUS -> {
            Certificate proof =
                Certificate.decode(evidence, instance.valueBytes(), instance.processes());
            yield proof != null
                && proof.content().equals(value)
                && isUnanimous(proof, instance, signatures, rules);
          }
          case Abort.SIGNED -> isLeaderValue(signatures, value, evidence);
          case Abort.BARE -> evidence.length() == 0;
          default -> false;
        };
  }

  private static boolean isUnanimous(
      Certificate proof, ByzantineInstance instance, Signatures signatures, ByzantineRules rules) {
    return proof.signatures().size() >= rules.unanimity(instance.processes())
        && proof.signatures().entrySet().stream()
            .allMatch(s -> isCopy(signatures, s.getKey(), proof.content(), s.getValue()));
  }

  private static boolean isLeaderValue(Signatures signatures, Value value, Value signature) {
    int leader = CheapQuorumRegisters.LEADER;
    return signatures.verify(leader, Statement.Kind.LEADER_VALUE, leader, 0, value, signature);
  }

  private static boolean isCopy(Signatures signatures, int copier, Value value, Value signature) {
    return signatures.verify(
        copier, Statement.Kind.COPY, CheapQuorumRegisters.LEADER, 0, value, signature);
  }

  /** Starts polling, and so takes part as a follower. */
  public void start() {
    pollTimer.start();
  }

  /** Stops taking part, for good. */
  public void stop() {
    stopped = true;
    registers.stop();
    pollTimer.stop();
    lookNoMore();
    calm();
  }

  private void lookNoMore() {
    leaderReader.cancel();
    readers.forEach(MajorityReader::cancel);
    rows.clear();
  }

  /**
   * Called when the application wants a decision: from now on the steps have a timeout.
   *
   * @param value its input; ⊥ for none
   */
  public void want(Value value) {
    if (input.isBottom()) {
      input = value;
    }
    if (stopped || panicked) {
      return;
    }
    if (!wanted) {
      wanted = true;
      await();
    }
    if (self == CheapQuorumRegisters.LEADER && !leading && !input.isBottom()) {
      lead();
    }
    pollTimer.quicken();
  }

  /** The input of this process; ⊥ if it has none yet. */
  public Value input() {
    return input;
  }

  /**
   * Proposes as the leader. In the common case this takes one signature, one write and 2 delays.
   */
  private void lead() {
    leading = true;
    Signed proposal =
        new Signed(
            input,
            signatures.sign(Statement.Kind.LEADER_VALUE, CheapQuorumRegisters.LEADER, 0, input));
    Value decision = input;
    registers.write(
        leaderRegion,
        CheapQuorumRegisters.LEADER_VALUE,
        proposal.encode(),
        outcome -> {
          if (stopped || panicked) {
            return;
          }
          if (outcome == Outcome.ACK) {
            // A majority of memories has the value, so every process that panics will find it.
            decide(decision);
          } else {
            // Another process has revoked the permission, or this memory has a different region
            // under that id. Other memories may still have the value; the panic finds out.
            panic(PanicReason.REFUSED, "its write was refused");
          }
        });
  }

  private void decide(Value value) {
    if (!decided) {
      decided = true;
      listener.decided(value);
      if (!rules.keepsServing()) {
        stop();
      }
    }
  }

  /** Restarts the timeout for the current step. */
  private void await() {
    calm();
    if (wanted && !panicked && step != Step.DONE) {
      patience =
          process
              .clock()
              .after(
                  instance.timing().panicNanos(),
                  () ->
                      panic(
                          switch (step) {
                            case AWAIT_VALUE -> PanicReason.NO_VALUE_IN_TIME;
                            case WRITE_COPY, AWAIT_COPIES -> PanicReason.NO_UNANIMITY_IN_TIME;
                            case WRITE_PROOF, AWAIT_PROOFS, DONE -> PanicReason.NO_PROOFS_IN_TIME;
                          },
                          "timeout"));
    }
  }

  private void calm() {
    if (patience != null) {
      patience.cancel();
      patience = null;
    }
  }

  private void become(Step next) {
    step = next;
    pollTimer.quicken();
    await();
  }

  private void advance(Step finished, Step next) {
    if (step == finished && !panicked && !stopped) {
      become(next);
      look();
    }
  }

  private void look() {
    if (looking || stopped || panicked) {
      return;
    }
    looking = true;
    leaderReader.read(
        CheapQuorumRegisters.LEADER_VALUE,
        1,
        row -> {
          rows.put(0, row);
          judgeOnce();
        });
    for (int p = 1; p <= n; p++) {
      int owner = p;
      readers
          .get(p - 1)
          .read(
              0,
              CheapQuorumRegisters.REGISTERS,
              row -> {
                rows.put(owner, row);
                judgeOnce();
              });
    }
  }

  private void judgeOnce() {
    if (rows.size() < n + 1) {
      return;
    }
    looking = false;
    judge();
    rows.clear();
  }

  private void judge() {
    for (int p = 1; p <= n; p++) {
      if (p != self && !Readings.cell(rows, p, CheapQuorumRegisters.PANIC).isEmpty()) {
        panic(PanicReason.OTHERS_PANIC, "p" + p + " has panicked");
        return;
      }
    }
    switch (step) {
      case AWAIT_VALUE -> copy(Readings.cell(rows, 0, CheapQuorumRegisters.LEADER_VALUE));
      case AWAIT_COPIES -> prove();
      case AWAIT_PROOFS -> unite();
      case WRITE_COPY, WRITE_PROOF, DONE -> {}
    }
  }

  /** The validly signed values among these contents of the leader's register. */
  private List<Signed> validOf(List<Value> contents) {
    List<Signed> valid = new ArrayList<>();
    for (Value content : contents) {
      Signed signed = Signed.decode(content, instance.valueBytes());
      if (signed != null && isLeaderValue(signatures, signed.content(), signed.signature())) {
        valid.add(signed);
      }
    }
    return valid;
  }

  private boolean contradicts(List<Signed> valid) {
    boolean contradiction = valid.stream().anyMatch(signed -> !rules.same(signed, valid.get(0)));
    if (contradiction) {
      findings.record(CheapQuorumRegisters.LEADER, Finding.Guilt.EQUIVOCATION, 0);
    }
    return contradiction;
  }

  private void copy(List<Value> contents) {
    if (contents.isEmpty()) {
      return;
    }
    List<Signed> valid = validOf(contents);
    if (valid.size() < contents.size() || contradicts(valid)) {
      panic(
          PanicReason.BAD_VALUE,
          valid.size() < contents.size() ? "saw an unsigned value" : "saw two values");
      return;
    }
    Signed value = valid.get(0);
    seen = value;
    become(Step.WRITE_COPY);
    Value signature =
        signatures.sign(Statement.Kind.COPY, CheapQuorumRegisters.LEADER, 0, value.content());
    writeOwn(
        CheapQuorumRegisters.VALUE,
        new Signed(value.encode(), signature).encode(),
        () -> advance(Step.WRITE_COPY, Step.AWAIT_COPIES));
  }

  private void prove() {
    Signed mine = seen;
    if (mine == null) {
      return;
    }
    SortedMap<Integer, Value> signers = new TreeMap<>();
    for (int q = 1; q <= n; q++) {
      Value register = Readings.only(Readings.cell(rows, q, CheapQuorumRegisters.VALUE));
      Signed copied = register.isBottom() ? null : decodeCopy(register);
      if (copied == null) {
        continue;
      }
      Signed value = Signed.decode(copied.content(), instance.valueBytes());
      if (value == null || !isCopy(signatures, q, value.content(), copied.signature())) {
        continue;
      }
      if (rules.same(mine, value)) {
        signers.put(q, copied.signature());
      } else if (rules.unanimity(n) == n) {
        // That process has signed another value, and signs only once: unanimity is impossible.
        panic(PanicReason.DISSENT, "saw two values");
        return;
      }
    }
    if (signers.size() >= rules.unanimity(n)) {
      Certificate unanimous = new Certificate(mine.content(), signers);
      // From here on an abort must carry the proof, because processes that see it in the register
      // rely on that. So set it before the write begins.
      proof = unanimous;
      become(Step.WRITE_PROOF);
      writeOwn(
          CheapQuorumRegisters.PROOF,
          unanimous.encode(),
          () -> advance(Step.WRITE_PROOF, Step.AWAIT_PROOFS));
    }
  }

  /**
   * Writes to this process's own region. No other process can revoke its permission there, so a
   * refusal does not end the write: it waits for a majority of memories.
   */
  private void writeOwn(int register, Value content, Runnable written) {
    registers.writeOwn(own, register, content, instance.timing().lookNanosMax(), written);
  }

  private @Nullable Signed decodeCopy(Value register) {
    return Signed.decode(register, Sizes.signedBytes(instance.valueBytes()));
  }

  private void unite() {
    Signed mine = seen;
    if (mine == null) {
      return;
    }
    int proofs = 0;
    for (int q = 1; q <= n; q++) {
      for (Value register : Readings.cell(rows, q, CheapQuorumRegisters.PROOF)) {
        Certificate shown = Certificate.decode(register, instance.valueBytes(), n);
        if (shown != null
            && shown.content().equals(mine.content())
            && isUnanimous(shown, instance, signatures, rules)) {
          proofs++;
          break;
        }
      }
    }
    if (proofs >= rules.unanimity(n)) {
      become(Step.DONE);
      decide(mine.content());
    }
  }

  /** Leaves the fast path for good. */
  private void panic(PanicReason reason, String why) {
    if (panicked || stopped) {
      return;
    }
    panicked = true;
    calm();
    pollTimer.stop();
    lookNoMore();
    process.mark("panics: " + why);
    listener.panicked(reason);
    writeOwn(CheapQuorumRegisters.PANIC, PANIC, () -> {});
    Revocation revocation = new Revocation();
    for (int memory = 1; memory <= process.memories(); memory++) {
      revocation.begin(new Lane(process.memory(memory)));
    }
  }

  /**
   * Revokes the leader's permission to write, and then reads its value, at a majority of memories.
   *
   * <p>The region's policy allows every process to revoke at any time. So a memory that refuses
   * does not have the region yet, or has a different one under that id, where the leader may still
   * be able to write. Such a memory does not count towards the majority, as if it had crashed, but
   * is asked again. The proof above needs a majority of memories that did revoke.
   */
  private final class Revocation {
    private final int majority = Quorum.majority(process.memories());
    private final List<Value> contents = new ArrayList<>();
    private int ended;

    void begin(Lane lane) {
      if (!rules.revokes()) {
        read(lane, () -> end());
      } else if (rules.revokesBeforeReading()) {
        // Revoke before reading, at each memory separately: see the proof above.
        revoke(lane, () -> read(lane, () -> end()));
      } else {
        read(lane, () -> revoke(lane, () -> end()));
      }
    }

    private void revoke(Lane lane, Runnable then) {
      lane.changePermission(
          leaderRegion,
          Permission.readOnly(n),
          outcome -> goOn(outcome, then, () -> revoke(lane, then)));
    }

    private void read(Lane lane, Runnable then) {
      lane.readRange(
          leaderRegion,
          CheapQuorumRegisters.LEADER_VALUE,
          1,
          (outcome, values) -> {
            for (Value value : values) {
              if (!value.isBottom() && !contents.contains(value)) {
                contents.add(value);
              }
            }
            goOn(outcome, then, () -> read(lane, then));
          });
    }

    private void goOn(Outcome outcome, Runnable then, Runnable again) {
      if (outcome == Outcome.ACK || rules.countsRefusals()) {
        then.run();
      } else if (isAwaited()) {
        process
            .clock()
            .after(
                instance.timing().lookNanosMax(),
                () -> {
                  if (isAwaited()) {
                    again.run();
                  }
                });
      }
    }

    private boolean isAwaited() {
      return ended < majority && !stopped;
    }

    private void end() {
      if (++ended == majority && !stopped) {
        listener.aborted(abort(contents));
      }
    }
  }

  private @Nullable Abort abort(List<Value> contents) {
    Signed copied = seen;
    if (copied != null) {
      Certificate unanimous = proof;
      return unanimous != null
          ? new Abort(copied.content(), Abort.UNANIMOUS, unanimous.encode())
          : new Abort(copied.content(), Abort.SIGNED, copied.signature());
    }
    List<Signed> valid = validOf(contents);
    if (!valid.isEmpty() && !contradicts(valid)) {
      return new Abort(valid.get(0).content(), Abort.SIGNED, valid.get(0).signature());
    }
    return input.isBottom() ? null : bare(input);
  }

  /** An abort with the process's own input, which needs no evidence. */
  public static Abort bare(Value input) {
    return new Abort(input, Abort.BARE, Value.EMPTY);
  }
}
