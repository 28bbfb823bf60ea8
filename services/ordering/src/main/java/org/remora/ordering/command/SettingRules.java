package org.remora.ordering.command;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Says how Remora handles each setting of the orderers of Fabric 2 and 3, so that nobody relies on
 * a setting that has no effect.
 */
final class SettingRules {
  /** How a setting is handled. */
  enum Use {
    USED("used"),
    /** Its purpose is met without it. */
    NOT_NEEDED("not needed"),
    /** Its purpose is not met. */
    NOT_SUPPORTED("not supported"),
    /** The orderer does not start. */
    REFUSED("refused");

    final String text;

    Use(String text) {
      this.text = text;
    }
  }

  /** The handling of a setting; the reason may be empty. */
  record Rule(Use use, String reason) {}

  static final Rule UNKNOWN =
      new Rule(Use.REFUSED, "the orderers of Fabric 2 and 3 have no such setting");

  /**
   * The first line that matches applies, in any letter case. A star matches any characters, and a
   * slash in brackets separates alternatives. A line with {@code =} in its name applies only to
   * these values. The signs are in the order of {@link Use}: {@code + = - !}.
   */
  private static final String TABLE =
      """
      General.Listen(Address/Port)                 | +
      General.LocalMSP(Dir/ID)                     | +
      (General/Admin/Operations).TLS.(Enabled/Certificate/PrivateKey/ClientAuthRequired/ClientRootCAs) | +
      General.(TLS/Cluster).RootCAs                | + | trusted when blocks are fetched from other orderers
      (Admin/Operations).TLS.RootCAs               | = | this port makes no connections
      (General/Admin/Operations).(TLS/Cluster).TLSHandshakeTimeShift | - | replace the expired certificate's file; no channel has to change
      General.Keepalive.Server(MinInterval/Interval/Timeout) | +
      General.MaxRecvMsgSize                       | +
      General.MaxSendMsgSize                       | - | every block is delivered, whatever its size
      General.ConnectionTimeout                    | - | the timeouts of handshakes are fixed
      General.Authentication.(TimeWindow/NoExpirationChecks) | +
      General.Throttling.Rate=0                    | = | no client is throttled
      General.Throttling.(Rate/InactivityTimeout)  | - | clients wait while the log is full, but have no rate of their own
      General.Cluster.Client(Certificate/PrivateKey) | + | presented when blocks are fetched from other orderers
      General.Cluster.ServerCertificate            | + | Raft-type channels may list this orderer by it; no port presents it
      General.Cluster.(ListenAddress/ListenPort/ServerPrivateKey) | = | the members connect as the group file says
      General.Cluster.CertExpirationWarningThreshold | - | the warnings begin 30 days before a certificate expires
      General.Cluster.(SendBufferSize/DialTimeout/RPCTimeout/Replication*) | = | it concerns the protocol between Fabric's orderers
      General.Backoff.(BaseDelay/Multiplier/MaxDelay) | = | it concerns the protocol between Fabric's orderers
      General.(Bootstrap/Genesis)Method=none       | = | channels are joined by osnadmin or --join
      General.(Bootstrap/Genesis)Method            | ! | there is no system channel; set it to none, and join each channel by osnadmin or --join
      General.(Bootstrap/Genesis)File              | = | channels are joined by osnadmin or --join
      General.Profile.Enabled=(false/no/off)       | = | there is no port for profiles
      General.Profile.Enabled                      | - | use the JVM's flight recorder
      General.Profile.Address                      | = | there is no port for profiles
      General.BCCSP.Default=SW                     | +
      General.BCCSP.Default                        | ! | keys in a hardware module cannot be used; only SW is possible
      General.BCCSP.SW.(Hash/Security)             | = | the key and each channel's MSP determine the algorithms
      General.BCCSP.SW.FileKeyStore.KeyStore(/Path) | - | the key is read from the folder keystore in General.LocalMSPDir
      General.BCCSP.PKCS11.*                       | = | it applies only to a hardware module
      FileLedger.Location                          | + | the blocks are kept in its subdirectory remora; Fabric's files are not touched
      FileLedger.Prefix                            | = | blocks are never kept in a temporary directory
      (Admin/Operations).ListenAddress             | +
      ChannelParticipation.(Enabled/MaxRequestBodySize) | +
      ChannelParticipation.RemoveStorage           | = | the blocks of a removed channel are always deleted
      Metrics.Provider=prometheus                  | +
      Metrics.Provider                             | - | the operations port always has /metrics, for Prometheus
      Metrics.Statsd.*                             | = | nothing is sent to StatsD
      Debug.(Broadcast/Deliver)TraceDir            | - | requests are not written to files
      Consensus.(WALDir/SnapDir)                   | = | the log is kept where the group file says
      Consensus.*                                  | = | the group file sets the log and its timeouts
      Kafka.*                                      | = | Kafka is not used
      """;

  private record Line(Pattern pattern, Rule rule) {}

  private static final List<Line> LINES = TABLE.lines().map(SettingRules::line).toList();

  private SettingRules() {}

  private static Line line(String text) {
    String[] columns = text.split(" *\\| *", -1);
    String glob = columns[0].contains("=") ? columns[0] : columns[0] + "=*";
    String regex = glob.replace(".", "\\.").replace("*", ".*").replace('/', '|');
    return new Line(
        Pattern.compile(regex, Pattern.CASE_INSENSITIVE | Pattern.DOTALL),
        new Rule(
            List.of(Use.values()).get("+=-!".indexOf(columns[1])),
            columns.length > 2 ? columns[2] : ""));
  }

  /** The rule for a setting with this value; {@link #UNKNOWN} if Fabric has no such setting. */
  static Rule of(String name, String value) {
    return LINES.stream()
        .filter(line -> line.pattern.matcher(name + "=" + value).matches())
        .map(Line::rule)
        .findFirst()
        .orElse(UNKNOWN);
  }
}
