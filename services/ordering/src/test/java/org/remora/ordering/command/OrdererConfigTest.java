package org.remora.ordering.command;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.spi.OrderingModule.Setting;
import org.remora.group.GroupException;
import org.remora.group.config.GroupFile;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.OrdererSettings.Limits;
import org.remora.ordering.OrdererSettings.Port;
import org.remora.ordering.OrdererSettings.Tls;

/** Only reads settings: nothing listens on the addresses in this test. */
class OrdererConfigTest {
  private static final String GROUP =
      """
      service: ordering
      directory: data
      key-file: key
      memories: [{listen: "tcp:127.0.0.1:1"}]
      replicas: [{listen: "tcp:127.0.0.1:2"}]
      """;

  /** Every setting that the orderers of Fabric 2.5 and 3.1 have. */
  private static final String ALL =
      """
      ---
      General:
        ListenAddress: 0.0.0.0
        ListenPort: 7051
        TLS: &tls
          Enabled: true
          PrivateKey: a.key
          Certificate: a.crt
          RootCAs:
            - ca.crt
          ClientAuthRequired: false
          ClientRootCAs:
          TLSHandshakeTimeShift: 1h
        Keepalive: {ServerMinInterval: 30s, ServerInterval: 1h30m, ServerTimeout: 1.5s}
        Backoff: {BaseDelay: 1s, Multiplier: 1.6, MaxDelay: 2m}
        ConnectionTimeout: 5s
        MaxRecvMsgSize: 2000000
        MaxSendMsgSize: 2000000
        Throttling: {Rate: 0, InactivityTimeout: 5s}
        Cluster: {SendBufferSize: 100, ClientCertificate: b.crt, ClientPrivateKey: b.key,
          RootCAs: [b.crt], ListenPort: 1, ListenAddress: a, ServerCertificate: x, ServerPrivateKey: x,
          DialTimeout: 5s, RPCTimeout: 7s, ReplicationBufferSize: 1, ReplicationPullTimeout: 5s,
          ReplicationRetryTimeout: 5s, ReplicationBackgroundRefreshInterval: 5m, ReplicationMaxRetries: 1,
          ReplicationPolicy: simple, CertExpirationWarningThreshold: 1h, TLSHandshakeTimeShift: 1h}
        BootstrapMethod: none
        BootstrapFile: genesisblock
        LocalMSPDir: msp
        LocalMSPID: SampleOrg
        Profile: {Enabled: false, Address: "0.0.0.0:6060"}
        BCCSP:
          Default: SW
          SW: {Hash: SHA2, Security: 256, FileKeyStore: {KeyStore: }}
          PKCS11: {Library: x, Label: x, Pin: secret, Hash: , Security: , FileKeyStore: {KeyStore: }}
        Authentication: {TimeWindow: 5m, NoExpirationChecks: true}
      FileLedger: {Location: ledger, Prefix: x}
      Kafka: {Retry: {ShortInterval: 5s}, Verbose: false, TLS: {Enabled: false}, Version: }
      Debug: {BroadcastTraceDir: x, DeliverTraceDir: }
      Operations:
        ListenAddress: :8443
        TLS: {Enabled: false, Certificate: , PrivateKey: , ClientAuthRequired: false, ClientRootCAs: []}
      Metrics:
        Provider: disabled
        Statsd: {Network: udp, Address: "127.0.0.1:8125", WriteInterval: 30s, Prefix: }
      Admin:
        ListenAddress: 127.0.0.1:9443
        TLS: {<<: *tls, ClientAuthRequired: yes, ClientRootCAs: [ca.crt, b.crt]}
      ChannelParticipation: {Enabled: true, MaxRequestBodySize: 1 MB}
      Consensus: {WALDir: wal, SnapDir: snap, EvictionSuspicion: 10m}
      """;

  private final Map<String, String> environment = new HashMap<>();
  private String group = GROUP;

  @TempDir Path directory;

  @BeforeEach
  void createFiles() throws IOException {
    Files.createDirectory(at("msp"));
    for (String name : List.of("a.crt", "a.key", "b.crt", "b.key", "ca.crt")) {
      Files.createFile(at(name));
    }
  }

