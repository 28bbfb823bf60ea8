package org.remora.apps.coordination;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.Subject;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OptionParser;
import org.remora.apps.common.ParsingConverter;
import org.remora.coordination.ClientTls;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.KerberosService;
import org.remora.group.config.ListenAddress;
import org.remora.group.config.Secrets;
import org.remora.group.config.SettingSource;
import org.remora.socket.tls.CredentialFiles;
import org.remora.socket.tls.CredentialWatch;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The command-line options of a coordination server that say how clients connect. Settings may also
 * come from ZooKeeper's configuration file, {@code zoo.cfg}. The command line takes precedence over
 * that file.
 */
@SuppressWarnings("UnusedVariable") // OptionParser.settings reads the options
final class CoordinationOptions {
  @Spec private CommandSpec spec;

  @Option(
      names = "--config",
      paramLabel = "zoo.cfg",
      description =
          "Reads settings from a ZooKeeper configuration file, and prints how Remora handles each"
              + " one. Command-line options take precedence.")
  private @Nullable Path config;

  /** That of the clients' port, once {@link #settings} has read it; null without TLS. */
  @Nullable CredentialWatch certificate;

  @Option(
      names = "--tick-millis",
      paramLabel = "N",
      description =
          "The length of a tick (ZooKeeper's tickTime), in milliseconds; 2000 by default. By"
              + " default, session time-outs range from 2 to 20 ticks.")
  private @Nullable Integer tickMillis;

  @Option(
      names = "--session-millis-min",
      paramLabel = "N",
      description =
          "The shortest session time-out, in milliseconds; by default 2 times --tick-millis,"
              + " but at most the longest.")
  private @Nullable Integer sessionMillisMin;

  @Option(
      names = "--session-millis-max",
      paramLabel = "N",
      description =
          "The longest session time-out, in milliseconds; by default 20 times --tick-millis,"
              + " but at least the shortest.")
  private @Nullable Integer sessionMillisMax;

  @Option(
      names = "--connections-max",
      paramLabel = "N",
      description = "Limit of connections from one client address; 60 by default, 0 for no limit.")
  private @Nullable Integer connectionsMax;

  @Option(
      names = "--request-bytes-max",
      paramLabel = "N",
      description =
          "The size of the largest request (ZooKeeper's jute.maxbuffer); 1048575 by default, at"
              + " most 64 MiB.")
  private @Nullable Integer requestBytesMax;

  @Option(
      names = "--four-letter-commands",
      paramLabel = "LIST",
      description =
          "The four-letter commands that are answered, separated by commas, or '*'. By default"
              + " all; with --group, --require-auth or --config, none that shows"
              + " sessions or paths.")
  private @Nullable String fourLetterCommands;

  @Option(
      names = "--audit",
      description = "Logs each change that a client requests, in ZooKeeper's audit format.")
  private boolean audits;

  @Option(
      names = "--super-user",
      paramLabel = "ID",
      description = "A further superuser: sasl:NAME or x509:SUBJECT. May be repeated.")
  private List<String> superUsers = new ArrayList<>();

  @Option(
      names = "--super-digest",
      paramLabel = "NAME:DIGEST",
      description = "The superuser, who has all permissions; NAME:DIGEST as in access lists.")
  private @Nullable String superDigest;

  @Option(
      names = "--sweep-millis",
      paramLabel = "N",
      description =
          "The time between two sweeps, in milliseconds; 60000 by default. A sweep deletes expired"
              + " container and TTL nodes.")
  private @Nullable Integer sweepMillis;

  @Option(
      names = "--enforce-quotas",
      description =
          "Refuses changes that exceed the hard limit of a quota. Use this option on all servers"
              + " or on none.")
  private boolean enforcesQuotas;

  @Option(
      names = "--jaas",
      paramLabel = "FILE",
      description =
          "The JAAS file of a ZooKeeper server, for logins with SASL. Its section 'Server' must"
              + " have a DigestLoginModule or a Krb5LoginModule.")
  private @Nullable Path jaas;

