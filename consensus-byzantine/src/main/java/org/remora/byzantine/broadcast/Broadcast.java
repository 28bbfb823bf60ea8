package org.remora.byzantine.broadcast;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.MajorityReader;
import org.remora.byzantine.common.PollTimer;
import org.remora.byzantine.common.Readings;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Sizes;
import org.remora.byzantine.common.Statement;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.WriteOnceRegisters;

/**
 * Non-equivocating reliable broadcast [ABGMZ19, extended version, section 4.1]: a sender cannot
 * make correct processes deliver different messages under the same sequence number. At most f of
 * the n processes are Byzantine.
 *
 * <p>Processes communicate through registers, each of which is replicated on all shared memories.
 * Each process p has a region of registers that only p may write. A read or write is complete once
 * a majority of the memories has answered.
 *
 * <p>For the k-th message of sender q, each process p writes three registers. Value[p][k][q] is p's
 * copy of the message. L1[p][k][q] holds a level-1 proof (an L1): p's signature, which confirms
 * that p saw no conflicting message. L2[p][k][q] holds a level-2 proof (an L2): the L1s of n − f
 * processes.
 *
 * <pre>
 * broadcast(k, msg) at p:   write Value[p][k][p] = sign_p(k, msg)
 * tryDeliver(q) at p:
 *   copy  read v = Value[q][k][q]; if q has validly signed v: write Value[p][k][q] = v
 *   L1    only after that write, read Value[i][k][q] of all i
 *         if there are two different messages, both signed by q: never write an L1
 *         else if n − f processes hold v: write L1[p][k][q] = sign_p(v)
 *   L2    read L1[i][k][q] of all i
 *         if n − f of them sign v: write L2[p][k][q] = these signatures; deliver(q, k, v)
 * at any step: if any process i has a valid L2[i][k][q], write it as L2[p][k][q] and deliver
 * </pre>
 *
 * <p><b>Non-equivocation.</b> Suppose two valid L2s for (q, k) name the messages v and v'. Each L2
 * holds n − f ≥ f + 1 L1s, so at least one of its L1s is from a correct process. Call that process
 * p for v, and p' for v'. A correct process makes one L1, over its own copy, so if p = p', then v =
 * v'. If p ≠ p', both wrote their copies to a majority of memories before they read the copies of
 * all processes. The process that read last found the other's copy, and made an L1 only if the
 * messages were the same. So v = v' in this case too.
 *
 * <p><b>Totality.</b> A process delivers only after its L2 is on a majority of memories. Every
 * correct process finds that L2 there, verifies its signatures, and delivers too.
 *
 * <p><b>Differences from the paper.</b> A copy in p's region carries only q's signature: the
 * region's permission already proves that p wrote it. An L1 is only a signature, without the copies
 * that its signer saw. The argument above only needs one of the n − f signers to be correct. That
 * signer has read the copies itself, and need not show them to others. So a message costs one
 * signature at its sender and one more at every process, and the size of an L2 grows with n, not
 * with n².
 *
 * <p>Messages of a sender are delivered in order, without gaps. After a delivery, the user of this
 * class calls {@link #release} when it is ready for that sender's next message. The next message is
 * not read before that call, so at most one message per sender is stored. Used on the event loop
 * only.
 */
public final class Broadcast {
  /**
   * The number of polls of a sender's own region before each poll of all regions, while the sender
   * has no new message.
   */
  private static final int BRIEF_LOOKS = 3;

  private final int self;
  private final ByzantineInstance instance;
  private final Signatures signatures;
  private final Findings findings;
  private final ByzantineRules rules;
  private final Receiver receiver;
  private final WriteOnceRegisters registers;
  private final Region own;
  private final int messageBytes;
  private final List<Sender> senders = new ArrayList<>();
  private final PollTimer pollTimer;
  private final int briefLooks;
  private int sent;

