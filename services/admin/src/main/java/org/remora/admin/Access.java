package org.remora.admin;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.memory.platform.Calls;
import org.remora.memory.platform.Platform;
import org.remora.memory.remote.Authentication;

/**
 * How a replica's HTTP port and its clients authenticate each other. Immutable.
 *
 * <ul>
 *   <li>By a token, which is derived from the key of the group. The client sends the token with
 *       every request. The token does not authenticate the replica, and anybody who can read the
 *       traffic can copy it. So use it only on a single machine or a private network.
 *   <li>By mutual TLS 1.3: the replica's certificate names {@code remora:process:P}, where P is its
 *       number. The client's certificate names {@code remora:client}. Both names are URIs among the
 *       subject alternative names.
 *   <li>For clients that are not Remora's: by {@linkplain #ofServer any trusted certificate}, or
 *       {@linkplain #none not at all}.
 * </ul>
 */
public final class Access {
  private static final String SCHEME = "Bearer ";
  private static final int KEY_BYTES_MIN = 16;

  /** The expected header; null with TLS. */
  private final @Nullable String authorization;

  private final @Nullable Function<String, SSLContext> contexts;

  /** Whether the clients are other products, which may use TLS 1.2 or have no certificate. */
  final boolean isForeign;

  private Access(
      @Nullable String authorization,
      @Nullable Function<String, SSLContext> contexts,
      boolean isForeign) {
    this.isForeign = isForeign;
    this.authorization = authorization;
    this.contexts = contexts;
  }

  /**
   * The credentials of a replica, from 1, as the group defines them.
   *
   * @throws org.remora.group.GroupException if they cannot be read
   */
  public static Access ofReplica(Group group, int replica) {
    return of(group, "process-" + replica);
  }

  /**
   * The credentials of a client, as the group defines them.
   *
   * @throws org.remora.group.GroupException if they cannot be read
   */
  public static Access ofClient(Group group) {
    return of(group, "client");
  }

  private static Access of(Group group, String name) {
    Optional<SSLContext> own = group.tls(name);
    if (own.isEmpty()) {
      return ofKey(group.key().orElseThrow());
    }
    return ofTls(peer -> peer.equals("client") ? own.get() : group.tls(name, peer).orElseThrow());
  }

  /**
   * Authentication by a token that is derived from the key of the group. The token does not reveal
   * the key.
   *
   * @throws IllegalArgumentException if the key is shorter than 16 bytes
   */
  public static Access ofKey(byte[] key) {
    if (key.length < KEY_BYTES_MIN) {
      throw new IllegalArgumentException(
          "a key of " + key.length + " bytes is too short; at least 16 are needed");
    }
    byte[] derived = Authentication.hmac(key, "remora clients".getBytes(StandardCharsets.UTF_8));
    return ofToken(HexFormat.of().formatHex(derived));
  }

  /** Authentication by the token that {@code remora client token} prints. */
  public static Access ofToken(String token) {
    return new Access(SCHEME + token.strip(), null, false);
  }

  /**
   * Authentication by mutual TLS.
   *
   * @param contexts takes the name of the other end, {@code client} or {@code process-P}. It
   *     returns a context that presents this end's certificate, accepts only that other end, and
   *     checks no host name
   */
  public static Access ofTls(Function<String, SSLContext> contexts) {
    return new Access(null, contexts, false);
  }

  /**
   * Authentication of a port's clients by any certificate that the context trusts, with TLS 1.2 or
   * 1.3. A client without a certificate reaches the {@linkplain Route#open open} routes only.
   */
  public static Access ofServer(SSLContext context) {
    return new Access(null, client -> context, true);
  }

  /** No authentication: a port admits everybody who can connect. */
  public static Access none() {
    return new Access(null, null, true);
  }

  /** The token that clients send; empty with TLS. */
  public Optional<String> token() {
    return Optional.ofNullable(authorization).map(header -> header.substring(SCHEME.length()));
  }

  /** The scheme of the replicas' URLs: {@code http} or {@code https}. */
  public String scheme() {
    return contexts == null ? "http" : "https";
  }

  /** The TLS context of a replica's port; empty without TLS. */
  public Optional<SSLContext> serverContext() {
    return Optional.ofNullable(contexts).map(all -> all.apply("client"));
  }

  /** One HTTP client per replica. With TLS, it accepts the certificate of this replica only. */
  public List<HttpClient> connections(int replicas) {
    return extended(List.of(), replicas);
  }

  /** These clients of the first replicas, and new ones for the others. */
  List<HttpClient> extended(List<HttpClient> first, int replicas) {
    return extended(first, replicas, Duration.ofSeconds(contexts == null ? 1 : 3));
  }

  /** As {@link #connections(int)}, with this time for a connection and its handshake. */
  public List<HttpClient> connections(int replicas, Duration connectTimeout) {
    return extended(List.of(), replicas, connectTimeout);
  }

  private List<HttpClient> extended(List<HttpClient> first, int replicas, Duration connectTimeout) {
    Optional<Calls> simulated = Platform.current().calls();
    if (simulated.isPresent()) {
      return Collections.nCopies(replicas, new SimulatedHttp(simulated.get()));
    }
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
    if (contexts == null) {
      return Collections.nCopies(replicas, first.isEmpty() ? builder.build() : first.get(0));
    }
    List<HttpClient> http = new ArrayList<>(first);
    for (int replica = first.size() + 1; replica <= replicas; replica++) {
      http.add(builder.sslContext(contexts.apply("process-" + replica)).build());
    }
    return http;
  }

  HttpRequest.Builder authorize(HttpRequest.Builder request) {
    return authorization == null ? request : request.header("Authorization", authorization);
  }

  /** Whether that header has the token. The time does not reveal where the two differ. */
  boolean admits(@Nullable String header) {
    if (authorization == null) {
      return contexts == null;
    } else if (header == null || !header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      return false;
    }
    String token = header.substring(SCHEME.length()).stripLeading();
    if (SCHEME.length() + token.length() != authorization.length()) {
      return false;
    }
    int difference = 0;
    for (int i = 0; i < token.length(); i++) {
      difference |= token.charAt(i) ^ authorization.charAt(SCHEME.length() + i);
    }
    return difference == 0;
  }
}
