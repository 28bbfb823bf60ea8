package org.remora.store;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.socket.TlsSecurity;

/**
 * How clients and replicas of the store authenticate each other: by a token or by mutual TLS, as
 * {@link Access} describes. Immutable.
 */
public final class StoreSecurity {
  private final Access access;

  private StoreSecurity(Access access) {
    this.access = access;
  }

  /** These credentials, such as those of {@link Access#ofClient} for a group. */
  public static StoreSecurity of(Access access) {
    return new StoreSecurity(access);
  }

  /**
   * Authentication by a token that is derived from the secret of the group. The token does not
   * reveal the secret.
   *
   * @throws IllegalArgumentException if the secret is shorter than 16 bytes
   */
  public static StoreSecurity ofGroup(byte[] secret) {
    return of(Access.ofKey(secret));
  }

  /**
   * Authentication by the token of a group, for a client that does not know the group's secret.
   *
   * @param token what {@code remora client token} prints
   */
  public static StoreSecurity ofToken(String token) {
    return of(Access.ofToken(token));
  }

  /**
   * Authentication by TLS, with a PKCS #12 file that has the key and the certificate of this end,
   * and the trusted certificates. It is checked and watched as by {@link TlsSecurity#ofKeyStore}.
   *
   * @throws IOException if the file cannot be read, or not with this password
   * @throws GeneralSecurityException if it does not hold what is needed
   */
  public static StoreSecurity ofKeyStore(Path file, char[] password)
      throws IOException, GeneralSecurityException {
    return of(Access.ofTls(TlsSecurity.ofKeyStore(file, password)::context));
  }

  /** The same credentials, for the admin port and its client. */
  public Access access() {
    return access;
  }

  /** The token that clients send; null with TLS. */
  public @Nullable String token() {
    return access.token().orElse(null);
  }

  /** The scheme of the URLs of replicas: {@code http} or {@code https}. */
  public String scheme() {
    return access.scheme();
  }
}
