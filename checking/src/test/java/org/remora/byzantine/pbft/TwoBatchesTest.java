package org.remora.byzantine.pbft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.byzantine.view.Packet;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** The first leader proposes two batches for one index, and commits each at another replica. */
class TwoBatchesTest {
  /** Replica 1: the correct program takes the requests, and its messages are replaced. */
  private static final class TwoFaced extends ForwardingProcess {
    private final List<Value> batches = new ArrayList<>();

    TwoFaced(ProcessContext process) {
      super(process);
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = process.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          // Silent but for its two proposals.
        }

        @Override
        public void broadcast(Value message) {
          Packet packet = Packet.decode(message);
          if (packet != null && packet.kind() == PbftAgreement.PRE_PREPARE && batches.size() < 2) {
            batches.add(packet.body());
            if (batches.size() == 2) {
              contradict(links);
            }
          }
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive(receiver);
        }
      };
    }

    /** Replica 3 prepares the first batch with replica 2, and then the second with replica 4. */
    private void contradict(Links links) {
      propose(links, batches.get(0), 2, 3);
      process.clock().after(4 * Clock.DELAY_NANOS, () -> propose(links, batches.get(1), 4, 3));
    }

    private static void propose(Links links, Value batch, int committing, int other) {
      Value proposal = new Packet(PbftAgreement.PRE_PREPARE, 0, 1, batch).encode();
      links.send(committing, proposal);
      links.send(other, proposal);
      Value digest = Statement.digest(batch);
      links.send(committing, new Packet(PbftAgreement.COMMIT, 0, 1, digest).encode());
    }
  }

  /** The commands that replicas 2, 3 and 4 have applied at the end. */
  private static List<List<String>> run(PbftRules rules) {
    Pbft pbft = new Pbft(Pbft.of(0, 4, 2).log().withPatienceNanos(100 * Clock.DELAY_NANOS));
    Contender contender = new PbftContender(pbft, rules);
    Group group =
        new Group(
            contender,
            SimWorld.of(6, 0),
            1,
            (process, journal) -> {
              ProcessContext member = ClientLinks.member(process, 4);
              ViewReplica liar = contender.join(new TwoFaced(member), journal, true);
              ClientLinks.serve(process, liar::answer);
              return liar;
            });
    for (int client = 1; client <= 2; client++) {
      var _ = group.client(client).append(Value.of("c" + client));
    }
    group.pass(2_000);
    return group.journals.subList(1, 4).stream().map(journal -> journal.applied).toList();
  }

  @Test
  void onlyOneIsExecuted() {
    List<List<String>> applied = run(PbftRules.KEPT);
    assertThat(applied.get(0)).containsExactlyInAnyOrder("c1", "c2");
    assertThat(applied).containsOnly(applied.get(0));
  }

  /** If replica 3 votes for both, replicas 2 and 4 execute different ones. */
  @Test
  void bothAreExecutedIfAReplicaVotesTwice() {
    List<List<String>> applied =
        run(
            new PbftRules() {
              @Override
              boolean votesOnce() {
                return false;
              }
            });
    assertThat(applied.get(0)).startsWith("c1");
    assertThat(applied.get(2)).startsWith("c2");
  }
}
