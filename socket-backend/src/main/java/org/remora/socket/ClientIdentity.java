package org.remora.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.remora.memory.remote.Authentication;

/**
 * A client of a group, as its certificate or token proves it. Immutable.
 *
 * @param name up to 63 lower-case letters, digits and hyphens
 * @param prefix the client may use only keys of the store that begin with it; empty for no limit
 * @param id names the credential in a revocation, such as the {@link TlsSecurity#keyHash}
 */
public record ClientIdentity(String name, Role role, String prefix, String id) {
  /** The name of the credential that all clients may share. It has every right. */
  public static final String SHARED = "client";

  private static final String URI = "remora:" + SHARED;
  private static final int PREFIX_BYTES_MAX = 256;

  /** What a client may do. Each role includes those before it. */
  public enum Role {
    /** Reads health, status and metrics. */
    MONITOR,
    /** Reads the service's data. */
    READER,
    /** Changes the service's data. */
    WRITER,
    /** Makes backups, and changes the group. */
    ADMINISTRATOR;

    /**
     * The role with a name in any letter case.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Role parse(String name) {
      for (Role role : values()) {
        if (role.name().equalsIgnoreCase(name)) {
          return role;
        }
      }
      throw new IllegalArgumentException(
          "a role is monitor, reader, writer or administrator, not '" + name + "'");
    }

    /** Whether this role has all rights of another. */
    public boolean includes(Role other) {
      return compareTo(other) >= 0;
    }

    /** The name in lower case. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Checks the name and the prefix.
   *
   * @throws IllegalArgumentException if the name has another form, the prefix exceeds 256 bytes, or
   *     a monitor or administrator has a prefix
   */
  public ClientIdentity {
    Objects.requireNonNull(id);
    if (!name.matches("[a-z0-9][a-z0-9-]{0,62}")) {
      throw new IllegalArgumentException(
          "a client's name has up to 63 lower-case letters, digits and hyphens, unlike '"
              + name
              + "'");
    } else if (prefix.getBytes(UTF_8).length > PREFIX_BYTES_MAX) {
      throw new IllegalArgumentException("a prefix has at most " + PREFIX_BYTES_MAX + " bytes");
    } else if (!prefix.isEmpty() && role != Role.READER && role != Role.WRITER) {
      throw new IllegalArgumentException("only a reader or a writer can have a prefix");
    }
  }

  /** The holder of a {@link #SHARED} credential. */
  public static ClientIdentity shared(String id) {
    return new ClientIdentity(SHARED, Role.ADMINISTRATOR, "", id);
  }

  /**
   * The client that a trusted certificate names by its {@link #uri}. A certificate that names no
   * client counts as {@link #shared}. The caller must have checked that it is trusted.
   *
   * @return empty if it names several clients, or one in a wrong form
   */
  public static Optional<ClientIdentity> of(X509Certificate certificate) {
    String id = TlsSecurity.keyHash(certificate);
    try {
      List<String> uris = Authentication.uris(certificate);
      uris.removeIf(uri -> !uri.startsWith(URI + ":"));
      if (uris.isEmpty()) {
        return Optional.of(shared(id));
      }
      String[] parts = uris.get(0).substring(URI.length() + 1).split(":", 3);
      if (uris.size() > 1 || parts.length < 2 || parts[1].equals(SHARED)) {
        return Optional.empty();
      }
      String prefix = parts.length > 2 ? URLDecoder.decode(parts[2], UTF_8) : "";
      return Optional.of(new ClientIdentity(parts[1], Role.parse(parts[0]), prefix, id));
    } catch (CertificateParsingException | IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /**
   * The form in a certificate's subject alternative names: {@code remora:client:ROLE:NAME}, and for
   * a prefix a colon and its URL encoding.
   */
  public String uri() {
    return String.join(":", URI, role.toString(), name)
        + (prefix.isEmpty() ? "" : ":" + URLEncoder.encode(prefix, UTF_8));
  }

  /** For logs, such as {@code shop (writer, 3fa2c1d9)}. */
  @Override
  public String toString() {
    String brief = id.substring(0, Math.min(id.length(), 8));
    return name + " (" + role + (brief.isEmpty() ? "" : ", " + brief) + ")";
  }
}
