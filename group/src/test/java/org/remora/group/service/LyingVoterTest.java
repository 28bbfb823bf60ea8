package org.remora.group.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.remora.group.Command;
import org.remora.group.Service;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.hash.Sha256;
import org.remora.memory.release.Release;
import org.remora.tests.support.Seeds;

/** Replica 3 of three lies in the commands that manage a service. */
class LyingVoterTest {
  private static final ProcessSet ALL = ProcessSet.all(3);
  private static final Origin LIAR = Origin.replica(3);

  static final class Counter {
    int count;
  }

  record Add() implements Command<Counter, Integer> {
    @Override
    public Integer applyTo(Counter counter) {
      return ++counter.count;
    }
  }

  private final Service<Counter> service = Service.of(Counter::new, Add.class).version(2);
  private final ServiceMachine machine = (ServiceMachine) service.machine();
  private final Value shape = machine.core.program.schema().shape().encode();
  private Proposal.Parts parts = new Proposal(2, shape, Value.EMPTY, Value.EMPTY).split(64);
  private ProposalVotes.Kind kind = ProposalVotes.Kind.SWITCH;

  LyingVoterTest() {
    machine.amongLiars(3);
    send(LIAR, Control.of(Control.BEGIN, 3).putByte(1));
  }

  private void send(Origin from, ValueWriter command) {
    machine.apply(from, 1, command.toValue());
  }

  private ValueWriter voteOf(int replica, ProcessSet awaited) {
    return new ProposalVotes.Vote(kind, parts.first(), awaited)
        .put(Control.of(Control.VOTE, replica));
  }

  private void vote(int replica, ProcessSet awaited) {
    send(Origin.replica(replica), voteOf(replica, awaited));
  }

  private void part(Value part) {
    send(LIAR, Control.of(Control.PART, 3).putValue(part));
  }

  /** The liar sends all parts, each many times. Returns the version afterwards. */
  private int push(Proposal.Parts sent) {
    sent.byHash().forEach((hash, round) -> sent.byHash().values().forEach(this::part));
    return machine.core.agreed.version();
  }

  @Test
  void itCannotForceASwitch() {
    vote(3, ProcessSet.none());
    assertThat(push(parts)).isOne();
    vote(1, ALL);
    assertThat(push(parts)).isOne();
    for (Origin other : List.of(LIAR, Origin.client(2))) {
      assertThatThrownBy(() -> send(other, voteOf(2, ALL))).hasMessageContaining("may not give it");
    }
    vote(2, ALL);
    assertThat(push(new Proposal(9, shape, Value.EMPTY, Value.EMPTY).split(1000))).isOne();
    part(parts.byHash().get(parts.first()));
    send(Origin.replica(2), Control.of(Control.VOTE, 2));
    assertThat(push(parts)).as("replica 2 has gone back").isOne();
    vote(2, ALL);
    assertThat(push(parts)).isEqualTo(2);
  }

  @Test
  void itCannotBlockASwitch() {
    vote(1, ProcessSet.of(1, 2));
    vote(2, ProcessSet.of(1, 2));
    send(
        LIAR,
        new ProposalVotes.Vote(ProposalVotes.Kind.RESTORE, Sha256.of(shape), ProcessSet.none())
            .put(Control.of(Control.VOTE, 3)));
    assertThat(push(parts)).isEqualTo(2);
  }

  @Test
  void aLateFoundingUndoesNoCommand() {
    kind = ProposalVotes.Kind.FOUND;
    parts = new Proposal(2, shape, machine.core.start, Value.EMPTY).split(64);
    for (int count = 1; count <= 3; count++) {
      vote(1, ProcessSet.none());
      vote(3, ProcessSet.none());
      assertThat(service.result(new Add(), machine.apply(LIAR, 1, service.encode(new Add()))))
          .isEqualTo(count);
      send(LIAR, Control.of(Control.BEGIN, 3).putByte(1));
      vote(2, ProcessSet.none());
      vote(3, ProcessSet.none());
      assertThat(push(parts)).isOne();
    }
  }

  private long report(int replica, long clock) {
    send(
        Origin.replica(replica),
        new AgreedTime.Report(clock, clock, 0, ProcessSet.of(replica), 0, 0)
            .put(Control.of(Control.CLOCK, replica)));
    return machine.core.frame.time.now;
  }

