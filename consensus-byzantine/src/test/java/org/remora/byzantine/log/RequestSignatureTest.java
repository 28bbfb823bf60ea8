package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Value;

/**
 * Tests that one signature over a batch of requests protects each of them as well as a separate
 * signature would.
 */
class RequestSignatureTest {
  private final ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
  private final Proofs client = scene.proofs(1);
  private final Proofs replica = scene.replicas.get(0).core.context.proofs();

  private List<Request> signed(int count) {
    return client.sign(
        IntStream.rangeClosed(1, count)
            .mapToObj(number -> scene.request(1, 1, number, "c" + number))
            .toList());
  }

  private static Request with(Request request, long number, Value command, Value signature) {
    return new Request(
        request.client(), request.run(), number, request.answered(), command, signature);
  }

  @Test
  void everyRequestIsProvenAlone() {
    for (int count : new int[] {1, 2, 3, 7, ByzantineClient.REQUESTS_MAX}) {
      assertThat(signed(count)).hasSize(count).allMatch(replica::isProven);
    }
  }

  @Test
  void noOtherRequestIs() {
    List<Request> signed = signed(5);
    Request third = signed.get(2);
    Request fourth = signed.get(3);
    assertThat(replica.isProven(with(third, 3, fourth.command(), third.signature()))).isFalse();
    assertThat(replica.isProven(with(third, 4, third.command(), third.signature()))).isFalse();
    assertThat(replica.isProven(with(third, 3, third.command(), fourth.signature()))).isFalse();
    RequestSignature proof = RequestSignature.decode(third.signature());
    assertThat(proof).isNotNull();
    // The signature over the root is none over a request, and the other way round.
    Value alone = RequestSignature.single(proof.signature()).encode();
    assertThat(replica.isProven(with(third, 3, third.command(), alone))).isFalse();
    assertThat(replica.isProven(with(third, 0, third.command(), alone))).isFalse();
  }

  @Test
  void damagedSignaturesProveNothing() {
    Request third = signed(5).get(2);
    byte[] bytes = third.signature().toBytes();
    for (int at = 0; at < bytes.length; at++) {
      assertThat(replica.isProven(with(third, 3, third.command(), Value.of(bytes).slice(0, at))))
          .isFalse();
      bytes[at] ^= 1;
      assertThat(replica.isProven(with(third, 3, third.command(), Value.of(bytes)))).isFalse();
      bytes[at] ^= 1;
    }
  }

  @Test
  void aCommandThatLeavesNoRoomForAPathIsSignedAlone() {
    String large = "x".repeat(scene.log.clientBytes());
    List<Request> requests = new ArrayList<>();
    for (int number = 1; number <= 8; number++) {
      requests.add(scene.request(1, 1, number, number == 1 ? large : "small"));
    }
    List<Request> signed = client.sign(requests);
    assertThat(signed).allMatch(replica::isProven);
    RequestSignature first = RequestSignature.decode(signed.get(0).signature());
    RequestSignature second = RequestSignature.decode(signed.get(1).signature());
    assertThat(first).isNotNull();
    assertThat(second).isNotNull();
    assertThat(first.requests()).isEqualTo(1);
    assertThat(second.requests()).isEqualTo(8);
  }
}