  /** Receives the delivered messages. */
  public interface Receiver {
    /**
     * Delivers the {@code k}-th message of {@code sender}. The next one comes after {@link
     * #release}.
     */
    void delivered(int sender, int k, Value message);
  }

  Broadcast(Context context, Receiver receiver) {
    this(context, receiver, BRIEF_LOOKS);
  }

  /** With a given number of polls of a sender's own region before each poll of all regions. */
  public Broadcast(Context context, Receiver receiver, int briefLooks) {
    ProcessContext process = context.process();
    this.briefLooks = briefLooks;
    self = process.self();
    instance = context.instance();
    signatures = context.signatures();
    findings = context.findings();
    rules = context.rules();
    this.receiver = receiver;
    registers = new WriteOnceRegisters(process);
    own = BroadcastRegisters.region(instance, self);
    messageBytes = HistoryMessage.bytes(instance);
    for (int q = 1; q <= instance.processes(); q++) {
      senders.add(new Sender(context, q));
    }
    pollTimer =
        new PollTimer(process.clock(), instance.timing(), () -> senders.forEach(Sender::look));
  }

  /** Starts polling for messages. */
  public void start() {
    pollTimer.start();
  }

  /** Stops polling, for good. */
  void stop() {
    registers.stop();
    pollTimer.stop();
    for (Sender sender : senders) {
      sender.stopped = true;
      // A read would otherwise be repeated for ever at a memory that refuses it.
      sender.readers.forEach(MajorityReader::cancel);
    }
  }

  /**
   * Broadcasts the next message. Returns false, and sends nothing, if the instance allows no more.
   */
  public boolean send(Value message) {
    if (sent == instance.broadcastsMax()) {
      return false;
    }
    int k = ++sent;
    Value signature = signatures.sign(Statement.Kind.VALUE, self, k, message);
    senders.get(self - 1).originals.put(k, new Signed(message, signature));
    writeOwn(
        BroadcastRegisters.register(instance, self, k) + BroadcastRegisters.VALUE,
        new Signed(message, signature).encode(),
        () -> senders.get(self - 1).originalWritten(k));
    pollTimer.quicken();
    return true;
  }

  /**
   * Writes to this process's own region. No other process can revoke its permission there, so a
   * refusal does not end the write: it waits for a majority of memories.
   */
  private void writeOwn(int register, Value content, Runnable written) {
    registers.writeOwn(own, register, content, instance.timing().lookNanosMax(), written);
  }

  /** Continues with the next message of {@code sender}. */
  void release(int sender) {
    senders.get(sender - 1).next();
  }

  /** Stops reading the messages of a sender. */
  public void ignore(int sender) {
    senders.get(sender - 1).stopped = true;
  }

  /** The progress of a sender's next message at this process. */
  private enum Stage {
    /** The message is not copied yet. */
    NOT_COPIED,
    /** A write of this process is not acknowledged yet. */
    WRITING,
    /** The copy is on a majority of memories: now look for other copies. */
    COPIED,
    /** Two different messages were seen: this process makes no L1, but can adopt another's L2. */
    CONTRADICTED,
    /** This process's L1 is on a majority of memories. */
    L1,
    /** The message was delivered to the receiver. */
    DELIVERED
  }

  /** The state of one sender at this process. */
  private final class Sender {
    /** This process's own messages that are not delivered yet, by number. */
    final SortedMap<Integer, Signed> originals = new TreeMap<>();

    private final SortedSet<Integer> writtenOriginals = new TreeSet<>();
    private final int number;
    private final List<MajorityReader> readers = new ArrayList<>();
    private int k = 1;
    private Stage stage = Stage.NOT_COPIED;
    private @Nullable Signed copy;
    private int looks;
    private boolean looking;
    private boolean certified;
    private boolean stopped;

    Sender(Context context, int number) {
      this.number = number;
      for (int i = 1; i <= instance.processes(); i++) {
        readers.add(context.readers().apply(BroadcastRegisters.region(instance, i)));
      }
    }

