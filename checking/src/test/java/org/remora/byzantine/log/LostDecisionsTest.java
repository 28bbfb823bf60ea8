package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Tests the rules by which a later epoch finds every decision. Each script runs twice. With its
 * rule broken, two correct replicas apply different commands at one index. With the rule kept, they
 * apply the same ones.
 */
class LostDecisionsTest {
  private static final Delays.Script NO_DELAYS = new Delays.Script() {};

  /** The commands that two correct replicas have applied. */
  private record Applied(List<String> one, List<String> other) {
    Applied(Scene scene, int one, int other) {
      this(scene.journals.get(one - 1).applied, scene.journals.get(other - 1).applied);
    }
  }

  /** Delays the chosen messages of process 1 beyond the end of the test. */
  private static MessageInterceptor.Script late(Kind... kinds) {
    return (from, to, message, send) ->
        from == 1 && List.of(kinds).contains(message.kind()) ? null : message;
  }

  private static void await(Scene scene, int replica, String command) {
    var answer = scene.append(replica, command);
    scene.run(answer::isDone, 20_000);
    assertThat(answer).isCompleted();
  }

  /**
   * The entry of leader 1 is only at memory 1 when memories 1 and 2 reach epoch 2. Processes 2 and
   * 3 read memories 2 and 3. The leader has not heard of that epoch, and then decides at memory 3.
   */
  private static Applied earlyRead(ByzantineLogRules rules) {
    boolean[] slow = {true};
    Delays.Script delays =
        new Delays.Script() {
          @Override
          public boolean delaysWish(int memory, long epoch) {
            return slow[0] && epoch == 2 && memory == 3;
          }

          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            return slow[0] && epoch == 1 && memory != 1 && !Scene.isMark(register);
          }

          @Override
          public boolean delaysRead(int memory, long epoch, int first) {
            return slow[0] && memory == 1;
          }
        };
    MessageInterceptor.Script talk =
        (from, to, message, send) ->
            (to == 1 && message.kind() == Kind.WISH && message.epoch() == 2)
                    || (from == 1 && message.kind() == Kind.PROPOSE)
                ? null
                : message;
    Scene scene = new Scene(Scene.LOG, delays, talk, rules);
    scene.pass(20);
    var first = scene.append(1, "first");
    scene.pass(3);
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    scene.pass(20);
    scene.processes.get(0).releaseWrites(3);
    scene.pass(3);
    assertThat(first).isCompleted();
    slow[0] = false;
    scene.processes.forEach(process -> process.releaseWrites(0));
    await(scene, 2, "second");
    scene.pass(20);
    return new Applied(scene, 1, 2);
  }

  @Test
  void aReadWaitsUntilTheMemoryHasLeftTheOldEpoch() {
    assertThat(earlyRead(ByzantineLogRules.KEPT))
        .isEqualTo(new Applied(List.of("first", "second"), List.of("first", "second")));
    assertThat(earlyRead(BrokenRule.READ_IN_ANY_EPOCH.rules()))
        .isEqualTo(new Applied(List.of("first"), List.of("second")));
  }

  /**
   * Leader 1 is cut off from the other processes, and the writes of its entry are slow. They reach
   * the memories after epoch 2 has decided another entry.
   */
  private static Applied lateWrite(ByzantineLogRules rules) {
    boolean[] cut = {false};
    List<Runnable> messages = new ArrayList<>();
    MessageInterceptor.Script talk =
        (from, to, message, send) -> {
          if (cut[0] && (from == 1) != (to == 1)) {
            messages.add(send);
            return null;
          }
          return message;
        };
    SimWorld world = SimWorld.of(3, 3).build();
    Delays.Script slow =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            return cut[0];
          }
        };
    Scene scene =
        new Scene(
            Scene.LOG,
            world,
            process ->
                new Delays(
                    new MessageInterceptor(process, talk), process.self() == 1 ? slow : NO_DELAYS),
            process -> rules);
    scene.pass(30);
    cut[0] = true;
    scene.append(1, "first");
    scene.pass(5);
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    scene.pass(5);
    await(scene, 2, "second");
    cut[0] = false;
    scene.processes.get(0).releaseWrites(0);
    scene.pass(5);
    messages.forEach(Runnable::run);
    scene.pass(80);
    return new Applied(scene, 1, 2);
  }

  @Test
  void aWriteOfAnOldEpochIsRefused() {
    assertThat(lateWrite(ByzantineLogRules.KEPT))
        .isEqualTo(new Applied(List.of("second", "first"), List.of("second", "first")));
    assertThat(lateWrite(BrokenRule.WRITE_IN_ANY_EPOCH.rules()))
        .isEqualTo(new Applied(List.of("first"), List.of("second")));
  }

  /**
   * A process whose memories have one ring, which every process may write. They keep it in the
   * registers of process 1. The fence and the marks are unchanged.
   */
  private static final class OneRing extends ForwardingProcess {
    private final ProcessContext owner;

    OneRing(ProcessContext process, ProcessContext owner) {
      super(process);
      this.owner = owner;
    }

    @Override
    public Memory memory(int number) {
      return new ForwardingMemory(process.memory(number)) {
        @Override
        public Memory at(long epoch) {
          return shared(memory.at(epoch), owner.memory(number).at(epoch));
        }
      };
    }

    private static Memory shared(Memory own, Memory owners) {
      return new ForwardingMemory(own) {
        @Override
        public void readRange(Region region, int first, int count, RangeCompletion completion) {
          own.readRange(region, moved(first), count, completion);
        }

        @Override
        public void write(Region region, int register, Value value, Completion completion) {
          (Scene.isMark(register) ? own : owners).write(region, moved(register), value, completion);
        }
      };
    }

    private static int moved(int register) {
      return Scene.isMark(register) ? register : register % Scene.LOG.config().share();
    }
  }

  /**
   * Leader 1 decides an entry alone. Process 2 is Byzantine and leads epoch 2. It erases that
   * position of its ring before the others read the ring of epoch 1.
   */
  private static Applied erasedRing(boolean oneRing) {
    SimWorld world = SimWorld.of(3, 3).build();
    Scene scene =
        new Scene(
            Scene.LOG,
            world,
            process ->
                new Delays(
                    new MessageInterceptor(
                        oneRing ? new OneRing(process, world.process(1)) : process,
                        late(Kind.PROPOSE)),
                    NO_DELAYS),
            process -> ByzantineLogRules.KEPT);
    scene.pass(20);
    await(scene, 1, "first");
    scene.endEpoch();
    for (int memory = 1; memory <= 3; memory++) {
      Memory liars = scene.processes.get(1).memory(memory).at(2);
      liars.write(
          Scene.LOG.region(), Scene.LOG.config().ringRegister(2, 1), Value.EMPTY, outcome -> {});
    }
    scene.pass(5);
    await(scene, 3, "second");
    scene.pass(20);
    return new Applied(scene, 1, 3);
  }

  @Test
  void eachLeaderHasItsOwnRing() {
    assertThat(erasedRing(false))
        .isEqualTo(new Applied(List.of("first", "second"), List.of("first", "second")));
    assertThat(erasedRing(true)).isEqualTo(new Applied(List.of("first"), List.of("second")));
  }

  /**
   * Leader 1 decides an entry alone, and epoch 2 begins with it. Process 3 signs that beginning,
   * but its mark is slow. The Byzantine leader 2 puts this signature into a certificate for the
   * empty history, and writes that to its mark. Epoch 3 finds no other certificate of epoch 2.
   */
  private static Applied shortCertificate(ByzantineLogRules rules) {
    Delays.Script delays =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            return epoch == 2;
          }
        };
    List<Message> signed = new ArrayList<>();
    MessageInterceptor.Script talk =
        (from, to, message, send) -> {
          if (from == 3 && to == 2 && message.kind() == Kind.SIGNED) {
            signed.add(message);
          }
          return late(Kind.PROPOSE).sent(from, to, message, send);
        };
    Scene scene = new Scene(Scene.LOG, delays, talk, rules);
    scene.pass(20);
    await(scene, 1, "first");
    scene.endEpoch();
    scene.pass(20);
    assertThat(signed).extracting(Message::index).containsExactly(1L);

    scene.liars.add(2);
    Core liar = scene.replica(2).core;
    LogHead empty = new LogHead(2, 0, liar.history.identity());
    var signatures = new TreeMap<Integer, Value>();
    signatures.put(2, liar.context.proofs().sign(empty));
    signatures.put(3, signed.get(0).signature());
    Value mark =
        new CertificateRecord(
                liar.context.proofs().certificate(empty, signatures), empty, Value.EMPTY)
            .encode();
    for (int memory = 1; memory <= 3; memory++) {
      Memory liars = scene.world.process(2).memory(memory).at(2);
      liars.write(Scene.LOG.region(), Scene.LOG.config().firstRegister(2), mark, outcome -> {});
    }
    scene.pass(2);
    scene.endEpoch();
    scene.pass(5);
    await(scene, 3, "second");
    scene.pass(20);
    assertThat(String.valueOf(scene.model.rejected))
        .startsWith(rules.holds(Rule.CERTIFIES_EXACTLY) ? "null" : "a certificate is made");
    return new Applied(scene, 1, 3);
  }

  @Test
  void aSignatureCountsOnlyForTheSignedHistory() {
    assertThat(shortCertificate(ByzantineLogRules.KEPT))
        .isEqualTo(new Applied(List.of("first", "second"), List.of("first", "second")));
    assertThat(shortCertificate(BrokenRule.CERTIFY_PREFIXES.rules()))
        .isEqualTo(new Applied(List.of("first"), List.of("second")));
  }

  /** Delays the writes of epoch 1 that record an index or a higher one, in the chosen registers. */
  private static class SlowWrites implements Delays.Script {
    private final long from;
    private final Predicate<Integer> registers;

    SlowWrites(long from, Predicate<Integer> registers) {
      this.from = from;
      this.registers = registers;
    }

    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      if (epoch != 1 || !registers.test(register)) {
        return false;
      }
      return from
          <= (Scene.isMark(register)
              ? CertificateRecord.decode(value, 3).head().index()
              : RingEntry.decode(value).index());
    }
  }

  /**
   * Process 3 decides entry 3 with its mark, which is the only record of that entry at the
   * memories. Then it restarts. The proposal and the signature of entry 1 were slow, and reach the
   * new run before it has read the marks. It makes a certificate of them. The register that it
   * writes first is the one with entry 3. No process lies.
   *
   * <p>The script calls {@code catchUp} and {@code show} in place of the timer that calls them.
   */
  private static Applied forgottenMark(ByzantineLogRules rules) {
    boolean[] restarted = {false};
    Delays.Script delays =
        new SlowWrites(3, register -> register < Scene.LOG.config().firstRegister(3)) {
          @Override
          public boolean delaysRead(int memory, long epoch, int first) {
            return restarted[0] && epoch == 1 && first == Scene.LOG.config().firstRegister(1);
          }
        };
    List<Runnable> slow = new ArrayList<>();
    MessageInterceptor.Script talk =
        (from, to, message, send) -> {
          boolean ofEntry = message.kind() == Kind.PROPOSE || message.kind() == Kind.SIGNED;
          if (to == 3 && ofEntry && message.epoch() == 1 && message.index() < 3) {
            if (message.index() == 1) {
              slow.add(send);
            }
            return null;
          }
          return late(Kind.REQUEST, Kind.DECIDED).sent(from, to, message, send);
        };
    Fault restart = new Fault.ProcessRestart(3, 60 * Clock.DELAY_NANOS, 0);
    Scene scene = new Scene(Scene.LOG, delays, talk, rules, restart);
    Core before = scene.replica(3).core;
    List<String> appliedBefore = scene.journals.get(2).applied;
    scene.passUntil(15);
    for (String command : List.of("first", "second")) {
      scene.append(1, command);
      scene.pass(5);
      before.epoch().catchUp();
      scene.pass(10);
    }
    scene.append(1, "third");
    scene.pass(5);
    before.epoch().signatures.show();
    scene.passUntil(59);
    restarted[0] = true;
    scene.passUntil(70);
    slow.forEach(Runnable::run);
    scene.passUntil(72);
    scene.replica(3).core.epoch().signatures.show();
    assertThat(scene.replica(3).core.mark.shown().index()).isEqualTo(1);
    scene.passUntil(80);
    scene.endEpoch();
    scene.pass(5);
    await(scene, 2, "last");
    return new Applied(appliedBefore, scene.journals.get(1).applied);
  }

  @Test
  void aRestartedReplicaReadsItsMarkBeforeItWritesOne() {
    List<String> decided = List.of("first", "second", "third");
    assertThat(forgottenMark(ByzantineLogRules.KEPT))
        .isEqualTo(new Applied(decided, List.of("first", "second", "third", "last")));
    assertThat(forgottenMark(BrokenRule.MARK_WITHOUT_READING.rules()))
        .isEqualTo(new Applied(decided, List.of("first", "second", "last")));
  }

  /**
   * Process 2 decides entry 1 with its mark, which is the only record of that entry at the
   * memories. The epoch ends in the middle of its next write to the mark, on memories that tear. No
   * process lies.
   */
  private static Applied tornMark(ByzantineLogRules rules) {
    Delays.Script delays =
        new SlowWrites(1, register -> register < Scene.LOG.config().firstRegister(2));
    Scene scene =
        new Scene(
            Scene.LOG,
            SimWorld.of(3, 3).tearing(SimWorld.Tearing.FRAMED).build(),
            process -> new Delays(new MessageInterceptor(process, late(Kind.REQUEST)), delays),
            process -> rules);
    scene.pass(20);
    scene.append(1, "first");
    scene.pass(10);
    scene.append(1, "torn");
    scene.run(() -> scene.replica(2).core.mark.shown().index() == 2, 10_000);
    scene.endEpoch();
    List<String> appliedBefore = List.copyOf(scene.journals.get(1).applied);
    scene.pass(5);
    scene.append(3, "second");
    scene.pass(40);
    return new Applied(appliedBefore, scene.journals.get(2).applied);
  }

  @Test
  void aTornWriteLeavesThePreviousMark() {
    assertThat(tornMark(ByzantineLogRules.KEPT))
        .isEqualTo(new Applied(List.of("first"), List.of("first", "second")));
    assertThat(tornMark(BrokenRule.MARK_IN_ONE_REGISTER.rules()))
        .isEqualTo(new Applied(List.of("first"), List.of("second")));
  }
}
