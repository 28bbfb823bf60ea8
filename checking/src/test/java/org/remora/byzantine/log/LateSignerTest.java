package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * A signer tries to escape its leader's complaint. It signs the beginning of each epoch late, signs
 * no entry validly, and frames the passive replica when it leads. That replica complains about the
 * leader, and so could become the only suspect.
 */
class LateSignerTest {
  private static final long TIMEOUT = 2048 * Clock.DELAY_NANOS;

  private ClientScene scene;

  /** The roles. The liar is the signer of the leader's epochs. */
  private int leader;

  private int signer;
  private int passive;
  private long delay;
  private boolean signsOnlyItsMark;
  private boolean forges;
  private boolean votesOpenly;

  private @Nullable Message sent(int from, int to, Message message, Runnable send) {
    if (from == to || (from != signer && to != signer)) {
      return message;
    }
    Core liar = scene.replicas.get(signer - 1).core;
    if (from == signer) {
      if (liar.status.leads() && !liar.votes.accuses(passive)) {
        liar.context.clock().after(1, () -> liar.votes.accuse(ProcessSet.of(passive)));
      }
      boolean hides =
          message.kind() == Kind.DECIDED
              || message.kind() == Kind.CERTIFIED
              || (signsOnlyItsMark
                  && message.kind() == Kind.SIGNED
                  && !message.signature().equals(Value.of("forged")));
      return (to == leader && !hides) || (votesOpenly && message.kind() == Kind.WISH)
          ? message
          : null;
    }
    Clock clock = liar.context.clock();
    if (message.kind() == Kind.START) {
      scene.world.process(from).clock().after(delay, send);
      clock.after(TIMEOUT * 15 / 16, () -> liar.votes.want(message.epoch() + 1));
    } else if (message.kind() == Kind.PROPOSE && forges) {
      clock.after(
          1,
          () ->
              liar.peers.send(
                  from,
                  Message.about(Kind.SIGNED, message.head(), Value.EMPTY, Value.of("forged"))));
    }
    return message.kind() == Kind.WISH ? message : null;
  }

  /** The timeouts that 20 commands take together, up to 20. */
  private double timeouts() {
    ByzantineLog log =
        ByzantineLog.of(0, 3).withLyingMemories(1).withRing(16).withPatienceNanos(TIMEOUT);
    scene =
        new ClientScene(
            log,
            SimWorld.of(3, 4),
            ByzantineLogRules.KEPT,
            ClientScene.HONEST,
            process -> new MessageInterceptor(process, this::sent),
            null);
    scene.replicas.forEach(
        each -> scene.world.process(each.process()).execute(() -> each.core.votes.want(leader)));
    for (int i = 0; i < 20; i++) {
      var answer = scene.replicas.get(passive - 1).append(Value.EMPTY);
      scene.world.run(() -> answer.isDone() || scene.world.now() > 20 * TIMEOUT, 2_000_000);
      if (!answer.isDone()) {
        return 20;
      }
    }
    return (double) scene.world.now() / TIMEOUT;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
  void itIsReplacedAfterAFewTimeouts(int habits) {
    signsOnlyItsMark = (habits & 1) > 0;
    forges = (habits & 2) > 0;
    votesOpenly = (habits & 4) > 0;
    for (leader = 1; leader <= 3; leader++) {
      signer = 1 + leader % 3;
      passive = 1 + signer % 3;
      Map<Integer, Double> bySixteenths = new TreeMap<>();
      for (int part = 0; part <= 16; part++) {
        delay = TIMEOUT * part / 16;
        bySixteenths.put(part, timeouts());
      }

      assertThat(bySixteenths.values())
          .as("leader %d: %s", leader, bySixteenths)
          .allMatch(took -> took < 4);
    }
  }
}
