package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.AtomicBroadcastGrpc;
import org.hyperledger.fabric.protos.orderer.BroadcastResponse;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;

/**
 * A TLS connection to one orderer on the loopback. Thread-safe; each call belongs to one thread.
 */
final class Client implements AutoCloseable {
  /** The longest wait for anything. It only ends a run that hangs. */
  static final Duration TIMEOUT = Duration.ofMinutes(4);

  private final ManagedChannel connection;

  Client(int port, Path authority) throws IOException {
    this("127.0.0.1", port, authority);
  }

  Client(String host, int port, Path authority) throws IOException {
    connection =
        Grpc.newChannelBuilderForAddress(
                host,
                port,
                TlsChannelCredentials.newBuilder().trustManager(authority.toFile()).build())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .proxyDetector(address -> null)
            .build();
  }

  /** The answers to one seek. */
  record Delivery(List<Block> blocks, Status status) {}

  /** An open stream, with blocking reads. */
  static final class Call<R> implements AutoCloseable {
    private final ClientCall<Envelope, R> call;
    private final BlockingQueue<Optional<R>> answers = new LinkedBlockingQueue<>();
    private volatile io.grpc.Status end = io.grpc.Status.UNKNOWN;

    private Call(ClientCall<Envelope, R> call) {
      this.call = call;
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(R answer) {
              answers.add(Optional.of(answer));
            }

            @Override
            public void onClose(io.grpc.Status status, Metadata trailers) {
              end = status;
              answers.add(Optional.empty());
            }
          },
          new Metadata());
      call.request(Integer.MAX_VALUE);
    }

    void send(Envelope envelope) {
      call.sendMessage(envelope);
    }

    /** The next answer, or empty if the stream has ended or broken. */
    Optional<R> next() throws InterruptedException {
      Optional<R> answer = answers.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (answer == null) {
        throw new AssertionError("no answer within " + TIMEOUT.toSeconds() + " s");
      }
      return answer;
    }

    Optional<R> nextWithoutTimeout() throws InterruptedException {
      return answers.take();
    }

    R require() throws InterruptedException {
      return next().orElseThrow(() -> new AssertionError("the stream has ended: " + end));
    }

    @Override
    public void close() {
      call.cancel("the client is done", null);
    }
  }

  private <R> Call<R> open(MethodDescriptor<Envelope, R> method) {
    // Without this, gRPC would notice a restarted orderer only after a growing pause.
    connection.resetConnectBackoff();
    return new Call<>(connection.newCall(method, CallOptions.DEFAULT));
  }

  Call<BroadcastResponse> broadcast() {
    return open(AtomicBroadcastGrpc.getBroadcastMethod());
  }

  /** Sends envelopes on one stream. Returns fewer answers if the stream ends early. */
  List<BroadcastResponse> broadcast(List<Envelope> envelopes) throws InterruptedException {
    try (Call<BroadcastResponse> call = broadcast()) {
      envelopes.forEach(call::send);
      List<BroadcastResponse> answers = new ArrayList<>();
      while (answers.size() < envelopes.size()) {
        Optional<BroadcastResponse> answer = call.next();
        if (answer.isEmpty()) {
          break;
        }
        answers.add(answer.get());
      }
      return answers;
    }
  }

  /** Sends envelopes on one stream, and requires the answer 200 to each. */
  void submit(List<Envelope> envelopes) throws InterruptedException {
    assertThat(broadcast(envelopes))
        .allMatch(answer -> answer.getStatus() == Status.SUCCESS)
        .hasSize(envelopes.size());
  }

  Status send(Envelope envelope) throws InterruptedException {
    try (Call<BroadcastResponse> call = broadcast()) {
      call.send(envelope);
      return call.require().getStatus();
    }
  }

  Call<DeliverResponse> follow(Envelope seek) {
    Call<DeliverResponse> call = open(AtomicBroadcastGrpc.getDeliverMethod());
    call.send(seek);
    return call;
  }

  /** Reads up to the status. A broken stream has the status UNKNOWN. */
  Delivery deliver(Envelope seek) throws InterruptedException {
    try (Call<DeliverResponse> call = follow(seek)) {
      List<Block> blocks = new ArrayList<>();
      while (true) {
        DeliverResponse answer = call.next().orElse(DeliverResponse.getDefaultInstance());
        if (!answer.hasBlock()) {
          return new Delivery(blocks, answer.getStatus());
        }
        blocks.add(answer.getBlock());
      }
    }
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }
}
