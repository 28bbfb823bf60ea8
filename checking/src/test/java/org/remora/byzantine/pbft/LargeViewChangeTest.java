package org.remora.byzantine.pbft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.common.Statement.Kind;
import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.contenders.Journal;
import org.remora.byzantine.contenders.NarrowProcess;
import org.remora.byzantine.contenders.OnProcesses;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.pbft.PbftViewChange.Known;
import org.remora.byzantine.view.Packet;
import org.remora.byzantine.view.ReplicatedApplication;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Replica 1 sends a view change that has nearly the size of the largest message. */
class LargeViewChangeTest {
  private static final ByzantineLog LOG = Pbft.of(0, 4, 2).log().withCheckpoints(4, 8);
  private static final PbftContender PBFT = new PbftContender(LOG);

  /** PBFT on links that refuse large messages. */
  private static final Contender NARROW = new OnProcesses(PBFT, NarrowProcess::new);

  private static Packet viewChange(ProcessContext process) {
    Map<Value, Long> accepted = new LinkedHashMap<>();
    int digests = NarrowProcess.MESSAGE_BYTES_MAX / (Statement.DIGEST_BYTES + Long.BYTES) - 3;
    for (int i = 0; i < digests; i++) {
      accepted.put(Statement.digest(Value.ofWord(i)), 0L);
    }
    TreeMap<Long, Known> slots = new TreeMap<>();
    slots.put(1L, new Known(-1, Value.EMPTY, accepted));
    Value content = new PbftViewChange(Value.EMPTY, slots).encode();
    ByzantineLog named = LOG.withRun(Value.of("PBFT "));
    Value signature =
        new ReplicatedApplication(named, process, new Journal(), failure -> {})
            .signatures()
            .sign(Kind.VIEW_CHANGE, 0, 1, content);
    return new Packet(PbftAgreement.VIEW_CHANGE, 1, 0, content, signature);
  }

  @Test
  void doesNotStopTheNextLeader() {
    Group group =
        new Group(
            NARROW,
            SimWorld.of(6, 0),
            1,
            (process, journal) -> {
              ProcessContext member = ClientLinks.member(process, 4);
              Links links = process.links(PbftAgreement.CHANNEL, Packet::notation);
              process.execute(() -> links.send(2, viewChange(member).encode()));
              return PBFT.join(member, journal, true);
            });
    group.pass(10);
    for (int replica = 2; replica <= 4; replica++) {
      PbftAgreement agreement = (PbftAgreement) group.protocol(replica);
      group.world.process(replica).execute(() -> agreement.changeView(1));
    }
    assertThat(group.await(group.client(1).append(Value.of("a")))).isEqualTo(1);
    assertThat(group.protocol(2).view()).isEqualTo(1);
  }
}