  @Test
  void itKeepsTheTimeBetweenTheCorrectClocks() {
    assertThat(report(3, Long.MAX_VALUE)).isZero();
    assertThat(report(1, 10)).isEqualTo(10);
    assertThat(report(3, Long.MIN_VALUE)).isEqualTo(10);
    report(1, 30);
    assertThat(report(2, 20)).isEqualTo(20);
  }

  private long askForReset(int replica, long clock) {
    send(
        Origin.replica(replica),
        new AgreedTime.Report(900_000, 0, 0, ALL, 0, clock)
            .put(Control.of(Control.CLOCK, replica)));
    return machine.core.frame.time.now;
  }

  @Test
  void itNeitherCausesNorSpoilsAResetOfTheTime() {
    machine.switchedOn(Release.SERVICE_RULES, 1);
    report(1, 900_000);
    report(2, 900_000);
    machine.core.frame.timers.set(
        "a", new Timers.Timer("a", 930_000, LIAR, service.encode(new Add())));
    assertThat(askForReset(3, 100_000)).isEqualTo(900_000);
    for (long clock : List.of(Long.MIN_VALUE, 1L, 800_000L, Long.MAX_VALUE)) {
      askForReset(3, clock);
      assertThat(askForReset(1, 100_000)).isEqualTo(900_000);
    }
    machine.restore(machine.snapshot());
    assertThat(askForReset(2, 101_000)).isEqualTo(101_000);
    assertThat(machine.core.frame.timers.firstDue()).isEqualTo(131_000);
    report(3, 900_000);
    assertThat(report(1, 900_000)).as("after a report from before the reset").isEqualTo(101_000);
  }

  @Test
  void itCausesNoSnapshotAlone() {
    machine.core.frame.position++;
    send(LIAR, Control.of(Control.COMPARE, 3));
    send(LIAR, Control.of(Control.COMPARE, 3));
    assertThat(machine.takeSnapshotRequest()).isFalse();
    send(Origin.replica(1), Control.of(Control.COMPARE, 1));
    assertThat(machine.takeSnapshotRequest()).isTrue();
  }

  @Test
  void itInheritsNothingFromTheLiarOfAnEarlierLog() {
    vote(1, ProcessSet.none());
    report(1, Long.MAX_VALUE);
    machine.beginSuccessor();
    vote(3, ProcessSet.none());
    assertThat(push(parts)).isOne();
    assertThat(report(3, Long.MAX_VALUE)).isZero();
  }

  @Test
  void itsDamagedCommandsChangeOnlyWhatSnapshotsKeep() {
    Random random = new Random(Seeds.SEED);
    List<ValueWriter> valid =
        List.of(
            voteOf(3, ALL),
            new AgreedTime.Report(1, 1, 1, ALL, 0, 0).put(Control.of(Control.CLOCK, 3)),
            Control.of(Control.PART, 3).putValue(shape));
    int refused = 0;
    for (int i = 0; i < 2000; i++) {
      byte[] bytes = valid.get(i % 3).toValue().toBytes();
      bytes[random.nextInt(bytes.length)] = (byte) (random.nextInt(9) - 2);
      try {
        machine.apply(LIAR, i, Value.of(bytes));
      } catch (IllegalArgumentException e) {
        refused++;
      }
      Value snapshot = machine.snapshot();
      machine.restore(snapshot);
      assertThat(machine.snapshot()).isEqualTo(snapshot);
      assertThat(snapshot.length()).isLessThan(400);
    }
    assertThat(refused).isBetween(100, 1900);
  }

  /** Logs and snapshots on users' disks have these bytes. */
  @Test
  void theBytesArePinned() {
    vote(1, ALL);
    vote(2, ALL);
    vote(3, ALL);
    push(parts);
    vote(1, ALL);
    report(1, 5);
    machine.core.frame.timers.set("k", new Timers.Timer("k", 9, LIAR, service.encode(new Add())));
    assertThat(
            HexFormat.of()
                .formatHex(
                    Sha256.of(Frame.join(voteOf(1, ALL).toValue(), machine.snapshot())).toBytes()))
        .isEqualTo("f4e4003c8bb01583337510182ac3e841a033f5eb6da258486364caabfaa93f98");
  }
}
