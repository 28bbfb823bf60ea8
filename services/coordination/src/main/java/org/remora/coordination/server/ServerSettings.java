package org.remora.coordination.server;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The checked settings of a server, with the defaults filled in. {@code CoordinationSettings}
 * creates them, and explains each.
 *
 * @param saslUsers the passwords of SASL users, by name
 * @param servers the client address of each server; empty if they are unknown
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
    Set<String> requiredSchemes,
    @Nullable Tls tls,
    List<InetSocketAddress> servers,
    boolean isReconfigurable,
    @Nullable Path replicaStore,
    @Nullable Path memoryStore) {
  /** The address for TLS clients, and the source of an engine for each of their connections. */
  public record Tls(InetSocketAddress address, Supplier<SSLEngine> engines) {}

  /** The time-out for a client that asks for {@code asked}: the nearest value within the bounds. */
  int timeoutMillis(int asked) {
    return Math.max(sessionMillisMin, Math.min(asked, sessionMillisMax));
  }
}
