package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.remora.group.GroupException;
import org.remora.memory.platform.Platform;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/**
 * The shared key or the certificates of a group. The crash log over RDMA may have both: the key for
 * the cards, and TLS for all sockets. Each is read when it is asked for, so a machine needs only
 * its own. The methods throw {@link GroupException} if that fails.
 */
public final class Credentials {
  /** The file beside the group file with the clients' secret, in hexadecimal. */
  private static final String TOKEN = "client.token";

  private final YamlMap top;
  private final @Nullable YamlMap tls;

  /** The key of a group that was built in code. */
  private final byte @Nullable [] given;

  /** By name. Each watches its files, so the users of one name share it, and its warnings. */
  private final Map<String, TlsSecurity> certificates = new ConcurrentHashMap<>();

  /** Whether a Byzantine group may use a shared key, because its members are in one program. */
  final boolean isTrial;

  Credentials(YamlMap top, byte @Nullable [] key, boolean isTrial) {
    // Simulated machines have no real network on which a member could be impersonated.
    this.isTrial = isTrial || Platform.current().isSimulated();
    if (top.has("key-file") ? key != null : key == null && !top.has("tls")) {
      throw top.mistake("either " + (top.isFile() ? "key-file" : "a key") + " or tls is needed");
    }
    this.top = top;
    tls = top.has("tls") ? top.map("tls", FileSection.TLS) : null;
    given = key == null ? null : Secrets.checked(key.clone(), "the key");
  }

  boolean usesTls() {
    return tls != null;
  }

  boolean hasKey() {
    return given != null || top.has("key-file");
  }

  Optional<byte[]> key() {
    if (!hasKey()) {
      return Optional.empty();
    }
    return Optional.of(given != null ? given.clone() : Secrets.key(top.path("key-file")));
  }

  Optional<SSLContext> tls(String name, String peer, Set<String> revoked) {
    return Optional.ofNullable(tls)
        .map(part -> certificate(part, name).refusing(revoked).context(peer));
  }

  /** The PEM file with a certificate, such as that of {@code process-1}. It need not exist. */
  public Optional<Path> certificateFile(String name) {
    return Optional.ofNullable(tls).map(part -> part.path("stores").resolve(name + ".crt"));
  }

  Security ofMemory(int number) {
    return security("memory-" + number);
  }

  Security ofReplica(int number) {
    return security("process-" + number);
  }

  Security ofClient() {
    return security("client");
  }

  /** Those of a typed client of the crash log, which needs no member's key. */
  Security ofTypedClient() {
    if (tls != null || given != null || Files.exists(top.path("key-file"))) {
      return ofClient();
    }
    Path token = top.file().resolveSibling(TOKEN);
    if (!Files.exists(token)) {
      throw new GroupException(
          "a client needs %s. Create it where the group's key is: remora client --group %s token > %s"
              .formatted(token, top.file().getFileName(), TOKEN));
    }
    return PreSharedKeys.ofClient(Secrets.token(token));
  }

  private Security security(String name) {
    return tls == null ? PreSharedKeys.ofGroup(key().orElseThrow()) : certificate(tls, name);
  }

  private TlsSecurity certificate(YamlMap part, String name) {
    return certificates.computeIfAbsent(
        name,
        unused -> {
          String password =
              part.has("password-file") ? Secrets.password(part.path("password-file")) : "";
          try {
            return TlsSecurity.ofDirectory(part.path("stores"), name, password.toCharArray());
          } catch (IOException | GeneralSecurityException e) {
            throw new GroupException(String.valueOf(e.getMessage()));
          }
        });
  }

  /** The files with the shared key and with the password, as far as the group has them. */
  public List<Path> secretFiles() {
    List<Path> files = new ArrayList<>();
    if (top.has("key-file")) {
      files.add(top.path("key-file"));
    }
    if (tls != null && tls.has("password-file")) {
      files.add(tls.path("password-file"));
    }
    return files;
  }
}
