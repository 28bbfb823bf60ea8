package org.remora.admin;

import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.group.config.ClientToken;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Revocations;
import org.remora.memory.platform.Calls;
import org.remora.memory.platform.Platform;
import org.remora.socket.ClientIdentity;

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
 *   <li>A client may have a token or a certificate of its own, with a {@link ClientIdentity}. It
 *       then reaches only the routes that its role {@linkplain Route#needs permits}.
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

  /** With it, a port also admits the tokens of single clients; null without. */
  private final byte @Nullable [] key;

  /** Tests the id of a client's credential. */
  final Predicate<String> revoked;

  private Access(
      @Nullable String authorization,
      @Nullable Function<String, SSLContext> contexts,
      boolean isForeign) {
    this(authorization, contexts, isForeign, null, id -> false);
  }

  private Access(
      @Nullable String authorization,
      @Nullable Function<String, SSLContext> contexts,
      boolean isForeign,
      byte @Nullable [] key,
      Predicate<String> revoked) {
    this.key = key;
    this.revoked = revoked;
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
    String name = "process-" + replica;
    Revocations revoked = GroupFile.of(group).credentials().revocations();
    Optional<SSLContext> own = group.tls(name, "clients");
    if (own.isEmpty()) {
      byte[] key = group.key().orElseThrow();
      return new Access(SCHEME + ClientToken.shared(key), null, false, key, revoked);
    }
    Function<String, SSLContext> contexts =
        peer -> peer.equals("client") ? own.get() : group.tls(name, peer).orElseThrow();
    return new Access(null, contexts, false, null, revoked);
  }

  /**
   * The credentials of a client: the shared ones if this machine has them, or else those in the
   * folder {@code clients}.
   *
   * @throws org.remora.group.GroupException if they cannot be read
   */
  public static Access ofClient(Group group) {
    Optional<SSLContext> own = group.tls("client");
    if (own.isEmpty()) {
      return ofToken(GroupFile.of(group).credentials().token().orElseThrow());
    }
    return ofTls(
        peer -> peer.equals("client") ? own.get() : group.tls("client", peer).orElseThrow());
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
    return ofToken(ClientToken.shared(key));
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

  URI uri(InetSocketAddress replica, String path) throws UnknownHostException {
    return URI.create(scheme() + "://" + AdminClient.forUri(replica) + path);
  }

  HttpRequest.Builder authorize(HttpRequest.Builder request) {
    return authorization == null ? request : request.header("Authorization", authorization);
  }

  /** The client whose token is in that header. The time does not reveal a right token. */
  Optional<ClientIdentity> client(@Nullable String header) {
    if (authorization == null) {
      return Optional.of(ClientIdentity.shared("")).filter(anybody -> contexts == null);
    } else if (header == null || !header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
      return Optional.empty();
    }
    String token = header.substring(SCHEME.length()).stripLeading();
    if (key != null) {
      return ClientToken.check(key, token);
    }
    return Optional.of(ClientIdentity.shared(""))
        .filter(any -> MessageDigest.isEqual(bytes(authorization), bytes(SCHEME + token)));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
