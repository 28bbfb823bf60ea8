package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A read begins after a command was answered, and must count it. */
class StaleReadsTest {
  private static final ByzantineLog LOG =
      Scene.LOG.withRing(2).withPatienceNanos(1000 * Clock.DELAY_NANOS);

  /**
   * The leader decides entry 1 alone, and replica 3 begins to read. Before it reads the ring, the
   * entry is certified, and the leader crashes while it overwrites it with entry 3.
   */
  private static long readOfATornRing(ByzantineLogRules rules) {
    List<Runnable> toSecond = new ArrayList<>();
    List<Runnable> toThird = new ArrayList<>();
    boolean[] slow = {false};
    boolean[] overwrites = {false};
    MessageInterceptor.Script messages =
        (from, to, message, send) -> {
          if (slow[0] && (to == 3 || (message.kind() == Kind.PROPOSE && message.index() == 1))) {
            (to == 3 ? toThird : toSecond).add(send);
            return null;
          }
          return message;
        };
    Delays.Script script =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            overwrites[0] |= !LOG.config().isMark(register) && RingEntry.decode(value).index() == 3;
            return false;
          }

          @Override
          public boolean holdsRead(int first) {
            return slow[0] && !LOG.config().isMark(first);
          }
        };
    Scene scene =
        new Scene(
            LOG,
            SimWorld.of(3, 3).tearing(SimWorld.Tearing.FRAMED).build(),
            process -> new Delays(new MessageInterceptor(process, messages), script),
            process -> rules);
    scene.pass(60);
    slow[0] = true;
    var first = scene.append(1, "first");
    scene.run(first::isDone, 10_000);
    var read = scene.replica(3).read(Value.EMPTY);
    scene.pass(10);
    toSecond.forEach(Runnable::run);
    var second = scene.append(1, "second");
    scene.run(second::isDone, 10_000);
    var _ = scene.append(1, "third");
    scene.run(() -> overwrites[0], 10_000);
    // The first half of a write lands after one delay, and the second after two.
    scene.world.after(3 * Clock.DELAY_NANOS / 2, () -> scene.world.crashProcess(1));
    scene.passUntil((int) scene.world.delays() + 5);
    slow[0] = false;
    scene.processes.get(2).releaseWrites(0);
    scene.passUntil((int) scene.world.delays() + 40);
    toThird.forEach(Runnable::run);
    scene.run(read::isDone, 50_000);
    assertThat(read).isCompleted();
    return read.join().word();
  }

  @Test
  void aReadFindsTheCertificateOfAnEntryThatIsTorn() {
    assertThat(readOfATornRing(ByzantineLogRules.KEPT)).isPositive();
    assertThat(readOfATornRing(BrokenRule.LOOK_AT_THE_MARKS_FIRST.rules())).isZero();
  }

  /** The leader's mark decides entry 1, which is in no ring yet. Then the other active reads. */
  private static long readOfAnEmptyRing(ByzantineLogRules rules) {
    boolean[] slow = {true};
    Delays.Script script =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            boolean leaders = register < Scene.LOG.config().share();
            return slow[0]
                && (!Scene.isMark(register)
                    || (!leaders && CertificateRecord.decode(value, 3).head().index() > 0));
          }
        };
    Scene scene = new Scene(script, rules);
    var first = scene.append(1, "first");
    scene.run(first::isDone, 10_000);
    var read = scene.replica(2).read(Value.EMPTY);
    scene.pass(10);
    slow[0] = false;
    scene.processes.forEach(process -> process.releaseWrites(0));
    scene.run(read::isDone, 10_000);
    assertThat(read).isCompleted();
    return read.join().word();
  }

  /**
   * The leader fills its ring alone, because proposal i takes 50 i delays. Returns the delays of a
   * read at the other active.
   */
  private static double readOfAFullRing(ByzantineLogRules rules) {
    SimWorld world = SimWorld.of(3, 3).build();
    MessageInterceptor.Script late =
        (from, to, message, send) -> {
          if (message.kind() != Kind.PROPOSE) {
            return message;
          }
          world.after(50 * message.index() * Clock.DELAY_NANOS, send);
          return null;
        };
    Scene scene =
        new Scene(
            LOG,
            world,
            process -> new Delays(new MessageInterceptor(process, late), new Delays.Script() {}),
            process -> rules);
    scene.pass(60);
    // A memory's forgery must not take the place of the real entry.
    Value forged = Value.of("forged");
    world
        .process(2)
        .execute(() ->
            scene
                .replica(2)
                .core
                .epoch()
                .written(new RingEntry(1, 1, forged, forged, Value.EMPTY)));
    scene.run(scene.append(1, "first")::isDone, 10_000);
    scene.run(scene.append(1, "second")::isDone, 10_000);
    if (rules.holds(Rule.SIGNS_FROM_THE_RING)) { // Nor must a wrong signature that comes first.
      Message wrong = new Message(Kind.SIGNED, 1, 2, forged, Value.EMPTY, forged);
      world.process(2).execute(() -> scene.replica(2).core.epoch().received(1, wrong));
    }
    double began = world.delays();
    var read = scene.replica(2).read(Value.EMPTY);
    scene.run(read::isDone, 10_000);
    assertThat(read).isCompletedWithValue(Value.ofWord(2));
    assertThat(scene.replica(2).core.peers.findings()).isEmpty();
    return world.delays() - began;
  }

  @Test
  void anActiveSignsTheEntriesThatItsReadWaitsFor() {
    assertThat(readOfAFullRing(ByzantineLogRules.KEPT)).isLessThanOrEqualTo(6);
    assertThat(readOfAFullRing(ByzantineLogRules.without(Rule.SIGNS_FROM_THE_RING)))
        .isGreaterThan(90);
  }

  @Test
  void anActiveWaitsForTheEntriesThatItHasSigned() {
    assertThat(readOfAnEmptyRing(ByzantineLogRules.KEPT)).isEqualTo(1);
    assertThat(readOfAnEmptyRing(BrokenRule.LOOK_PAST_OWN_SIGNATURES.rules())).isZero();
  }
}