    void originalWritten(int upTo) {
      // Writes of several messages may complete in any order.
      writtenOriginals.add(upTo);
      look();
    }

    void next() {
      if (stage == Stage.DELIVERED) {
        originals.remove(k);
        writtenOriginals.remove(k);
        k++;
        stage = Stage.NOT_COPIED;
        copy = null;
        certified = false;
        looks = 0;
        look();
      }
    }

    /** Reads the registers of message k, unless a read is in progress. */
    void look() {
      if (looking
          || stopped
          || certified
          || stage == Stage.DELIVERED
          || stage == Stage.WRITING
          || k > instance.broadcastsMax()) {
        return;
      }
      if (number == self && stage == Stage.NOT_COPIED) {
        // A process's own message counts as its copy, once it is on a majority of memories.
        if (!writtenOriginals.contains(k)) {
          return;
        }
        copy = originals.get(k);
        stage = Stage.COPIED;
      }
      looking = true;
      Look look = new Look(k, stage);
      boolean brief = stage == Stage.NOT_COPIED && looks < briefLooks;
      looks = brief ? looks + 1 : 0;
      if (brief) {
        look.read(number, this::judgeBriefly);
      } else {
        look.awaited = instance.processes();
        for (int i = 1; i <= instance.processes(); i++) {
          look.read(i, this::judge);
        }
      }
    }

    /** One poll of the registers of message k. */
    private final class Look {
      private final int round;

      /** The stage when the poll began. The poll only proves what was true at that time. */
      final Stage begun;

      final SortedMap<Integer, List<List<Value>>> rows = new TreeMap<>();
      int awaited = 1;

      Look(int round, Stage begun) {
        this.round = round;
        this.begun = begun;
      }

      void read(int region, Consumer<Look> completion) {
        readers
            .get(region - 1)
            .read(
                BroadcastRegisters.register(instance, number, round),
                BroadcastRegisters.PER_BROADCAST,
                row -> {
                  rows.put(region, row);
                  if (rows.size() == awaited) {
                    looking = false;
                    if (!stopped) {
                      completion.accept(this);
                    }
                  }
                });
      }

      /**
       * The contents of a region's Value register that the sender validly signed as its message k.
       */
      List<Signed> values(int region) {
        List<Signed> valid = new ArrayList<>(1);
        for (Value register : Readings.cell(rows, region, BroadcastRegisters.VALUE)) {
          Signed signed = Signed.decode(register, messageBytes);
          if (signed != null
              && signatures.verify(
                  number,
                  Statement.Kind.VALUE,
                  number,
                  round,
                  signed.content(),
                  signed.signature())) {
            valid.add(signed);
          }
        }
        return valid;
      }
    }

    private void judgeBriefly(Look look) {
      if (!adopt(look)) {
        copy(look);
      }
    }

    private void judge(Look look) {
      if (adopt(look)) {
        return;
      }
      switch (look.begun) {
        case NOT_COPIED -> copy(look);
        case COPIED -> makeL1(look);
        case L1 -> makeL2(look);
        case CONTRADICTED, WRITING, DELIVERED -> {}
      }
    }

    /** Adopts any process's valid L2: it proves as much as an L2 of this process. */
    private boolean adopt(Look look) {
      for (List<List<Value>> row : look.rows.values()) {
        for (Value register : row.get(BroadcastRegisters.L2)) {
          Certificate proof = Certificate.decode(register, messageBytes, instance.processes());
          if (proof != null && isValid(proof)) {
            certify(proof);
            return true;
          }
        }
      }
      return false;
    }

    private boolean isValid(Certificate proof) {
      // Exactly n − f signatures, so that all proofs have the same length.
      return proof.signatures().size() == Sizes.quorum(instance)
          && proof.signatures().entrySet().stream()
              .allMatch(s -> signsL1(s.getKey(), proof.content(), s.getValue()));
    }

