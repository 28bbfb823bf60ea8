package org.remora.ordering.ledger;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.orderer.AtomicBroadcastGrpc;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.hyperledger.fabric.protos.orderer.SeekNewest;
import org.hyperledger.fabric.protos.orderer.SeekPosition;
import org.hyperledger.fabric.protos.orderer.SeekSpecified;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.IoErrors;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.msp.MspException;
import org.remora.ordering.msp.TlsCertificates;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Deliver request to another orderer, on a connection of its own. The blocks come out with
 * consecutive numbers and bounded sizes; their content is unchecked. Thread-safe.
 */
final class Source extends ClientCall.Listener<ByteString> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Source.class);

  /** Fabric's limit for a message, with room for a block's header and metadata. */
  private static final int MESSAGE_BYTES_MAX = 101 << 20;

  private static final int METADATA_BYTES_MAX = 256 << 10;
  private static final int FIELDS_MAX = 1 << 20;
  private static final Metadata.Key<String> VIEW =
      Metadata.Key.of(Ledger.VIEW_HEADER, Metadata.ASCII_STRING_MARSHALLER);
  private static final MethodDescriptor<Envelope, ByteString> DELIVER =
      AtomicBroadcastGrpc.getDeliverMethod().toBuilder(
              AtomicBroadcastGrpc.getDeliverMethod().getRequestMarshaller(), new Raw())
          .build();

  /** The kinds of request, with the number and the size of the messages that may wait in memory. */
  enum Kind {
    /** Each channel reads these from all orderers at once, so also from every liar. */
    SIGNATURES(Ledger.SIGNED_VIEW, 64, 1 << 20),
    /** Fabric 2 answers with whole blocks. */
    HEADERS(Ledger.STORED_VIEW, 1, MESSAGE_BYTES_MAX),
    BLOCKS(Ledger.STORED_VIEW, 1, MESSAGE_BYTES_MAX),
    /** The headers that another ordering service shows to peers, with their signatures. */
    SHOWN_HEADERS("shown", 1, MESSAGE_BYTES_MAX),
    /** The same, but an orderer without a leader answers 503. */
    LIVE_HEADERS("shown", 1, MESSAGE_BYTES_MAX),
    SHOWN_BLOCKS("shown", 1, MESSAGE_BYTES_MAX);

    private final String view;
    private final int ahead;
    private final int bytesMax;

    Kind(String view, int ahead, int bytesMax) {
      this.view = view;
      this.ahead = ahead;
      this.bytesMax = bytesMax;
    }

    private boolean hasData() {
      return this == BLOCKS || this == SHOWN_BLOCKS;
    }
  }

  /**
   * The orderers that may have a channel's blocks, the authorities of their certificates, and the
   * credentials with which this orderer asks them.
   */
  record Orderers(
      Credentials credentials, String channel, List<String> addresses, Set<ByteString> roots) {
    static Orderers of(Credentials credentials, List<ChannelConfig> configs) {
      Set<String> addresses = new LinkedHashSet<>(credentials.moreAddresses());
      Set<ByteString> roots = new LinkedHashSet<>();
      for (ChannelConfig config : configs) {
        addresses.addAll(config.endpoints());
        roots.addAll(config.ordererTlsRoots());
      }
      return new Orderers(credentials, configs.get(0).channel(), List.copyOf(addresses), roots);
    }

    /** As {@link Source#ask}, for a caller that waits in {@link Source#take}. */
    Source ask(String address, Kind kind, long first, long last) throws IOException {
      return Source.ask(this, address, kind, first, last, () -> {});
    }
  }

  /** As the first and the last block of a request, this asks for the newest one. */
  static final long NEWEST = Long.MIN_VALUE;

  private final Kind kind;
  private final Runnable onNews;
  private final ManagedChannel connection;
  private final ClientCall<Envelope, ByteString> call;

  // Guarded by this.
  private final ArrayDeque<Block> arrived = new ArrayDeque<>();
  private long expected;
  private @Nullable String failure;
  private boolean isNotFound;

  /**
   * Asks for the blocks from {@code first} to {@code last}, which is unsigned. Does not block.
   *
   * @param onNews is called after each block, and when the request has failed
   */
  static Source ask(
      Orderers orderers, String address, Kind kind, long first, long last, Runnable onNews)
      throws IOException {
    SeekInfo seek =
        SeekInfo.newBuilder()
            .setStart(position(first))
            .setStop(position(last))
            .setBehavior(
                kind == Kind.SIGNATURES
                    ? SeekInfo.SeekBehavior.BLOCK_UNTIL_READY
                    : SeekInfo.SeekBehavior.FAIL_IF_NOT_READY)
            .setErrorResponse(
                kind == Kind.LIVE_HEADERS
                    ? SeekInfo.SeekErrorResponse.STRICT
                    : SeekInfo.SeekErrorResponse.BEST_EFFORT)
            .setContentType(
                kind.hasData()
                    ? SeekInfo.SeekContentType.BLOCK
                    : SeekInfo.SeekContentType.HEADER_WITH_SIG)
            .build();
    Envelope request =
        ParsedEnvelope.sign(
            orderers.credentials.signer().get(),
            HeaderType.DELIVER_SEEK_INFO,
            orderers.channel,
            seek.toByteString(),
            Instant.now(),
            orderers.credentials.tlsCertHash().get());
    Source source = new Source(connect(orderers, address, kind), kind, first, onNews);
    Metadata headers = new Metadata();
    headers.put(VIEW, kind.view);
    source.call.start(source, headers);
    source.call.request(kind.ahead);
    source.call.sendMessage(request);
    return source;
  }

  private Source(ManagedChannel connection, Kind kind, long first, Runnable onNews) {
    this.connection = connection;
    this.kind = kind;
    this.onNews = onNews;
    expected = first;
    call = connection.newCall(DELIVER, CallOptions.DEFAULT);
  }

  private static SeekPosition position(long number) {
    if (number == NEWEST) {
      return SeekPosition.newBuilder().setNewest(SeekNewest.getDefaultInstance()).build();
    }
    return SeekPosition.newBuilder()
        .setSpecified(SeekSpecified.newBuilder().setNumber(number))
        .build();
  }

  private static ManagedChannel connect(Orderers orderers, String address, Kind kind)
      throws IOException {
    int colon = address.lastIndexOf(':');
    if (colon <= 0 || !address.substring(colon + 1).matches("\\d{1,5}")) {
      throw new IOException("the address is not of the form host:port");
    }
    try {
      return Grpc.newChannelBuilderForAddress(
              address.substring(0, colon).replaceAll("^\\[|]$", ""),
              Integer.parseInt(address.substring(colon + 1)),
              orderers.credentials.tls().apply(readable(orderers.roots)))
          .maxInboundMessageSize(kind.bytesMax)
          .keepAliveTime(2, TimeUnit.MINUTES) // Fabric allows one ping a minute
          .disableRetry()
          .disableServiceConfigLookUp()
          .build();
    } catch (IllegalArgumentException | UncheckedIOException e) {
      throw new IOException("cannot set up a connection: " + e.getMessage(), e);
    }
  }

  /** Skips what is no certificate, so that one organisation's entry cannot stop all connections. */
  private static List<X509Certificate> readable(Set<ByteString> pems) {
    List<X509Certificate> roots = new ArrayList<>();
    for (ByteString pem : pems) {
      try {
        roots.addAll(TlsCertificates.decode(pem));
      } catch (MspException e) {
        LOG.debug("skipping a TLS authority of an orderer organisation: {}", e.getMessage());
      }
    }
    return roots;
  }

  /** The next block; null if it has not arrived yet. */
  synchronized @Nullable Block peek() throws IOException {
    if (arrived.isEmpty() && failure != null) {
      throw new IOException(failure);
    }
    return arrived.peek();
  }

  /** Whether the request has ended with the answer 404. */
  synchronized boolean isNotFound() {
    return isNotFound;
  }

  /** Drops the block that {@link #peek} has returned. */
  void pop() {
    synchronized (this) {
      arrived.poll();
    }
    call.request(1);
  }

  /** Waits for the next block until a time of {@link System#nanoTime}. */
  Block take(long deadline) throws IOException, TimeoutException, InterruptedException {
    Block block;
    synchronized (this) {
      while ((block = peek()) == null) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          String name = expected == NEWEST ? "the newest block" : "block " + expected;
          throw new TimeoutException("it is too slow: " + name + " did not come in time");
        }
        TimeUnit.NANOSECONDS.timedWait(this, left);
      }
    }
    pop();
    return block;
  }

  @Override
  public void onMessage(ByteString message) {
    try {
      Block block = parse(message);
      synchronized (this) {
        long number = block.getHeader().getNumber();
        if (number != expected && expected != NEWEST) {
          throw new IOException("it sent block " + number + " in place of " + expected);
        }
        if (failure == null) {
          expected = number + 1;
          arrived.add(block);
          notifyAll();
        }
      }
      onNews.run();
    } catch (IOException e) {
      fail(IoErrors.reason(e));
    }
  }

  /** Copies only the known fields, so that nothing of a liar's gets into the files. */
  private Block parse(ByteString message) throws IOException {
    countFields(message, 2);
    DeliverResponse response = DeliverResponse.parseFrom(message);
    if (!response.hasBlock()) {
      synchronized (this) {
        isNotFound |= failure == null && response.getStatusValue() == 404;
      }
      throw new IOException("it answers " + response.getStatusValue() + " " + response.getStatus());
    }
    Block sent = response.getBlock();
    BlockHeader header = sent.getHeader();
    if (Math.max(header.getPreviousHash().size(), header.getDataHash().size()) > 32
        || sent.getMetadata().getSerializedSize() > METADATA_BYTES_MAX) {
      throw new IOException("block " + header.getNumber() + " has an oversized header or metadata");
    }
    Block.Builder block = Block.newBuilder();
    block
        .getHeaderBuilder()
        .setNumber(header.getNumber())
        .setPreviousHash(header.getPreviousHash())
        .setDataHash(header.getDataHash());
    if (sent.getMetadata().getMetadataCount() > 0) {
      block.getMetadataBuilder().addMetadata(sent.getMetadata().getMetadata(0));
    }
    if (kind.hasData()) {
      block.getDataBuilder().addAllData(sent.getData().getDataList());
    }
    return block.build();
  }

  /** Refuses a message of countless tiny fields, which would take many times its size in memory. */
  private static int countFields(ByteString message, int depth) throws IOException {
    CodedInputStream in = message.newCodedInput();
    in.enableAliasing(true);
    int count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int type = WireFormat.getTagWireType(tag);
      if (type == WireFormat.WIRETYPE_START_GROUP || ++count > FIELDS_MAX) {
        throw new IOException("it sent a message that is no block");
      } else if (type == WireFormat.WIRETYPE_LENGTH_DELIMITED && depth > 0) {
        count += countFields(in.readBytes(), depth - 1);
      } else {
        in.skipField(tag);
      }
    }
    return count;
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    Throwable cause = status.getCause();
    while (cause != null && cause.getCause() != null) {
      cause = cause.getCause();
    }
    String detail = cause == null ? status.getDescription() : cause.getMessage();
    // The other side chooses this text, and it goes into the log.
    String text = detail == null ? "" : ": " + detail.replaceAll("\\p{Cntrl}", " ");
    fail(
        "the stream ended with %s%s"
            .formatted(status.getCode(), text.substring(0, Math.min(text.length(), 300))));
  }

  private void fail(String why) {
    synchronized (this) {
      if (failure != null) {
        return;
      }
      failure = why;
      notifyAll();
    }
    connection.shutdownNow();
    onNews.run();
  }

  @Override
  public void close() {
    fail("the request was cancelled");
  }

  /** Leaves a response unparsed, so that {@link #countFields} can see it first. */
  private static final class Raw implements MethodDescriptor.Marshaller<ByteString> {
    @Override
    public InputStream stream(ByteString value) {
      return value.newInput();
    }

    @Override
    public ByteString parse(InputStream stream) {
      try {
        return UnsafeByteOperations.unsafeWrap(stream.readAllBytes());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
