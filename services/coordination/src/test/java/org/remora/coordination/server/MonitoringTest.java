package org.remora.coordination.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.WireClient;
import org.remora.socket.Durability;

/** What monitors may read, and what they find. */
class MonitoringTest {
  private static final String REFUSED = "not in the whitelist";
  private static final CoordinationSettings SECURED =
      CoordinationSettings.DEFAULT.withRequiredSchemes(Set.of("digest"));

  private LocalCoordination service;

  private void start(CoordinationSettings settings) throws IOException {
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    service = LocalCoordination.start(any, null, Durability.Policy.NONE, settings);
  }

  @AfterEach
  void stop() {
    service.close();
  }

  private String ask(String word) throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(service.address());
      socket.getOutputStream().write(word.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private Map<String, Object> command(String name) {
    return service.server().command(name).join();
  }

  @Test
  void hiddenSessionsAreShownAtNeitherPort() throws IOException {
    start(CoordinationSettings.DEFAULT.withSessionsHidden(true));
    try (WireClient client = WireClient.open(service.address())) {
      client.sync();
      for (String word : List.of("cons", "dump", "wchc", "wchp")) {
        assertThat(ask(word)).contains(REFUSED);
        assertThat(command(word).get("error")).asString().contains(REFUSED);
      }
      assertThat(ask("stat")).contains("Clients:\n\n", "Mode: standalone");
      assertThat(command("stat")).containsEntry("connections", List.of());
    }
  }

  @Test
  void aWhitelistShowsHiddenSessions() throws IOException {
    start(CoordinationSettings.DEFAULT.withSessionsHidden(true).withCommands(Set.of("*")));
    assertThat(ask("dump")).contains("SessionTracker dump");
    assertThat(ask("stat")).contains("queued=");
  }

  @Test
  void aServerThatRequiresLoginsShowsNeitherSessionsNorPaths() throws IOException {
    start(SECURED);
    for (String word : List.of("cons", "dump", "wchc", "wchp")) {
      assertThat(ask(word)).contains(REFUSED);
      assertThat(command(word).get("error")).asString().contains(REFUSED);
    }
    assertThat(ask("mntr")).contains("zk_znode_count\t4\n");
  }

  @Test
  void onlyListedCommandsAreAnswered() throws IOException {
    start(SECURED.withCommands(Set.of("dump")));
    assertThat(ask("dump")).startsWith("SessionTracker dump");
    assertThat(ask("srvr")).contains("Mode: standalone");
    assertThat(ask("isro")).isEqualTo("rw");
    assertThat(List.of(ask("ruok"), ask("mntr"), ask("dirs")))
        .allMatch(text -> text.contains(REFUSED));
    assertThat(command("monitor")).containsEntry("znode_count", 4);
    assertThat(command("stat_reset").get("error")).asString().contains(REFUSED);
  }

  @Test
  void theFiguresFollowWhatAClientDoes() throws IOException {
    start(CoordinationSettings.DEFAULT.withCommands(Set.of("*")));
    try (WireClient client = WireClient.open(service.address())) {
      client.create("/lock", "x".repeat(1_000), WireClient.EPHEMERAL);
      client.read(Ops.GET_DATA, "/lock", true);
      assertThat(ask("cons"))
          .containsPattern(
              "\\[1]\\(queued=0,recved=3,sent=3,sid=0x1,lop=GETD,est=\\d{13},to=10000,lcxid=0x2,"
                  + "lzxid=0x2,lresp=-?\\d+,llat=\\d+,minlat=\\d+,avglat=\\d+,maxlat=\\d+\\)");
      assertThat(ask("mntr"))
          .contains("zk_cnt_readlatency\t1\n", "zk_cnt_updatelatency\t1\n")
          .contains("zk_max_client_response_size\t1092\n", "zk_ephemerals_count\t1\n");
      assertThat(command("dump"))
          .containsEntry("session_id_to_ephemeral_paths", Map.of("1", List.of("/lock")));
      assertThat(command("watches_by_path"))
          .containsEntry("path_to_session_ids", Map.of("/lock", List.of(1L)));
      assertThat(command("wchs")).containsEntry("num_total_watches", 1);
      assertThat(command("conf")).containsEntry("tick_time", 2_000);
      for (String name : CoordinationServer.commands()) {
        assertThat(command(name)).containsEntry("command", name).containsEntry("error", null);
      }
    }
  }
}
