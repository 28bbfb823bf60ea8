package org.remora.ordering.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.hyperledger.fabric.protos.orderer.SeekPosition;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.chain.Channel;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.Blocks;
import org.remora.ordering.ledger.Ledger;
import org.remora.ordering.ledger.LedgerStatus;

/**
 * One call of Deliver. It answers one seek after the other, each with blocks and a status. Any
 * status but 200 ends the call. The protocol has no field for the cause, so that goes into the log
 * and into the message of the gRPC status.
 *
 * <p>A block is read only when the previous one has left. So a slow reader holds one block, and no
 * thread.
 */
final class DeliverStream extends RequestStream {
  /** The blocks of one step, after which other streams get their turn. */
  private static final int SHARE = 32;

  /** A seek is about 1 KiB, mostly its creator's certificate. */
  private static final int SEEK_BYTES_MAX = 64 << 10;

  private final Channels channels;
  private final Metrics metrics;
  private final OrdererSettings settings;

  /** Set if another orderer asks: see {@link Ledger#VIEW_HEADER}. */
  private final @Nullable String view;

  private @Nullable Seek seek;

  /** The channel of the present request, once it is known to exist. */
  private @Nullable String counted;

  DeliverStream(
      ServerCall<ByteString, ByteString> call,
      Executor pool,
      Channels channels,
      Metrics metrics,
      OrdererSettings settings,
      @Nullable String view) {
    super(call, pool);
    this.channels = channels;
    this.metrics = metrics;
    this.settings = settings;
    this.view = view;
    metrics.opened.of().count();
  }

  @Override
  void step() {
    if (call.isReady()) {
      account.holdBlock(0);
    }
    try {
      ByteString request = seek == null && !channels.isStarting() ? inbox.poll() : null;
      if (request != null) {
        seek = begin(request);
        account.release(request.size());
      }
      if (seek != null && seek.send()) {
        finish(Status.SUCCESS);
        call.request(1);
      }
      if (seek == null && isDrained()) {
        close(io.grpc.Status.OK);
      }
    } catch (Refusal refusal) {
      // Orderers ask each other for blocks that may not be there, and log the answers themselves.
      String why = channels.refused(call, refusal.status(), refusal.getMessage(), view != null);
      finish(refusal.status());
      close(io.grpc.Status.OK.withDescription(why));
    }
  }

  private void finish(Status status) {
    forgetSeek(status == Status.SUCCESS);
    call.sendMessage(DeliverResponse.newBuilder().setStatus(status).build().toByteString());
  }

  private void forgetSeek(boolean succeeded) {
    if (counted != null) {
      metrics.completed.of(counted, "block", "false", Boolean.toString(succeeded)).count();
    }
    if (seek != null) {
      seek.unwatch.run();
    }
    counted = null;
    seek = null;
  }

  @Override
  void ended() {
    forgetSeek(false);
    metrics.closed.of().count();
  }

  private Seek begin(ByteString bytes) throws Refusal {
    if (bytes.size() > SEEK_BYTES_MAX) {
      throw Refusal.bad("a Deliver request may have at most " + SEEK_BYTES_MAX + " bytes");
    }
    ParsedEnvelope request = ParsedEnvelope.of(Channels.envelope(bytes));
    checkTime(request.timestamp());
    checkBinding(request.header().getTlsCertHash());
    Channel channel = channels.toRead(request.channel(), view != null);
    counted = channel.name();
    metrics.received.of(channel.name(), "block", "false").count();
    return new Seek(request, Refusal.parse(SeekInfo.getDefaultInstance(), request.data()), channel);
  }

  /** Together with {@link #checkBinding}, this limits the replay of a copied request. */
  private void checkTime(@Nullable Instant sent) throws Refusal {
    Instant now = Instant.now();
    Duration window = settings.limits().timeWindow();
    if (sent == null) {
      throw Refusal.bad("the request has no timestamp");
    } else if (Duration.between(sent, now).abs().compareTo(window) > 0) {
      throw Refusal.bad(
          "the request's time %s is more than %s seconds from this orderer's time %s"
              .formatted(sent, window.toSeconds(), now));
    }
  }

  private void checkBinding(ByteString claimed) throws Refusal {
    OrdererSettings.Tls tls = settings.clients().tls();
    if (tls == null || !tls.mutual()) {
      return;
    }
    try {
      SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      if (!Certificates.hash(Objects.requireNonNull(session).getPeerCertificates()[0])
          .equals(claimed)) {
        throw Refusal.bad(
            claimed.isEmpty()
                ? "this orderer uses mutual TLS, so the request needs a tls_cert_hash"
                : "the request's tls_cert_hash is not that of the connection's client certificate");
      }
    } catch (SSLPeerUnverifiedException e) {
      throw Refusal.bad("the connection has no client certificate");
    }
  }

  /** The field {@code block} of a {@code DeliverResponse}, made without parsing the block. */
  private static ByteString response(ByteString block) throws IOException {
    byte[] head = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(block.size())];
    CodedOutputStream out = CodedOutputStream.newInstance(head);
    out.writeTag(DeliverResponse.BLOCK_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(block.size());
    return UnsafeByteOperations.unsafeWrap(head).concat(block);
  }

  /** A request that is being answered. Its numbers are unsigned. */
  private final class Seek {
    private final ParsedEnvelope request;
    private final SeekInfo info;
    private final Ledger ledger;
    private final Blocks blocks;
    private final Metrics.Series sent;
    private final Runnable unwatch;
    private boolean hasRange;
    private long next;
    private long last;
    private @Nullable ChannelConfig checkedWith;
    private Instant expiry = Instant.MIN;

