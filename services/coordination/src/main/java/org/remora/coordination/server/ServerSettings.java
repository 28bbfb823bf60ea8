package org.remora.coordination.server;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLEngine;
import javax.security.auth.Subject;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.Identity;

/**
 * The checked settings of a server, with the defaults filled in. {@code CoordinationSettings}
 * creates them, and explains each.
 *
 * @param saslUsers the passwords of SASL users, by name
 * @param commands the whitelist of four-letter commands; null if there is none
 * @param servers the client address of each server at the start; empty if they are unknown
 */
public record ServerSettings(
    int tickMillis,
    int sessionMillisMin,
    int sessionMillisMax,
    int connectionsPerAddress,
    String superDigest,
    int sweepMillis,
    boolean enforcesQuotas,
    Map<String, String> saslUsers,
    @Nullable Kerberos kerberos,
    Set<Identity> superUsers,
    Set<String> requiredSchemes,
    int requestBytesMax,
    @Nullable Set<String> commands,
    boolean hidesSessions,
    boolean audits,
    @Nullable Tls tls,
    List<InetSocketAddress> servers,
    boolean isReconfigurable,
    @Nullable Path replicaStore,
    @Nullable Path memoryStore) {
  /** The address for TLS clients, and the source of an engine for each of their connections. */
  public record Tls(InetSocketAddress address, Supplier<SSLEngine> engines) {}

  /** The server's Kerberos login, and the mapping from principals to names in access lists. */
  public record Kerberos(Subject subject, UnaryOperator<String> users) {}

  /** Whether a four-letter command shows sessions or paths. */
  static boolean showsClients(String word) {
    return List.of("cons", "dump", "wchc", "wchp").contains(word);
  }

  /** Whether the whitelist names a four-letter command. */
  boolean lists(String word) {
    return commands != null && (commands.contains(word) || commands.contains("*"));
  }

  /** Whether the client port answers a four-letter command. */
  boolean answers(String word) {
    if (commands == null) {
      return (requiredSchemes.isEmpty() && !hidesSessions) || !showsClients(word);
    }
    // ZooKeeper's own scripts need srvr, and its read-only clients need isro.
    return lists(word) || word.equals("srvr") || word.equals("isro");
  }

  /** Whether {@code stat} lists the connections. */
  boolean showsConnections() {
    return !hidesSessions || lists("cons");
  }

  boolean hasSasl() {
    return kerberos != null || !saslUsers.isEmpty();
  }

  /** The time-out for a client that asks for {@code asked}: the nearest value within the bounds. */
  int timeoutMillis(int asked) {
    return Math.max(sessionMillisMin, Math.min(asked, sessionMillisMax));
  }
}