  @Option(
      names = "--kerberos-remove-host",
      description = "Removes the host from the Kerberos principals of clients.")
  private boolean removesHost;

  @Option(
      names = "--kerberos-remove-realm",
      description = "Removes the default realm from the Kerberos principals of clients.")
  private boolean removesRealm;

  @Option(
      names = "--require-auth",
      paramLabel = "SCHEMES",
      description =
          "A comma-separated list of authentication schemes, chosen from sasl, digest and x509. A"
              + " client must authenticate with one of the listed schemes before it does anything"
              + " else.")
  private @Nullable String requireAuth;

  @Option(
      names = "--tls-clients",
      paramLabel = "PORT",
      description =
          "The address for clients that use TLS: PORT or tcp:HOST:PORT. If it is the same as"
              + " --clients, all clients must use TLS.",
      converter = DoorConverter.class)
  private @Nullable InetSocketAddress tlsClients;

  @Option(
      names = "--tls-store",
      paramLabel = "FILE",
      description =
          "For --tls-clients: this server's private key and certificate, and the certificates that"
              + " it trusts (PKCS #12, JKS or PEM).")
  private @Nullable Path tlsStore;

  @Option(
      names = "--tls-password-file",
      paramLabel = "FILE",
      description = "A file with the password of --tls-store.")
  private @Nullable Path tlsPasswordFile;

  @Option(
      names = "--tls-certificates",
      paramLabel = "need|want",
      description =
          "Whether TLS clients must have a certificate: need (they must; the "
              + "default) or want (it is optional).",
      converter = CertificatesConverter.class)
  private @Nullable Certificates tlsCertificates;

  /** The sources of the settings, in order of precedence. */
  private final List<SettingSource> sources = new ArrayList<>();

  /**
   * Reads the {@code zoo.cfg}, if there is one. Must be called first.
   *
   * @param others further options of the command
   * @param inGroup whether a group file defines the address and the storage of the server
   */
  @Nullable ZooConfig load(SettingSource.Options others, boolean inGroup) {
    String password = tlsPasswordFile == null ? null : Secrets.password(tlsPasswordFile);
    sources.add(others);
    sources.add(OptionParser.settings(spec).with("tls-password", password));
    ZooConfig file = config == null ? null : ZooConfig.read(config, inGroup);
    if (file != null) {
      sources.add(file);
      superUsers = Stream.concat(superUsers.stream(), file.superUsers().stream()).toList();
    }
    return file;
  }

  /** The value of a setting; null if it is not set. */
  private <T> @Nullable T find(String key, Function<String, T> parser) {
    return source(key).map(source -> source.value(key, parser)).orElse(null);
  }

  /** As above, for an option that has a converter. The parser is for the {@code zoo.cfg}. */
  <T> @Nullable T find(String key, Class<T> type, Function<String, T> parser) {
    return source(key).map(source -> source.value(key, type, parser)).orElse(null);
  }

  private Optional<SettingSource> source(String key) {
    return sources.stream().filter(source -> source.has(key)).findFirst();
  }

  /** The value of a setting, or its default. */
  <T> T value(String key, Function<String, T> parser, T otherwise) {
    return Objects.requireNonNullElse(find(key, parser), otherwise);
  }

  /** As above, for an option that has a converter. */
  <T> T value(String key, Class<T> type, Function<String, T> parser, T otherwise) {
    return Objects.requireNonNullElse(find(key, type, parser), otherwise);
  }

  private int number(String key, int otherwise) {
    return value(key, Integer::parseInt, otherwise);
  }