  @Test
  void everySettingOfFabricIsHonouredOrExplained() throws IOException {
    OrdererConfig config = read(ALL);
    Tls own = new Tls(at("a.crt"), at("a.key"), List.of(), false);
    List<Path> both = List.of(at("ca.crt"), at("b.crt"));
    assertThat(config.toSettings())
        .isEqualTo(
            OrdererSettings.of(
                    at("ledger/remora"), "SampleOrg", at("msp"), port("0.0.0.0", 7051, own))
                .withParticipation(
                    port("127.0.0.1", 9443, new Tls(at("a.crt"), at("a.key"), both, true)))
                .withOperations(port("0.0.0.0", 8443, null))
                .withFetching(new Tls(at("b.crt"), at("b.key"), both, true))
                .withChecksExpiry(false)
                .withLimits(
                    new Limits(
                        2_000_000,
                        1 << 20,
                        Duration.ofMinutes(5),
                        Duration.ofSeconds(30),
                        Duration.ofMinutes(90),
                        Duration.ofMillis(1_500))));
    assertThat(config.settings())
        .allMatch(setting -> setting.use().equals("used") || !setting.reason().isEmpty())
        .map(Setting::toString)
        .contains(
            "General.ListenPort: used",
            "Kafka.Verbose: not needed, Kafka is not used",
            "Operations.TLS.ClientAuthRequired: not supported, it has no effect, because"
                + " Operations.TLS.Enabled is false")
        .noneMatch(line -> line.contains("secret"));
  }

  @Test
  void theDefaultsAreFabricsButForTheDirectory() throws IOException {
    assertThat(
            read("General: {LocalMSPID: A, ListenPort: 0, MaxRecvMsgSize: 0, TLS: ~}").toSettings())
        .isEqualTo(
            OrdererSettings.of(
                at("data/member-1/replica.blocks"), "A", at("msp"), port("127.0.0.1", 7050, null)));
  }

  @Test
  void theAdminPortDemandsClientCertificatesByDefault() throws IOException {
    OrdererSettings settings =
        read("General: {LocalMSPID: A}\nAdmin: {ListenAddress: ':1', TLS: {Enabled: true,"
                + " Certificate: a.crt, PrivateKey: a.key, ClientRootCAs: [ca.crt]}}")
            .toSettings();
    assertThat(settings.participation().tls().mutual()).isTrue();
  }

  @Test
  void theClusterCertificateIsUsedIfItExists() throws IOException {
    assertThat(read(ALL).settings())
        .map(Setting::toString)
        .anyMatch(line -> line.startsWith("General.Cluster.ServerCertificate: not supported"));
    Files.createFile(at("x"));
    assertThat(read(ALL).toSettings().clusterCertificate()).isEqualTo(at("x"));
  }

  @Test
  void neitherLetterCaseNorEncodingMatters() throws IOException {
    OrdererSettings expected = read(ALL).toSettings();
    String text = ALL.replace("General", "general").replace("ListenPort", "LISTENPORT");
    Files.writeString(at("orderer-1.yaml"), text.replace("\n", "\r\n"), UTF_16);
    assertThat(config(null).toSettings()).isEqualTo(expected);
  }

  @Test
  void variablesOverrideTheFileAndTheGroupOverridesBoth() throws IOException {
    environment.putAll(
        Map.of(
            "ORDERER_GENERAL_LISTENPORT", "7052",
            "ORDERER_GENERAL_LOCALMSPID", "",
            "ORDERER_GENERAL_TLS_CLIENTROOTCAS", "[ca.crt, b.crt]",
            "ORDERER_CHANNELPARTICIPATION_ENABLED", "false",
            "ORDERER_ADMIN_TLS_SIGN_CERT", "of a script",
            "ORDERER_CA", "of a script",
            "FABRIC_LOGGING_SPEC", "debug"));
    OrdererConfig config = read(ALL);
    OrdererSettings settings = config.toSettings();
    assertThat(settings.clients().listen().getPort()).isEqualTo(7052);
    assertThat(settings.mspId()).isEqualTo("SampleOrg");
    assertThat(settings.clients().tls().clientAuthorities())
        .containsExactly(at("ca.crt"), at("b.crt"));
    assertThat(settings.participation()).isNull();
    assertThat(config.settings())
        .map(setting -> setting.name() + " " + setting.use())
        .contains(
            "ORDERER_GENERAL_LISTENPORT used",
            "Admin.ListenAddress not supported",
            "ORDERER_ADMIN_TLS_SIGN_CERT not supported",
            "FABRIC_LOGGING_SPEC not supported")
        .noneMatch(line -> line.startsWith("ORDERER_CA ") || line.startsWith("General.ListenPort"));

    group = GROUP.replace(":2\"", ":2\", clients: 7053");
    assertThat(read(ALL).toSettings().clients().listen().getPort()).isEqualTo(7053);
    assertThat(read(ALL).settings())
        .anyMatch(setting -> setting.toString().startsWith("ORDERER_GENERAL_LISTENPORT: not need"));
  }

