package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.msp.SigningIdentity;

/** Keeps this orderer's {@link Introduction} in the log up to date. Thread-safe. */
final class Introducer {
  private record Facts(ByteString identity, List<ByteString> tls) {}

  private final Chains chains;

  // Guarded by this.
  private @Nullable Facts answered;
  private boolean isSending;

  Introducer(Chains chains) {
    this.chains = chains;
  }

  void update(List<ByteString> tls) {
    SigningIdentity signer = chains.signer.get();
    Facts facts = new Facts(signer.serialized(), tls);
    if (begins(facts)) {
      Introduction own = Introduction.of(chains.settings, signer, tls);
      CompletableFuture<Code> answer = new CompletableFuture<>();
      // After a failure, the next update sends it again.
      var _ = answer.whenComplete((code, failure) -> end(failure == null ? facts : null));
      chains.sender.submit(new Submission.Single(Commands.introduce(own), answer));
    }
  }

  private synchronized boolean begins(Facts facts) {
    Introduction stored = chains.machine.introductions().get(chains.settings.self());
    boolean isStored =
        stored != null
            && stored.identity().equals(facts.identity())
            && stored.tls().equals(facts.tls());
    if (isSending || (facts.equals(answered) && isStored)) {
      return false;
    }
    isSending = true;
    return true;
  }

  private synchronized void end(@Nullable Facts facts) {
    answered = facts;
    isSending = false;
  }
}