  CoordinationSettings settings() {
    CoordinationSettings by = CoordinationSettings.DEFAULT;
    String section = value("jaas-section", text -> text, JaasFile.SECTION);
    JaasFile logins = jaas == null ? JaasFile.NONE : JaasFile.read(jaas, section);
    Set<String> schemes = value("require-auth", CoordinationOptions::schemes, Set.of());
    if (schemes.equals(Set.of("sasl")) && jaas == null) {
      throw new BadInputException(
          "clients must log in with SASL (--require-auth), but no users are set: name them with"
              + " --jaas");
    }
    List<String> commands = find("four-letter-commands", CoordinationOptions::list);
    if (commands != null) {
      by = by.withCommands(Set.copyOf(commands));
    }
    try {
      return by.withTickMillis(number("tick-millis", by.tickMillis()))
          .withSessionMillis(number("session-millis-min", 0), number("session-millis-max", 0))
          .withConnectionsPerAddress(number("connections-max", by.connectionsPerAddress()))
          .withSuperDigest(value("super-digest", text -> text, by.superDigest()))
          .withSweepMillis(number("sweep-millis", by.sweepMillis()))
          .withSuperUsers(Set.copyOf(superUsers))
          .withRequestBytesMax(value("request-bytes-max", Integer::decode, by.requestBytesMax()))
          .withAudit(isSet("audit"))
          .withSaslUsers(logins.users())
          .withKerberos(kerberos(logins.kerberos()))
          .withRequiredSchemes(schemes)
          .withTls(tls())
          .withQuotasEnforced(isSet("enforce-quotas"));
    } catch (IllegalArgumentException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private boolean isSet(String key) {
    return value(key, Boolean::parseBoolean, false);
  }

  /** Splits a list at its commas. */
  private static List<String> list(String text) {
    return Stream.of(text.split(",", -1)).map(String::strip).filter(s -> !s.isEmpty()).toList();
  }

  private @Nullable KerberosService kerberos(@Nullable Subject subject) {
    return subject == null
        ? null
        : new KerberosService(
            subject, isSet("kerberos-remove-host"), isSet("kerberos-remove-realm"));
  }

  private @Nullable ClientTls tls() {
    InetSocketAddress address =
        find("tls-clients", InetSocketAddress.class, ListenAddress::forClients);
    Path store = find("tls-store", Path::of);
    if (address == null) {
      if (store != null) {
        throw new BadInputException("--tls-store needs --tls-clients");
      }
      return null;
    }
    if (store == null) {
      throw new BadInputException("--tls-clients needs --tls-store and --tls-password-file");
    }
    String password = value("tls-password", text -> text, "");
    Path trusted = value("tls-trust", Path::of, store);
    String trustPassword = value("tls-trust-password", text -> text, password);
    CredentialWatch watch;
    try {
      watch =
          CredentialWatch.start(
              CredentialFiles.ofServer(
                  store, password.toCharArray(), trusted, trustPassword.toCharArray()),
              null);
    } catch (IOException | GeneralSecurityException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
    certificate = watch;
    Certificates certificates =
        value("tls-certificates", Certificates.class, Certificates::parse, Certificates.NEED);
    return new ClientTls(
        address,
        watch.context(""),
        certificates == Certificates.NEED,
        value("tls-protocols", CoordinationOptions::list, List.of()),
        value("tls-ciphers", CoordinationOptions::list, List.of()));
  }

  /** The authentication schemes of which a client must use one. */
  private static Set<String> schemes(String text) {
    return Stream.of(text.split(",", -1)).map(String::strip).collect(Collectors.toSet());
  }

  /** Whether TLS clients must have a certificate. */
  enum Certificates {
    NEED,
    WANT;

    /** ZooKeeper's {@code none} counts as {@code want}. */
    static Certificates parse(String name) {
      return switch (name.toLowerCase(Locale.ROOT)) {
        case "need" -> NEED;
        case "want", "none" -> WANT;
        default -> throw new IllegalArgumentException("must be 'need' or 'want', not " + name);
      };
    }
  }

  /** Parses an address for clients. */
  static final class DoorConverter extends ParsingConverter<InetSocketAddress> {
    DoorConverter() {
      super(ListenAddress::forClients);
    }
  }

  /** Parses the value of the option {@code --tls-certificates}. */
  static final class CertificatesConverter extends ParsingConverter<Certificates> {
    CertificatesConverter() {
      super(Certificates::parse);
    }
  }
}
