package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.Ledger;

/**
 * One stream of envelopes from a client. They are ordered as they were submitted, and none after a
 * refused one. Any thread may call {@link #submit}, but only one at a time.
 */
public final class Broadcast {
  private final Chains chains;
  private final Chains.Settings settings;
  private long submitted;

  /** The position of the first envelope that was not answered with SUCCESS. */
  private final AtomicLong endedAt = new AtomicLong(Long.MAX_VALUE);

  Broadcast(Chains chains) {
    this.chains = chains;
    settings = chains.settings;
  }

  /**
   * Checks an envelope on the calling thread, and orders it. A configuration update is ordered as
   * the configuration that results from it. The call does not block, but takes the time to verify
   * signatures. Wait for {@link Chains#room} before each call.
   *
   * @return never fails. It completes on a thread that all streams share, and not necessarily in
   *     the order of the calls
   */
  public CompletableFuture<Answer> submit(Envelope envelope) {
    return submit(envelope, false);
  }

  /**
   * As {@link #submit(Envelope)}. With {@code moreFollows} the caller has the next envelope at
   * hand, and this one may wait some milliseconds to share a command with it.
   */
  public CompletableFuture<Answer> submit(Envelope envelope, boolean moreFollows) {
    long position = submitted++;
    String name = "";
    int type = -1;
    try {
      ParsedEnvelope parsed = ParsedEnvelope.of(envelope);
      type = parsed.type();
      Channel channel = chains.channel(parsed.channel()).orElseThrow(() -> unknown(parsed));
      name = channel.name();
      Ledger ledger = channel.ledger().orElseThrow(() -> Refusal.unavailable(channel.waitsFor()));
      Entry entry = new Entry(position, moreFollows, parsed, channel, ledger);
      if (entry.isRepeat()) {
        return CompletableFuture.completedFuture(new Answer(Status.SUCCESS, "", name, type));
      }
      String refusal = ledger.refusal().orElse(null);
      if (refusal != null) {
        throw Refusal.unavailable(refusal);
      }
      entry.check();
      chains.budget.add(entry.bytes);
      chains.sender.submit(entry);
      return entry.answer;
    } catch (Refusal e) {
      endedAt.accumulateAndGet(position, Math::min);
      return CompletableFuture.completedFuture(new Answer(e.status(), e.getMessage(), name, type));
    }
  }

  private Refusal unknown(ParsedEnvelope envelope) {
    if (!chains.hasCaughtUp()) {
      // After a 400 the gateway would not try another orderer.
      return Refusal.unavailable(
          "this orderer has just started, and does not know all its channels yet");
    }
    try {
      ChannelConfig.checkName(envelope.channel());
    } catch (Refusal e) {
      return e;
    }
    return Refusal.bad(Chains.notJoined(envelope.channel()));
  }

  /** An envelope of this stream that is not answered yet. */
  private final class Entry implements Submission {
    final CompletableFuture<Answer> answer = new CompletableFuture<>();
    final long bytes;
    private final long position;
    private final boolean moreFollows;
    private final ParsedEnvelope fromClient;
    private final Channel channel;
    private final Ledger ledger;

    /** Null if the channel has no repeats. */
    private final @Nullable Fingerprint fingerprint;

    private ByteString item = ByteString.EMPTY;
    private long checkedSequence;
    private boolean isConfig;

    Entry(
        long position,
        boolean moreFollows,
        ParsedEnvelope fromClient,
        Channel channel,
        Ledger ledger) {
      this.position = position;
      this.moreFollows = moreFollows;
      this.fromClient = fromClient;
      this.channel = channel;
      this.ledger = ledger;
      bytes = fromClient.bytes().size();
      fingerprint =
          settings.trust().fingerprint(channel.serial(), channel.config(), fromClient.bytes());
    }

    boolean isRepeat() {
      return fingerprint != null && chains.machine.hasOrdered(fingerprint);
    }

    /** Makes the same check as {@code apply} among liars, against the newest configuration. */
    void check() throws Refusal {
      ChannelConfig config = channel.config();
      long millis = Math.max(chains.clock.millis(), chains.machine.millis());
      Instant now = settings.checksExpiry() ? Instant.ofEpochMilli(millis) : null;
      ParsedEnvelope admitted = Admission.admit(config, fromClient, chains.signer.get(), now);
      ByteString envelope = admitted.bytes();
      if (envelope.size() > chains.machine.bodyBytesMax()) {
        throw Refusal.bad(chains.tooLarge("envelope", envelope));
      }
      isConfig = admitted.isConfig();
      if (isConfig) {
        chains.checkUpdate(channel, Admission.check(config, admitted, now));
      } else if (fingerprint != null) {
        settings.trust().remember(chains.verdicts, config, fingerprint, admitted);
      }
      checkedSequence = config.sequence();
      item = Commands.order(channel.serial(), checkedSequence, isConfig, envelope);
    }

    @Override
    public ByteString item() {
      return item;
    }

    @Override
    public boolean isAnswered() {
      return answer.isDone();
    }

    @Override
    public Object stream() {
      return Broadcast.this;
    }

    /**
     * The gateway opens a stream to each orderer for each transaction. Only the orderer that the
     * hash names appends it at once, so that the log usually carries it once. A client that sends
     * more on its stream is no gateway, and does not wait.
     */
    @Override
    public boolean yields() {
      return position == 0
          && !isConfig
          && fingerprint != null
          && settings.trust().firstSender(settings, fingerprint) != settings.self();
    }

    /** With early cuts each command is a block, and gains nothing before the last one is shown. */
    @Override
    public boolean gathers() {
      return moreFollows || (settings.cutsEarly() && ledger.isBehind());
    }

    @Override
    public boolean mustWait() {
      return ledger.isBacklogged();
    }

    @Override
    public void prepare() {
      if (isAnswered()) {
        return;
      }
      if (isRepeat()) {
        applied();
      } else if (position > endedAt.get()) {
        failed("an earlier envelope of this stream was refused");
      } else if (checkedSequence != channel.config().sequence()) {
        checkAgain();
      }
    }

    private void checkAgain() {
      try {
        check();
      } catch (Refusal e) {
        finish(e.status(), e.getMessage());
      }
    }

    @Override
    public void applied() {
      finish(Status.SUCCESS, "");
    }

    @Override
    public void refused(Code code) {
      if (code == Code.NO_CHANNEL) {
        finish(Status.BAD_REQUEST, Chains.notJoined(channel.name()));
        return;
      }
      // An outcome has no text, so the same check finds the reason here.
      long before = checkedSequence;
      checkAgain();
      if (checkedSequence == before) {
        finish(
            Status.BAD_REQUEST,
            "the envelope passed the check of this orderer, but not that of the group;"
                + " compare the orderers' clocks");
      }
    }

    @Override
    public void failed(String cause) {
      finish(Status.SERVICE_UNAVAILABLE, cause);
    }

    private void finish(Status status, String info) {
      if (isAnswered()) {
        return;
      }
      if (status != Status.SUCCESS) {
        endedAt.accumulateAndGet(position, Math::min);
      }
      chains.budget.add(-bytes);
      answer.complete(new Answer(status, info, channel.name(), fromClient.type()));
    }
  }
}
