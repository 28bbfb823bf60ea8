package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Clock;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.sim.TraceEvent;

/**
 * Tests that a replica does not sign again in the same epoch after it restarts without its state. A
 * Byzantine leader replays the start of the epoch to the restarted replica, and then proposes a
 * different first entry.
 */
class ForgottenSignaturesTest {
  /** What process 2 has signed for index 1 of epoch 1. */
  private static Set<String> signed(ByzantineLogRules rules) {
    Set<String> signed = new TreeSet<>();
    SimWorld world =
        SimWorld.of(3, 3)
            .faults(List.of(new Fault.ProcessRestart(2, 40 * Clock.DELAY_NANOS, 0)))
            .trace(event -> {
              if (event.kind() == TraceEvent.Kind.SEND
                  && event.process() == 2
                  && event.text().startsWith("SIGNED 1/1 ")) {
                signed.add(event.text());
              }
            })
            .build();
    world.defineEverywhere(Scene.LOG.region());
    List<Value> toSecond = new ArrayList<>();
    Core liar =
        Scene.LOG.join(
                new ForwardingProcess(world.process(1)) {
                  private final Map<Integer, Links> channels = new HashMap<>();

                  @Override
                  public Links links(int channel, Function<Value, String> notation) {
                    return channels.computeIfAbsent(
                        channel, c -> new Overheard(process.links(c, notation), toSecond));
                  }
                },
                new Journal(),
                rules)
            .core;
    Scene.LOG.join(world.process(2), new Journal(), rules);
    Scene.LOG.join(world.process(3), new Journal(), rules);
    world.onRestart(again -> Scene.LOG.join(again, new Journal(), rules));
    world
        .process(1)
        .clock()
        .after(
            20 * Clock.DELAY_NANOS,
            () -> liar.requests.append(Value.of("one"), new CompletableFuture<>()));
    world.process(1).clock().after(42 * Clock.DELAY_NANOS, () -> contradict(liar, toSecond));
    world.run(() -> world.delays() > 90, 100_000);
    return signed;
  }

  private static void contradict(Core liar, List<Value> toSecond) {
    for (Value sent : List.copyOf(toSecond)) {
      liar.peers.send(2, Message.decode(sent));
    }
    Value before = liar.history.root().hash;
    Value entry =
        new Entry(1, List.of(new Request(1, 1, 1, 0, Value.of("other"), Value.EMPTY))).encode();
    LogHead head = new LogHead(1, 1, History.hash(before, entry));
    liar.peers.send(
        2, new Message(Kind.PROPOSE, 1, 1, before, entry, liar.context.proofs().sign(head)));
  }

  /** Remembers how the epoch began. */
  private record Overheard(Links links, List<Value> starts) implements Links {
    @Override
    public void send(int to, Value message) {
      if (Message.decode(message).kind() == Kind.START) {
        starts.add(message);
      }
      links.send(to, message);
    }

    @Override
    public void broadcast(Value message) {
      links.broadcast(message);
    }

    @Override
    public void onReceive(Receiver receiver) {
      links.onReceive(receiver);
    }
  }

  @Test
  void whoStartsAgainSignsNothingMoreInTheEpoch() {
    assertThat(signed(ByzantineLogRules.KEPT)).hasSize(1);
  }

  @Test
  void elseItContradictsItself() {
    assertThat(signed(BrokenRule.SIGN_AGAIN.rules())).hasSize(2);
  }
}