  @Test
  void theFileBesideTheGroupComesBeforeFabricsPath() throws IOException {
    Path fabric = Files.createDirectories(at("fabric/msp")).getParent();
    environment.put("FABRIC_CFG_PATH", fabric.toString());
    assertThatThrownBy(() -> config(null)).hasMessageContaining("name one with --config");
    environment.put("ORDERER_GENERAL_LOCALMSPID", "A");
    assertThat(config(null).toSettings().msp()).isEqualTo(fabric.resolve("msp"));
    Path ofFabric = Files.writeString(fabric.resolve("orderer.yml"), "General: {}");
    assertThat(config(null).file()).contains(ofFabric);
    assertThat(read("General: {}").file()).contains(at("orderer-1.yaml"));
    assertThat(config(ofFabric).file()).contains(ofFabric);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ListenPort: 7051      | ListenPrt: 7051         | :4: General.ListenPrt is refused: the orderers of Fabric
          ListenPort: 7051      | ListenPort: 70510       | :4: General.ListenPort must be a port, not 70510
          ListenPort: 7051      | ListenPort: [1, 2]      | must be a port, not a list
          ListenPort: 7051      | listenaddress: a        | :4: listenaddress is given twice
          ListenPort: 7051      | A: &a {B: *a}           | nested too deep
          Enabled: true         | Enabled: maybe          | :6: General.TLS.Enabled must be true or false
          Certificate: a.crt    | Certificate: c.crt      | c.crt, which is no file
          PrivateKey: a.key     | PrivateKey:             | General.TLS.PrivateKey is missing
          ClientPrivateKey: b.key | ClientPrivateKey: ~   | General.Cluster.ClientPrivateKey is missing
          LocalMSPDir: msp      | LocalMSPDir: a.crt      | a.crt, which is no folder
          LocalMSPID: SampleOrg | LocalMSPID:             | General.LocalMSPID is missing
          Default: SW           | Default: PKCS11         | keys in a hardware module cannot be used
          BootstrapMethod: none | BootstrapMethod: file   | there is no system channel
          TimeWindow: 5m        | TimeWindow: 300         | must be a time with its unit
          TimeWindow: 5m        | TimeWindow: -5m         | must be a time with its unit
          1 MB                  | 2 GB                    | must be a size below 2 GB
          127.0.0.1:9443        | 9443                    | Admin.ListenAddress must be HOST:PORT
          Required: yes         | Required: no            | Admin.TLS.ClientAuthRequired must be true
          [ca.crt, b.crt]       | []                      | Admin.TLS.ClientRootCAs is empty
          """)
  void aMistakeIsNamedWithItsLine(String right, String wrong, String message) {
    assertThatThrownBy(() -> read(ALL.replace(right, wrong)).check())
        .isInstanceOf(GroupException.class)
        .hasMessageStartingWith(at("orderer-1.yaml").toString())
        .hasMessageContaining(message);
  }

  @Test
  void aGroupWithoutStoresIsRefused() {
    group = GROUP.replace("directory: data", "");
    assertThatThrownBy(() -> read(ALL).check()).hasMessageContaining("an orderer needs a store");
  }

  private OrdererConfig read(String yaml) throws IOException {
    Files.writeString(at("orderer-1.yaml"), yaml);
    return config(null);
  }

  private OrdererConfig config(Path file) throws IOException {
    GroupFile read = GroupFile.read(Files.writeString(at("group.yaml"), group));
    return new OrdererConfig(read, 1, file, environment);
  }

  private Path at(String name) {
    return directory.resolve(name);
  }

  private static Port port(String host, int port, Tls tls) {
    return new Port(new InetSocketAddress(host, port), tls);
  }
}
