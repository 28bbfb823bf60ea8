package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.tools.LeadRequest;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** The administrator chooses the leader, and nobody else does. */
class LeadRequestTest {
  private static final ByzantineLog LOG = Scene.LOG.withClients(2).withAdministrator(1);

  private static ClientScene scene(ByzantineLogRules rules) {
    ClientScene scene = new ClientScene(LOG, SimWorld.of(5, 3), rules, ClientScene.HONEST);
    scene.pass(50);
    return scene;
  }

  private static Value request(ClientScene scene, int leader, ProcessSet answering) {
    return LeadRequest.sign(LOG, scene.world.process(4).signer(), 1, leader, answering);
  }

  /** Gives all replicas a request, and returns the leader afterwards. */
  private static int leaderAfter(ClientScene scene, Value request) {
    scene.replicas.forEach(replica -> scene.await(replica.answer(request)));
    scene.pass(40);
    return scene.replicas.get(0).core.status.leader();
  }

  private static Value wish(ClientScene scene, int client, long epoch) {
    return scene.signed(client, 0, 0, new Operation(Operation.Kind.LEAD, Value.ofWord(epoch)));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void theChosenReplicaLeadsWithinHalfATimeout(int leader) {
    ClientScene scene = scene(ByzantineLogRules.KEPT);
    assertThat(leaderAfter(scene, request(scene, leader, ProcessSet.all(3)))).isEqualTo(leader);
    var answer = scene.client(2, 1).append(Value.of("next"));
    scene.pass(20);
    assertThat(answer).isCompleted();
  }

  @Test
  void aRequestThatIsRepeatedLaterHasNoEffect() {
    ClientScene scene = scene(ByzantineLogRules.KEPT);
    Value first = request(scene, 2, ProcessSet.all(3));
    assertThat(leaderAfter(scene, first)).isEqualTo(2);
    assertThat(leaderAfter(scene, wish(scene, 1, 3))).isEqualTo(3);
    assertThat(leaderAfter(scene, first)).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 0, 5, Long.MAX_VALUE})
  void anEpochOutsideTheNextCycleIsIgnored(long epoch) {
    ClientScene scene = scene(ByzantineLogRules.KEPT);
    assertThat(leaderAfter(scene, wish(scene, 1, epoch))).isEqualTo(1);
    assertThat(scene.replicas).allMatch(replica -> replica.core.votes.own() == 1);
  }

  @Test
  void anotherClientCannotChoose() {
    ClientScene scene = scene(ByzantineLogRules.KEPT);
    assertThat(leaderAfter(scene, wish(scene, 2, 2))).isEqualTo(1);
    ClientScene mutated = scene(ByzantineLogRules.without(Rule.LETS_ONLY_THE_ADMINISTRATOR_CHOOSE));
    assertThat(leaderAfter(mutated, wish(mutated, 2, 2))).isEqualTo(2);
  }

  @Test
  void aLeaderWhoseActivesAreSilentIsRefused() {
    ClientScene scene = scene(ByzantineLogRules.KEPT);
    assertThatIllegalArgumentException().isThrownBy(() -> request(scene, 2, ProcessSet.of(1, 2)));
  }
}