    private boolean signsL1(int process, Value message, Value signature) {
      return signatures.verify(process, Statement.Kind.L1, number, k, message, signature);
    }

    private void copy(Look look) {
      List<Signed> shown = look.values(number);
      if (shown.size() > 1 && shown.stream().anyMatch(v -> !rules.same(v, shown.get(0)))) {
        // Different messages on different memories: there is nothing to copy. A correct sender
        // never writes two.
        equivocated();
        return;
      }
      if (shown.isEmpty()) {
        return;
      }
      Signed chosen = shown.get(0);
      copy = chosen;
      stage = Stage.WRITING;
      if (!rules.copiesBeforeLooking()) {
        boolean alone =
            look.rows.keySet().stream()
                .flatMap(i -> look.values(i).stream())
                .allMatch(v -> rules.same(v, chosen));
        write(BroadcastRegisters.VALUE, chosen.encode(), () -> {});
        if (alone) {
          writeL1(chosen);
        } else {
          stage = Stage.CONTRADICTED;
        }
        return;
      }
      // Safety depends on this order: start to look for other copies only when a majority of
      // memories has this copy. Otherwise two correct processes could miss each other's copies.
      write(BroadcastRegisters.VALUE, chosen.encode(), () -> written(Stage.COPIED));
    }

    private void makeL1(Look look) {
      Signed mine = copy;
      if (mine == null || stage != Stage.COPIED) {
        return;
      }
      int copies = 0;
      for (int i = 1; i <= instance.processes(); i++) {
        boolean holds = i == self;
        for (Signed other : look.values(i)) {
          if (!rules.same(mine, other)) {
            equivocated();
            stage = Stage.CONTRADICTED;
            return;
          }
          holds = true;
        }
        copies += holds ? 1 : 0;
      }
      if (copies >= Sizes.quorum(instance)) {
        writeL1(mine);
      }
    }

    private void writeL1(Signed mine) {
      stage = Stage.WRITING;
      Value signature = signatures.sign(Statement.Kind.L1, number, k, mine.content());
      write(BroadcastRegisters.L1, signature, () -> written(Stage.L1));
      if (!rules.deliversWithL2()) {
        deliver(mine.content());
      }
    }

    private void makeL2(Look look) {
      Signed mine = copy;
      if (mine == null || stage != Stage.L1) {
        return;
      }
      SortedMap<Integer, Value> makers = new TreeMap<>();
      for (int i = 1; i <= instance.processes(); i++) {
        for (Value signature : Readings.cell(look.rows, i, BroadcastRegisters.L1)) {
          if (signsL1(i, mine.content(), signature)) {
            makers.putIfAbsent(i, signature);
          }
        }
      }
      if (makers.size() >= Sizes.quorum(instance)) {
        // A valid L2 has exactly n − f signatures.
        while (makers.size() > Sizes.quorum(instance)) {
          makers.remove(makers.lastKey());
        }
        certify(new Certificate(mine.content(), makers));
      }
    }

    /** Writes this process's L2, and delivers once a majority of memories has it. */
    private void certify(Certificate proof) {
      certified = true;
      write(BroadcastRegisters.L2, proof.encode(), () -> deliver(proof.content()));
    }

    private void deliver(Value message) {
      if (stage != Stage.DELIVERED) {
        stage = Stage.DELIVERED;
        pollTimer.quicken();
        receiver.delivered(number, k, message);
      }
    }

    private void write(int register, Value content, Runnable then) {
      int round = k;
      writeOwn(
          BroadcastRegisters.register(instance, number, round) + register,
          content,
          () -> {
            if (round == k && !stopped) {
              then.run();
            }
          });
    }

    private void written(Stage next) {
      if (stage == Stage.WRITING) {
        stage = next;
        look();
      }
    }

    private void equivocated() {
      findings.record(number, Finding.Guilt.EQUIVOCATION, k);
    }
  }
}
