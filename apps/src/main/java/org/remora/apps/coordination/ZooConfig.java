package org.remora.apps.coordination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.coordination.ZooSettings.Answer;
import org.remora.apps.coordination.ZooSettings.Use;
import org.remora.group.config.Secrets;
import org.remora.group.config.SettingSource;
import org.remora.socket.Endpoint;

/**
 * The configuration file of a ZooKeeper server, {@code zoo.cfg}, as a source of this command's
 * settings. Values and defaults mean what they mean to ZooKeeper.
 */
final class ZooConfig implements SettingSource {
  private static final int BYTES_MAX = 1 << 20;

  /** Our names of settings that have another name in ZooKeeper. */
  private static final Map<String, String> NAMES =
      Map.ofEntries(
          Map.entry("tick-millis", "tickTime"),
          Map.entry("session-millis-min", "minSessionTimeout"),
          Map.entry("session-millis-max", "maxSessionTimeout"),
          Map.entry("connections-max", "maxClientCnxns"),
          Map.entry("request-bytes-max", "jute.maxbuffer"),
          Map.entry("four-letter-commands", "4lw.commands.whitelist"),
          Map.entry("sweep-millis", "znode.container.checkIntervalMs"),
          Map.entry("enforce-quotas", "enforceQuota"),
          Map.entry("audit", "audit.enable"),
          Map.entry("jaas-section", "sasl.serverconfig"),
          Map.entry("kerberos-remove-host", "kerberos.removeHostFromPrincipal"),
          Map.entry("kerberos-remove-realm", "kerberos.removeRealmFromPrincipal"),
          Map.entry("tls-store", "ssl.keyStore.location"),
          Map.entry("tls-trust", "ssl.trustStore.location"),
          Map.entry("tls-certificates", "ssl.clientAuth"),
          Map.entry("tls-protocols", "ssl.enabledProtocols"),
          Map.entry("tls-ciphers", "ssl.ciphersuites"),
          Map.entry("super-digest", "DigestAuthenticationProvider.superDigest"));

