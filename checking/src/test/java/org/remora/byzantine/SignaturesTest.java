package org.remora.byzantine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/** Tests that a signature is valid only in the group, run and algorithm that it was made for. */
class SignaturesTest {
  private static final Value CONTENT = Value.of("content");
  private static final ByzantineInstance INSTANCE = ByzantineInstance.of(1, 2);

  private final PrivateKey first = PrivateKey.generate();
  private final PrivateKey second = PrivateKey.generate();
  private final Signer group = signer(first, second);
  private final Value signature =
      signatures(ByzantineAlgorithm.FAST_AND_ROBUST, group, INSTANCE, ByzantineRules.KEPT)
          .sign(Statement.Kind.COPY, 1, 0, CONTENT);

  private static Signer signer(PrivateKey self, PrivateKey other) {
    Membership membership = new Membership(List.of(self.publicKey(), other.publicKey()));
    return new Ed25519Signer(Ed25519.bouncyCastle(), 1, self, membership);
  }

  private static Signatures signatures(
      ByzantineAlgorithm algorithm,
      Signer signer,
      ByzantineInstance instance,
      ByzantineRules rules) {
    return new Signatures(1, signer, instance.number(), algorithm.domain(instance, signer), rules);
  }

  private boolean counts(ByzantineAlgorithm algorithm, Signer signer, ByzantineInstance instance) {
    return signatures(algorithm, signer, instance, ByzantineRules.KEPT)
        .verify(1, Statement.Kind.COPY, 1, 0, CONTENT, signature);
  }

  @Test
  void aSignatureCountsWhereItWasMadeOnly() {
    ByzantineAlgorithm same = ByzantineAlgorithm.FAST_AND_ROBUST;
    assertThat(counts(same, signer(first, second), INSTANCE)).isTrue();
    // The key of process 1 is that of process 1 in another group, too.
    assertThat(counts(same, signer(first, PrivateKey.generate()), INSTANCE)).isFalse();
    assertThat(counts(same, group, INSTANCE.withRun(Value.of("second")))).isFalse();
    assertThat(counts(ByzantineAlgorithm.CHEAP_QUORUM, group, INSTANCE)).isFalse();
    assertThat(counts(same, group, ByzantineInstance.of(2, 2))).isFalse();
  }

  @Test
  void withoutNamesOfGroupAndRunItCountsInAnotherRun() {
    ByzantineRules rules = Mutation.SIGN_WITHOUT_RUN.rules();
    ByzantineAlgorithm algorithm = ByzantineAlgorithm.FAST_AND_ROBUST;
    Value old =
        signatures(algorithm, group, INSTANCE, rules).sign(Statement.Kind.COPY, 1, 0, CONTENT);
    assertThat(
            signatures(algorithm, group, INSTANCE.withRun(Value.of("second")), rules)
                .verify(1, Statement.Kind.COPY, 1, 0, CONTENT, old))
        .isTrue();
  }
}
