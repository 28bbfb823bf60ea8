package org.remora.byzantine.hybster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.contenders.NarrowProcess;
import org.remora.byzantine.contenders.OnProcesses;
import org.remora.byzantine.hybster.HybsterViewChange.Content;
import org.remora.byzantine.hybster.HybsterViewChange.Link;
import org.remora.byzantine.hybster.HybsterViewChange.Purpose;
import org.remora.byzantine.hybster.TrustedCounter.Certified;
import org.remora.byzantine.hybster.TrustedCounter.Position;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.view.Packet;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * One faulty replica of three cannot stop the others for good. A correct replica may always give up
 * a view alone: its timeout may have expired because the network was slow.
 */
class ProgressTest {
  private static final int EVENTS_MAX = 20_000;

  private static final ByzantineLog LOG =
      Hybster.of(0, 3, 2)
          .log()
          .withPatienceNanos(100 * Clock.DELAY_NANOS)
          .withCheckpoints(4, 8)
          .withChunkBytes(16);

  /** Each test has counters of its own. */
  private final Contender hybster = HybsterTest.contender(LOG, HybsterRules.KEPT);

  /** A process that neither sends nor receives, except on one channel. */
  private static final class Silent extends ForwardingProcess {
    private final int except;

    Silent(ProcessContext process, int except) {
      super(process);
      this.except = except;
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      if (channel == except) {
        return process.links(channel, notation);
      }
      return new Links() {
        @Override
        public void send(int to, Value message) {}

        @Override
        public void broadcast(Value message) {}

        @Override
        public void onReceive(Receiver receiver) {}
      };
    }
  }

  /** The number in the answer; −1 if there is none after many timeouts. */
  private static long await(Group group, CompletableFuture<Value> answer) {
    group.world.run(answer::isDone, EVENTS_MAX);
    return answer.getNow(Value.ofWord(-1)).word();
  }

  private static void leaveAlone(Group group, int replica) {
    group
        .world
        .process(replica)
        .execute(() -> ((HybsterAgreement) group.protocol(replica)).changeView(1));
  }

  /** Replica 1 sends nothing but its view change, to replica 2 alone. */
  private static Group withViewChange(Contender contender, long view, int padding) {
    SortedMap<Integer, Certified> joined = new TreeMap<>();
    Value code = Value.of(new byte[Certified.CODE_BYTES]);
    for (int i = 0; i < padding; i++) {
      joined.put(i, new Certified(Position.START, Position.START, code));
    }
    Value content = new Content(Value.EMPTY, Basis.FIRST, joined, new TreeMap<>()).encode();
    Value digest = Statement.digest(content);
    Certified certified =
        new KeyedCounter(1, HybsterTest.KEY)
            .certify(new Position(view, 0), Purpose.LEAVE.message(digest));
    Value change =
        new HybsterViewChange(content, List.of(new Link(Purpose.LEAVE, digest, certified)))
            .encode();
    return new Group(
        contender,
        SimWorld.of(5, 0),
        1,
        (process, journal) -> {
          Links links = process.links(HybsterAgreement.CHANNEL, Packet::notation);
          Value packet = new Packet(HybsterAgreement.VIEW_CHANGE, view, 1, change).encode();
          process.execute(() -> links.send(2, packet));
          return contender.join(new Silent(ClientLinks.member(process, 3), 0), journal, true);
        });
  }

  /** Its counter had certified more than it can show after the restart. */
  @Test
  void aRestartedReplicaThatLosesPatienceStillHelpsToReplaceTheNextLeader() {
    long restart = 200;
    Group group =
        new Group(
            hybster,
            SimWorld.of(5, 0)
                .faults(List.of(new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0))));
    ByzantineClient client = group.client(1);
    for (int i = 1; i <= 30; i++) {
      assertThat(await(group, client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(1 + restart - (long) group.world.delays());
    leaveAlone(group, 3);
    for (int i = 31; i <= 50; i++) {
      assertThat(await(group, client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(1_000);
    group.world.crashProcess(1);
    assertThat(await(group, client.append(Value.of("c51")))).isEqualTo(51);
  }

  /**
   * Replica 2 helps to commit, but answers neither clients nor replicas that are behind. So the
   * client needs replica 3, which can learn the batch from replica 1 alone.
   */
  @Test
  void aReplicaThatHasLeftTheViewAloneStillExecutesWhatTheOthersCommit() {
    Group group =
        new Group(
            hybster,
            SimWorld.of(5, 0),
            2,
            (process, journal) ->
                hybster.join(
                    new Silent(ClientLinks.member(process, 3), HybsterAgreement.CHANNEL),
                    journal,
                    true));
    leaveAlone(group, 3);
    group.pass(10);
    assertThat(await(group, group.client(1).append(Value.of("a")))).isEqualTo(1);
  }

  /** To replica 2 it seems that a quorum waits for the next view, whichever it is. */
  @Test
  void replicasMeetInOneViewHoweverLongOneWasAlone() {
    Group group = withViewChange(hybster, 1_000_000, 0);
    leaveAlone(group, 2);
    group.pass(3_000_000);
    assertThat(await(group, group.client(1).append(Value.of("a")))).isEqualTo(1);
  }

  /** That of replica 1 has nearly the size of the largest message. */
  @Test
  void aLargeViewChangeDoesNotStopTheNextLeader() {
    Contender narrow = new OnProcesses(hybster, NarrowProcess::new);
    Group group = withViewChange(narrow, 1, NarrowProcess.MESSAGE_BYTES_MAX / 72 - 3);
    assertThat(await(group, group.client(1).append(Value.of("a")))).isEqualTo(1);
  }
}