  /**
   * The values of settings that the file lacks. ZooKeeper then answers only {@code srvr}; we also
   * answer the other commands that neither show sessions or paths nor change anything.
   */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          "tickTime", "3000", "4lw.commands.whitelist", "conf,dirs,envi,gtmk,mntr,ruok,stat,wchs");

  /** Settings that the group file replaces. */
  private static final String OF_GROUP = "clientPort|clientPortAddress|forceSync|server\\..*";

  private static final String OWN_DIRECTORY = "remora";
  private static final String ANY_HOST = "0.0.0.0";

  private final Path file;
  private final boolean inGroup;
  private final Map<String, String> settings;

  private ZooConfig(Path file, boolean inGroup, Map<String, String> settings) {
    this.file = file;
    this.inGroup = inGroup;
    this.settings = settings;
  }

  /**
   * Reads a file, and the {@code dynamicConfigFile} that it names.
   *
   * @param inGroup whether a group file defines the address and the storage of the server
   * @throws BadInputException if it cannot be read
   */
  static ZooConfig read(Path file, boolean inGroup) {
    Map<String, String> settings = load(file);
    String dynamic = settings.get("dynamicConfigFile");
    if (dynamic != null && !inGroup) {
      load(Path.of(dynamic)).forEach(settings::putIfAbsent);
    }
    return new ZooConfig(file, inGroup, settings);
  }

  private static Map<String, String> load(Path file) {
    Properties properties = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(BYTES_MAX + 1);
      // ZooKeeper reads ISO 8859-1. It would lose the first setting after UTF-8's byte order mark.
      String text = new String(bytes, ISO_8859_1).replaceFirst("^\\xEF\\xBB\\xBF", "");
      if (bytes.length > BYTES_MAX) {
        throw new BadInputException(file + " is not a text file of at most 1 MiB");
      } else if (text.indexOf('\0') >= 0) {
        throw new BadInputException(file + " is not text in UTF-8; save it as UTF-8");
      }
      properties.load(new StringReader(text));
    } catch (NoSuchFileException e) {
      throw new BadInputException(file + " does not exist");
    } catch (IOException | IllegalArgumentException e) {
      throw new BadInputException("cannot read " + file + ": " + e.getMessage());
    }
    Map<String, String> settings = new TreeMap<>();
    properties.forEach(
        (name, value) -> settings.put(name.toString().strip(), value.toString().strip()));
    return settings;
  }

  /** ZooKeeper's {@code dataDir}; null if the file names none. */
  @Nullable Path data() {
    return directory("dataDir");
  }

  /** ZooKeeper's {@code dataLogDir}, which is the {@code dataDir} by default. */
  @Nullable Path log() {
    return settings.containsKey("dataLogDir") ? directory("dataLogDir") : data();
  }

  private @Nullable Path directory(String name) {
    String text = settings.get(name);
    if (text == null) {
      return null;
    }
    // Releases up to 0.5 read the name as UTF-8, and may have put their store there. A migration
    // finds the store only through this name.
    File asUtf8 = new File(new String(text.getBytes(ISO_8859_1), UTF_8));
    boolean hasStore = !new File(text).exists() && new File(asUtf8, OWN_DIRECTORY).exists();
    return parse(name, hasStore ? asUtf8.getPath() : text, Path::of);
  }

  /** The answers for all settings of the file, in the order of their names. */
  List<Answer> answers() {
    return settings.keySet().stream().map(this::answer).toList();
  }

  private Answer answer(String name) {
    if ((inGroup || isEnsemble()) && name.matches(OF_GROUP)) {
      return new Answer(
          name,
          Use.NOT_NEEDED,
          "this setting is ignored; the group file (--group) is used instead");
    }
    if ((inGroup || isEnsemble()) && name.equals("dataDir")) {
      return new Answer(
          name, Use.USED, "its data need --import at one server, and --await-import at the others");
    }
    if (name.matches("admin\\.server(Port|Address)") && metricsAddress() != null) {
      return new Answer(
          name, Use.NOT_SUPPORTED, "there is one port for HTTP: that of the metrics provider");
    }
    return ZooSettings.answer(name, settings.getOrDefault(name, ""));
  }

  /**
   * The answers as a JSON object.
   *
   * @param last the last transaction in ZooKeeper's files; null if there are none
   */
  String toJson(@Nullable String last) {
    return JsonText.object(object -> {
      JsonArrays.objects(
          object,
          "settings",
          answers(),
          answer -> {
            object.writeStringProperty("name", answer.name());
            object.writeStringProperty("use", answer.use().text);
            object.writeStringProperty("reason", answer.reason());
          });
      if (last != null) {
        object.writeStringProperty("lastTransaction", last);
      }
    });
  }

  /**
   * Checks that no setting is refused.
   *
   * @throws BadInputException if a setting for protection is not supported
   */
  void requireSupported() {
    for (Answer answer : answers()) {
      if (answer.use() == Use.REFUSED) {
        throw new BadInputException(
            file
                + ": "
                + answer.name()
                + " is not supported, "
                + answer.reason()
                + "; delete the line to start without this setting");
      }
    }
  }

  /**
   * Checks that a server may start with the file.
   *
   * @throws BadInputException also if the file belongs to one server of several
   */
  void require() {
    requireSupported();
    if (!inGroup && isEnsemble()) {
      throw new BadInputException(
          file
              + " configures several servers: list them all in a group file, and start "
              + "with --group");
    }
  }

  private List<String> servers() {
    return settings.entrySet().stream()
        .filter(setting -> setting.getKey().startsWith("server."))
        .map(Map.Entry::getValue)
        .toList();
  }

  private boolean isEnsemble() {
    return servers().size() > 1;
  }

  /** The superusers, as in access lists. */
  Set<String> superUsers() {
    Set<String> users = new TreeSet<>();
    settings.forEach((name, user) -> {
      if (name.matches("superUser(\\..*)?") && !user.isEmpty()) {
        users.add("sasl:" + user);
      } else if (name.equals("X509AuthenticationProvider.superUser") && !user.isEmpty()) {
        users.add("x509:" + user);
      }
    });
    return users;
  }

  /** The address from the settings for a host and a port; null if there is no port. */
  private @Nullable String address(String hostName, @Nullable String port) {
    String host = settings.getOrDefault(hostName, ANY_HOST);
    boolean isBare = host.contains(":") && !host.startsWith("[");
    return port == null ? null : "tcp:" + (isBare ? "[" + host + "]" : host) + ":" + port;
  }

  private @Nullable String clientAddress() {
    for (String line : servers()) {
      String[] parts = line.split(";", -1);
      String named = parts.length < 2 ? "" : parts[1].strip();
      if (!named.isEmpty()) {
        String port = named.substring(named.lastIndexOf(':') + 1);
        if (!settings.getOrDefault("clientPort", port).equals(port)) {
          throw new BadInputException(
              file + ": clientPort differs from the port " + port + " in the line of the server");
        }
        return named.contains(":") ? "tcp:" + named : address("clientPortAddress", port);
      }
    }
    return address("clientPortAddress", settings.get("clientPort"));
  }

  private @Nullable String metricsAddress() {
    boolean isPrometheus =
        settings
            .getOrDefault("metricsProvider.className", "")
            .endsWith("PrometheusMetricsProvider");
    return address(
        "metricsProvider.httpHost",
        settings.getOrDefault("metricsProvider.httpPort", isPrometheus ? "7000" : null));
  }

  /** Unlike ZooKeeper, a server opens no admin port unless the file mentions it. */
  private @Nullable String adminAddress() {
    String enabled = settings.get("admin.enableServer");
    if (enabled != null && !Boolean.parseBoolean(enabled)) {
      return null;
    }
    return address(
        "admin.serverAddress",
        settings.getOrDefault("admin.serverPort", enabled == null ? null : "8080"));
  }

  private @Nullable String password(String name) {
    String path = settings.get(name + "Path");
    return path == null ? settings.get(name) : Secrets.password(Path.of(path));
  }

  private @Nullable String requiredSchemes() {
    if (Boolean.parseBoolean(settings.get("sessionRequireClientSASLAuth"))) {
      return "sasl";
    }
    return Boolean.parseBoolean(settings.get("enforce.auth.enabled"))
        ? settings.getOrDefault("enforce.auth.schemes", "")
        : null;
  }

  private @Nullable String text(String key) {
    String name = NAMES.get(key);
    if (name != null) {
      String text = settings.getOrDefault(name, DEFAULTS.get(name));
      // For both of us, 0 means the default time-out, or no limit of connections.
      boolean isUnset = "-1".equals(text) && name.matches("m..SessionTimeout|maxClientCnxns");
      return isUnset ? "0" : text;
    }
    return switch (key) {
      case "require-auth" -> requiredSchemes();
      case "tls-clients" -> address("secureClientPortAddress", settings.get("secureClientPort"));
      case "admin" -> metricsAddress() == null ? adminAddress() : metricsAddress();
      case "tls-password" -> password("ssl.keyStore.password");
      case "tls-trust-password" -> password("ssl.trustStore.password");
      default -> inGroup ? null : ofSingleServer(key);
    };
  }

  private @Nullable String ofSingleServer(String key) {
    Path data = data();
    return switch (key) {
      // Without a port for plain connections, clients may connect over TLS only.
      case "clients" -> clientAddress() == null ? text("tls-clients") : clientAddress();
      case "store" -> data == null ? null : data.resolve(OWN_DIRECTORY).toString();
      case "fsync" -> "no".equals(settings.get("forceSync")) ? "none" : null;
      default -> null;
    };
  }

  @Override
  public boolean has(String key) {
    return text(key) != null;
  }

  @Override
  public <T> T value(String key, Function<String, T> parser) {
    return parse(NAMES.getOrDefault(key, key), String.valueOf(text(key)), parser);
  }

  private <T> T parse(String name, String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (NumberFormatException e) {
      throw new BadInputException(file + ": " + name + " must be a number, not " + text);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(file + ": " + name + ": " + e.getMessage());
    }
  }

  @Override
  public Path path(String key) {
    return value(key, Path::of);
  }

  @Override
  public Endpoint endpoint(String key) {
    return value(key, Endpoint::parse);
  }
}