    Seek(ParsedEnvelope request, SeekInfo info, Channel channel) throws Refusal {
      this.request = request;
      this.info = info;
      ledger = channel.ledger().orElseThrow();
      blocks = ledger.blocks(view);
      sent = metrics.sent.of(channel.name(), "block", "false");
      check();
      account.authorise();
      unwatch = ledger.watch(DeliverStream.this::wake);
    }

    /**
     * Whether the request needs the channel's height, and the ledger is still being opened or
     * fetched. Its last block may be very old then, and so name an old configuration.
     */
    private boolean awaitsHeight() {
      boolean needsHeight =
          info.getStart().hasNewest()
              || info.getStart().hasNextCommit()
              || info.getStop().hasNewest();
      return needsHeight
          && ledger.status().state() == LedgerStatus.State.ONBOARDING
          && (!isBestEffort() || blocks.height() == 0);
    }

    /** Sets the first and the last block. Returns false if that has to wait. */
    private boolean findRange() throws Refusal {
      if (awaitsHeight()) {
        check();
        if (info.getBehavior() == SeekInfo.SeekBehavior.FAIL_IF_NOT_READY) {
          throw Refusal.unavailable(
              "this orderer is still loading the blocks of channel " + request.channel());
        }
        refuseUnlessBestEffort(ledger.delay());
        return false;
      }
      long height = blocks.height();
      next = first(info.getStart(), height);
      last = last(info.getStop(), height);
      if (Long.compareUnsigned(next, height) > 0) {
        throw notYet(height);
      } else if (Long.compareUnsigned(last, next) < 0) {
        throw Refusal.bad("the stop " + last + " is before the start " + next);
      }
      hasRange = true;
      return true;
    }

    private long first(SeekPosition start, long height) throws Refusal {
      return switch (start.getTypeCase()) {
        case OLDEST -> 0;
        case NEWEST -> Math.max(height - 1, 0);
        case SPECIFIED -> start.getSpecified().getNumber();
        case NEXT_COMMIT -> height;
        case TYPE_NOT_SET -> throw Refusal.bad("the request has no start");
      };
    }

    private long last(SeekPosition stop, long height) throws Refusal {
      return switch (stop.getTypeCase()) {
        case OLDEST, NEXT_COMMIT -> next; // as in Fabric: one block
        case NEWEST -> Math.max(height - 1, 0);
        case SPECIFIED -> stop.getSpecified().getNumber();
        case TYPE_NOT_SET -> throw Refusal.bad("the request has no stop");
      };
    }

    private Refusal notYet(long height) {
      String cause = ledger.status().cause();
      return new Refusal(
          Status.NOT_FOUND,
          "this orderer does not have block %s of channel %s: its height is %s%s"
              .formatted(
                  Long.toUnsignedString(next),
                  request.channel(),
                  height,
                  cause.isEmpty() ? "" : " (" + cause + ")"));
    }

    /** Checks that the channel is still there, and that the client may still read it. */
    private void check() throws Refusal {
      Channel channel = channels.toRead(request.channel(), view != null);
      LedgerStatus status = ledger.status();
      if (!channel.ledger().orElseThrow().equals(ledger)) {
        throw new Refusal(
            Status.NOT_FOUND,
            "channel " + channel.name() + " was removed, and another one has its name now");
      }
      ChannelConfig config = channel.config();
      Instant now = Instant.now();
      if (!config.equals(checkedWith) || (settings.checksExpiry() && !now.isBefore(expiry))) {
        expiry = Admission.checkReader(config, request, settings.checksExpiry() ? now : null);
        checkedWith = config;
      }
      if (status.state() == LedgerStatus.State.FAILED) {
        throw Refusal.unavailable(status.cause());
      }
      refuseUnlessBestEffort(channels.halt());
    }

    private boolean isBestEffort() {
      return info.getErrorResponse() == SeekInfo.SeekErrorResponse.BEST_EFFORT;
    }

    private void refuseUnlessBestEffort(String cause) throws Refusal {
      if (!cause.isEmpty() && !isBestEffort()) {
        throw Refusal.unavailable(cause);
      }
    }

    /** Sends blocks while the client takes them. Returns whether the last one is sent. */
    boolean send() throws Refusal {
      if (!hasRange && !findRange()) {
        return false;
      }
      for (int count = 0; count < SHARE; count++) {
        // The height comes first. The check then uses a configuration as new as any block below it.
        long height = blocks.height();
        check();
        if (next == height && info.getBehavior() == SeekInfo.SeekBehavior.FAIL_IF_NOT_READY) {
          throw notYet(height);
        } else if (next == height) {
          // A peer of a Raft-type channel would wait here for good, while the others go on.
          refuseUnlessBestEffort(ledger.delay());
          return false;
        } else if (!call.isReady()) {
          return false;
        }
        try {
          boolean headerOnly = info.getContentType() == SeekInfo.SeekContentType.HEADER_WITH_SIG;
          ByteString block = blocks.read(next, headerOnly);
          if (!account.holdBlock(block.size())) {
            return false;
          }
          call.sendMessage(response(block));
        } catch (IOException e) {
          throw Refusal.unavailable(String.valueOf(e.getMessage()));
        }
        sent.count();
        if (next++ == last) {
          return true;
        }
      }
      wake();
      return false;
    }
  }
}
