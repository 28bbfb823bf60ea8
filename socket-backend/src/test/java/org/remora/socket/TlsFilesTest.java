package org.remora.socket;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

/** Members on real sockets, with the files of {@code openssl/make.sh}. */
@Integration
class TlsFilesTest extends SocketScene {
  private static final Path OPENSSL = Path.of("src/test/resources/openssl");
  private static final char[] NONE = {};

  @TempDir Path directory;

  @Test
  void aProcessWithAKeyStoreOfOpenSslWritesToAMemoryWithPemFiles() throws Exception {
    SocketProcess process =
        start(TlsSecurity.ofKeyStore(OPENSSL.resolve("certfile.p12"), "remora".toCharArray()));
    process.define(1, SLOTS);
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    process.execute(() -> process.memory(1).write(SLOTS, 0, Value.of("red"), ended::complete));
    assertThat(ended.get(30, TimeUnit.SECONDS)).isEqualTo(Outcome.ACK);
  }

  @Test
  void aRunningProcessPresentsItsRenewedCertificate() throws Exception {
    for (String file : List.of("process-1.crt", "process-1.key", "ca.crt")) {
      Files.copy(OPENSSL.resolve(file), directory.resolve(file));
    }
    Endpoint at = freePort();
    open(
        SocketProcess.of(
                1,
                new SocketProcess.Group(List.of(at), List.of(freePort())),
                TlsSecurity.ofDirectory(directory, "process-1", NONE))
            .start());
    SSLContext client = TlsSecurity.ofDirectory(OPENSSL, "client", NONE).context("process");
    Certificate first = presented(client, at);
    Files.copy(
        OPENSSL.resolve("renewed.crt"), directory.resolve("process-1.crt"), REPLACE_EXISTING);
    await("the renewed certificate")
        .until(() -> presented(client, at), seen -> !seen.equals(first));
  }

  @Test
  void aRefusedPeerGetsAnAlert() throws Exception {
    MemoryHost host =
        open(
            MemoryHost.of(1, ANYWHERE, TlsSecurity.ofDirectory(OPENSSL, "memory-1", NONE)).start());
    try (SSLSocket socket = connect(SSLContext.getDefault(), host.endpoint())) {
      // The server refuses this at the first message, so no later one can cause a reset.
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThatThrownBy(socket::startHandshake).hasMessageContaining("protocol_version");
    }
  }

  @Test
  void aDirectoryWithoutTheMemberNamesBothForms() {
    assertThatThrownBy(() -> TlsSecurity.ofDirectory(OPENSSL, "memory-2", NONE))
        .hasMessageContaining("memory-2.crt: no such file, and no memory-2.p12")
        .hasMessageContaining("lacks the certificate of memory-2");
  }

  private SocketProcess start(TlsSecurity security) throws Exception {
    MemoryHost host =
        open(
            MemoryHost.of(1, ANYWHERE, TlsSecurity.ofDirectory(OPENSSL, "memory-1", NONE)).start());
    return open(
        SocketProcess.of(
                1, new SocketProcess.Group(List.of(ANYWHERE), List.of(host.endpoint())), security)
            .start());
  }

  private static Certificate presented(SSLContext client, Endpoint server) throws IOException {
    try (SSLSocket socket = connect(client, server)) {
      socket.startHandshake();
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  private static SSLSocket connect(SSLContext client, Endpoint server) throws IOException {
    Socket socket = client.getSocketFactory().createSocket(server.host(), server.port());
    socket.setSoTimeout(30_000);
    return (SSLSocket) socket;
  }
}
