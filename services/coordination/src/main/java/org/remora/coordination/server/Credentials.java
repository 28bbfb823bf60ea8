package org.remora.coordination.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.remora.coordination.wire.Identity;
import org.remora.memory.Value;

/** Checks the credentials that ZooKeeper clients send in {@code auth} requests. */
final class Credentials {
  /** Every write carries the identities of its connection, so their number and size are limited. */
  private static final int IDENTITIES_MAX = 32;

  private static final int BYTES_MAX = 1_024;

  private Credentials() {}

  /**
   * Checks credentials, and adds the identity that they prove to those of the connection.
   *
   * @param superDigest {@code NAME:DIGEST} of the superuser; empty if there is none
   * @return the identities; empty if the credentials are refused
   */
  static List<Identity> check(
      String scheme, Value credentials, String superDigest, List<Identity> before) {
    List<Identity> after = before;
    switch (scheme) {
      case "ip" -> {} // known already
      case "x509" -> {
        // TLS has proven the certificate already, if there is one.
        if (before.stream().noneMatch(identity -> identity.scheme().equals(scheme))) {
          return List.of();
        }
      }
      case "digest" -> {
        if (credentials.length() > BYTES_MAX) {
          return List.of();
        }
        String digest = digest(credentials.asText());
        if (digest.equals(superDigest)) {
          after = add(after, Identity.SUPER);
        }
        after = add(after, new Identity("digest", digest));
      }
      default -> {
        return List.of();
      }
    }
    return after.size() > IDENTITIES_MAX ? List.of() : after;
  }

  /**
   * Returns the identities with one more, unless they include it already. They are in ZooKeeper's
   * order, which {@code whoAmI} shows, and access lists that were given as {@code auth}.
   */
  static List<Identity> add(List<Identity> identities, Identity identity) {
    if (identities.contains(identity)) {
      return identities;
    }
    List<Identity> more = new ArrayList<>(identities);
    more.add(identity);
    more.sort(Comparator.comparingInt(Credentials::bucket));
    return List.copyOf(more);
  }

  /** The identities as {@code whoAmI} lists them: without digests. */
  static List<Identity> shown(List<Identity> identities) {
    return identities.stream().map(Credentials::withoutDigest).toList();
  }

  /** ZooKeeper lists up to 11 identities in the order of a hash table with 16 buckets. */
  private static int bucket(Identity identity) {
    int hash = 37 * (37 * 17 + identity.scheme().hashCode()) + identity.id().hashCode();
    return (hash ^ (hash >>> 16)) & 15;
  }

  static Identity withoutDigest(Identity identity) {
    return identity.scheme().equals("digest")
        ? new Identity("digest", identity.id().replaceAll(":.*", ""))
        : identity;
  }

  /** Converts {@code NAME:PASSWORD} to its form in access lists: the name and a digest of both. */
  static String digest(String nameAndPassword) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-1").digest(nameAndPassword.getBytes(UTF_8));
      return nameAndPassword.split(":", 2)[0] + ":" + Base64.getEncoder().encodeToString(hash);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime lacks SHA-1", e);
    }
  }
}
