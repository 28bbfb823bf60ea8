package org.remora.tests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.socket.Endpoint;
import org.remora.socket.Identity;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.SocketProcess;
import org.remora.socket.TlsSecurity;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** A process whose memory 1 is a mock host in the test's thread. */
@Integration
class LyingSocketHostTest {
  private static final byte[] KEY = new byte[32];
  private static final Security KEYS = PreSharedKeys.ofPairs(Map.of(Identity.memory(1), KEY));
  private static final int MILLIS_MAX = 30_000;

  private SplittableRandom random;

  private static SocketProcess start(ServerSocket host, Security security) throws IOException {
    host.setSoTimeout(MILLIS_MAX);
    host.setReceiveBufferSize(4_096);
    host.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    var group =
        new SocketProcess.Group(
            List.of(Endpoint.tcp("127.0.0.1", 0)),
            List.of(Endpoint.tcp("127.0.0.1", host.getLocalPort())));
    return SocketProcess.of(1, group, security).start();
  }

  /** The next frame, from its type on. */
  private static ByteBuffer next(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    return ByteBuffer.wrap(frame);
  }

  private static byte[] frame(int type, int sequence, Value body) {
    return new ValueWriter()
        .putInt(Wire.COUNTED_BYTES + body.length())
        .putByte(type)
        .putInt(sequence)
        .putBytes(body)
        .toValue()
        .toBytes();
  }

  private static void admit(Socket socket, long incarnation) throws IOException {
    socket.setSoTimeout(MILLIS_MAX);
    socket.setTcpNoDelay(true);
    ByteBuffer first = next(socket);
    Value hello = Value.copyOf(first, Wire.COUNTED_BYTES, first.limit() - Wire.COUNTED_BYTES);
    var challenge =
        new Handshake.Challenge(
                Value.of(new byte[32]),
                incarnation,
                Persistence.NONE,
                OptionalLong.empty(),
                Value.EMPTY)
            .proven(socket instanceof SSLSocket ? null : KEY, hello);
    socket.getOutputStream().write(frame(Wire.CHALLENGE, 0, challenge.encode()));
    next(socket);
    socket
        .getOutputStream()
        .write(frame(Wire.READY, 0, new ValueWriter().putInt(1 << 30).toValue()));
  }

  private byte[] answer(ByteBuffer request, boolean lies) {
    int type = request.get(0);
    ValueWriter body = new ValueWriter().putByte(Wire.ACK);
    if (type == Wire.WISH) {
      body.putLong(random.nextLong());
    } else if (type == Wire.READ_RANGE_AT) {
      int skew = lies && random.nextInt(4) == 0 ? 1 : 0;
      for (int left = request.getInt(13) + skew * random.nextInt(-1, 2); left > 0; left--) {
        int bytes = random.nextInt(HostFuzzing.REGION.registerBytes() << skew);
        body.putInt(bytes).putBytes(Value.of(new byte[bytes]));
      }
    }
    return frame(type | Wire.ANSWER, request.getInt(1), body.toValue());
  }

  /** Serves one connection until it ends, or has no request for a moment. */
  private void serve(ServerSocket host, boolean lies) throws IOException {
    try (Socket socket = host.accept()) {
      admit(socket, 7);
      socket.setSoTimeout(10);
      while (true) {
        byte[] answer = answer(next(socket), lies);
        for (byte[] sent : lies ? HostFuzzing.garble(answer, random) : List.of(answer)) {
          socket.getOutputStream().write(sent);
        }
      }
    } catch (EOFException | SocketException | SocketTimeoutException ended) {
      // The process connects again.
    }
  }

  @Test
  void everyOperationEndsOnceAndWithinItsRegionWhateverTheHostAnswers() throws IOException {
    List<Outcome> outcomes = new ArrayList<>();
    for (int run = Integer.getInteger("remora.test.runs", 100); run > 0; run--) {
      random = new SplittableRandom(Seeds.SEED + run);
      try (ServerSocket host = new ServerSocket();
          SocketProcess process = start(host, KEYS)) {
        HostFuzzing operations = new HostFuzzing(process, random.split());
        for (int connections = 0; !operations.isDone(); connections++) {
          assertThat(connections).isLessThan(100);
          serve(host, connections == 0);
        }
        outcomes.addAll(operations.outcomes());
      }
    }
    assertThat(outcomes).contains(Outcome.ACK, Outcome.UNKNOWN);
  }

  @Test
  void aHostWithoutAnIncarnationIsLeft() throws IOException {
    try (ServerSocket host = new ServerSocket();
        SocketProcess process = start(host, KEYS);
        Socket socket = host.accept()) {
      assertThatThrownBy(() -> admit(socket, 0)).isInstanceOf(EOFException.class);
      assertThat(process.failure()).isEmpty();
    }
  }

  private static ServerSocket withCertificateOf(Identity member) throws IOException {
    return ((TlsSecurity) SocketTransport.certified(member))
        .context()
        .getServerSocketFactory()
        .createServerSocket();
  }

  @Test
  void noOtherMemberPassesForTheHost() throws IOException {
    for (Identity other : List.of(Identity.memory(2), Identity.process(1))) {
      try (ServerSocket host = withCertificateOf(other);
          SocketProcess process = start(host, SocketTransport.certified(Identity.process(1)));
          Socket socket = host.accept()) {
        assertThatThrownBy(() -> admit(socket, 7)).isInstanceOf(IOException.class);
        assertThat(process.memory(1).incarnation()).isZero();
      }
    }
  }

  @Test
  void aHostThatUpdatesKeysAndReadsNothingIsLeft() throws Exception {
    Region large = Region.fenced(0, "large", 1, 0, 1, 1 << 16);
    try (ServerSocket host = withCertificateOf(Identity.memory(1));
        SocketProcess process = start(host, SocketTransport.certified(Identity.process(1)));
        SSLSocket socket = (SSLSocket) host.accept()) {
      admit(socket, 7);
      assertThatThrownBy(
              () -> {
                for (int round = 0; round < 1_000; round++) {
                  process.execute(() ->
                      process
                          .memory(1)
                          .at(1)
                          .write(large, 0, Value.of(new byte[1 << 16]), outcome -> {}));
                  socket.startHandshake(); // in TLS 1.3, a request for a key update
                  CompletableFuture<Boolean> turned = new CompletableFuture<>();
                  process.execute(
                      () -> process.clock().after(1_000_000, () -> turned.complete(true)));
                  assertThat(turned).succeedsWithin(Duration.ofMillis(MILLIS_MAX));
                }
              })
          .isInstanceOf(IOException.class);
      assertThat(process.failure()).isEmpty();
    }
  }
}
