package org.remora.apps.group;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OptionParser;
import org.remora.apps.common.Version;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.group.Group;
import org.remora.group.config.ListenAddress;
import org.remora.group.config.MemorySettings;
import org.remora.group.config.Rdma;
import org.remora.group.config.SettingSource;
import org.remora.group.config.Successions;
import org.remora.group.config.Transport;
import org.remora.group.config.YamlMap;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Names;
import org.remora.memory.release.Release;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.remora.verbs.channel.PeerAuthentication;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code remora memory}: hosts a memory until it is told to stop. */
@Command(
    name = "memory",
    description = {
      "Runs a memory server. Authenticated processes can read and write its regions.",
      "Each region has its own permissions. The server runs until it is interrupted or"
          + " terminated.",
      "When the server stops, its contents are lost, unless --store keeps them in a file."
    },
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    usageHelpWidth = 100,
    footer = {"", "Examples:", "  remora memory --group group.yaml --number 1"})
@SuppressWarnings("UnusedVariable") // OptionParser.settings reads the options
public final class MemoryCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--config",
      paramLabel = "FILE.yaml",
      description =
          "A file with the options below, one per line, such as \"listen: tcp:127.0.0.1:7001\".")
  private @Nullable Path config;

  @Option(
      names = "--group",
      paramLabel = "FILE.yaml",
      description =
          "The group file of a replicated log. The options below may also be set in"
              + " this memory's entry there.")
  private @Nullable Path group;

  @Option(names = "--number", paramLabel = "M", description = "The number of this memory, from 1.")
  private @Nullable Integer number;

  @Option(
      names = "--listen",
      paramLabel = "ADDRESS",
      description =
          "Where to listen: tcp:HOST:PORT or unix:PATH. With the rdma transport, give just"
              + " HOST:PORT.")
  private @Nullable ListenAddress listen;

  @Option(
      names = "--transport",
      paramLabel = "NAME",
      description = {
        "The transport: tcp, unix or rdma. By default it is taken from the prefix of the --listen"
            + " address (tcp: or unix:), or from the group file. For rdma, --listen is"
            + " the address of an RDMA card and a port, HOST:PORT."
      })
  private @Nullable Transport transport;

  @Option(
      names = "--processes",
      paramLabel = "N",
      description =
          "The number of processes in the group. Needed with --transport rdma and with --define."
              + " Cannot be combined with --group.")
  private @Nullable Integer processes;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description =
          "A secret that all members of the group share, in hexadecimal, 16 bytes at least.")
  private @Nullable Path keyFile;

  @Option(
      names = "--tls-store",
      paramLabel = "FILE",
      description =
          "Instead of --key-file: a PKCS #12 file with a certificate issued to the name"
              + " remora:memory:M, where M is the number of this memory.")
  private @Nullable Path tlsStore;

  @Option(
      names = "--tls-password-file",
      paramLabel = "FILE",
      description = "A file with the password of --tls-store.")
  private @Nullable Path tlsPasswordFile;

  @Option(
      names = "--members",
      paramLabel = "FILE",
      description =
          "For rdma: a file with the group's public keys, first those of the "
              + "processes, then those of the memories.")
  private @Nullable Path members;

  @Option(
      names = "--private-key",
      paramLabel = "FILE",
      description =
          "For rdma: the private key of this memory. With N processes, the public key of memory"
              + " M must be key number N+M in the --members file.")
  private @Nullable Path privateKey;

  @Option(
      names = "--trust-everybody",
      description =
          "Turns off authentication (rdma only). Any client can then claim to be any process, so"
              + " use this option only on"
              + " a private network.")
  private boolean trustEverybody;

  @Option(
      names = "--define",
      paramLabel = "ALGORITHM",
      description = {
        "Creates the regions of this algorithm, such as fast-and-robust, before the host accepts"
            + " connections. Use this option if processes may be Byzantine, so that they cannot"
            + " create the regions with wrong permissions."
      },
      converter = HostDefined.AlgorithmConverter.class)
  private @Nullable ByzantineAlgorithm define;

  @Option(
      names = "--instances",
      paramLabel = "K",
      description =
          "With --define: creates the regions of consensus instances 1 to K. K is 1 by default.")
  private @Nullable Integer instances;

  @Option(
      names = "--value-bytes",
      paramLabel = "N",
      description =
          "With --define: the largest size of a value, in bytes (default 4096). Every process must"
              + " use the same limit as this host.")
  private @Nullable Integer valueBytes;

  @Option(
      names = "--broadcasts",
      paramLabel = "N",
      description =
          "With --define: the largest number of messages that each process may broadcast (default"
              + " 4096). Every process must use the same limit as this host.")
  private @Nullable Integer broadcasts;

  @Option(
      names = "--definers",
      paramLabel = "P,..",
      description =
          "The processes that may create regions in this memory. By default all may. With"
              + " --define the host creates the regions itself, so by default no process may.")
  private @Nullable ProcessSet definers;

  @Option(
      names = "--bytes-max",
      paramLabel = "N",
      description = "How many bytes all regions may hold together; 1 GiB by default.")
  private @Nullable Long bytesMax;

  @Option(
      names = "--regions-max",
      paramLabel = "N",
      description = "The maximum number of regions in this memory; 1024 by default.")
  private @Nullable Integer regionsMax;

  @Option(
      names = "--connections-max",
      paramLabel = "N",
      description = "How many connections there may be at once; 256 by default.")
  private @Nullable Integer connectionsMax;

  @Option(
      names = "--store",
      paramLabel = "FILE",
      description =
          "Keeps the contents in this file, so that they survive a restart with the same file.")
  private @Nullable Path store;

  @Option(
      names = "--fsync",
      paramLabel = "POLICY",
      description =
          "When to sync the --store file to disk: none (left to the operating system),"
              + " interval (every 10 ms) or each (before every answer; the default).")
  private Durability.@Nullable Policy fsync;

  @Option(
      names = "--metrics",
      paramLabel = "ADDRESS",
      description =
          "Serves /metrics for Prometheus over HTTP, without a login: PORT for this machine only,"
              + " or tcp:HOST:PORT.")
  private @Nullable String metrics;

  @Option(
      names = "--json",
      description =
          "Print JSON: one object with the address at start-up, and one with statistics at"
              + " shutdown.")
  private boolean asJson;

  /** The memory that was started last. */
  private volatile @Nullable HostedMemory newest;

  @Override
  public Integer call() {
    List<SettingSource> sources = new ArrayList<>();
    // Files have the same keys as the options, and MemorySettings checks both.
    sources.add(OptionParser.settings(spec));
    if (config != null) {
      sources.add(YamlMap.read(config, keysOfFile()));
    }
    try (Ending ending = new Ending(spec)) {
      MemorySettings given = new MemorySettings(sources);
      InetSocketAddress port = given.metrics().orElse(null);
      ServiceHost host =
          group == null
              ? ServiceHost.adopt(keep(start(given)), port)
              : ofGroup(group, given, sources);
      int code =
          new Hosting()
              .run(spec, ending, host, () -> Optional.ofNullable(newest).map(this::started), false);
      if (code == ExitCode.HOLDS) {
        Hosting.say(spec.commandLine().getOut(), counted(Objects.requireNonNull(newest)));
      }
      return code;
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  static void logRelease(int memory) {
    LoggerFactory.getLogger(MemoryCommand.class)
        .info("memory {} runs Remora {}", memory, Release.CURRENT.version());
  }

  private Host keep(Host memory) {
    newest = HostedMemory.of(memory);
    return memory;
  }

  /** The keys that a memory's own file may have. */
  private static Set<String> keysOfFile() {
    Set<String> keys = new TreeSet<>(MemorySettings.KEYS);
    keys.addAll(List.of("number", "listen", "key-file", "tls-store", "tls-password-file"));
    keys.addAll(List.of("transport", "processes", "members", "private-key"));
    keys.addAll(HostDefined.KEYS);
    return keys;
  }

  private Host start(MemorySettings given) throws IOException {
    if (given.transport() == Transport.RDMA) {
      given.checkRdma();
      int memory = given.number();
      given.cardAddress(); // reported first if it is missing
      int count = given.processes();
      var settings =
          Rdma.settings(memory, count, count, given, authentication(given, count + memory));
      try {
        logRelease(memory);
        return Rdma.start(settings, given, HostDefined.regions(given));
      } catch (IllegalArgumentException e) {
        throw new BadInputException("--define: " + e.getMessage());
      }
    }
    if (given.has("processes") && !given.has("define")) {
      throw new BadInputException("--processes needs --define or --transport rdma");
    }
    if (given.has("members") || given.has("private-key") || trustEverybody) {
      throw new BadInputException(
          "--members, --private-key and --trust-everybody work only with --transport rdma");
    }
    MemoryHost.Settings settings = MemoryHost.of(given.number(), given.listen(), given.security());
    given.complete(settings.regions(HostDefined.regions(given)));
    try {
      logRelease(given.number());
      return settings.start();
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--define: " + e.getMessage());
    }
  }

  private ServiceHost ofGroup(Path path, MemorySettings given, List<SettingSource> sources)
      throws IOException {
    if (given.has("define")) {
      throw new BadInputException(
          "--define cannot be combined with --group: the replicas create the regions of the log"
              + " themselves");
    }
    if (given.has("processes")
        || given.has("members")
        || given.has("private-key")
        || trustEverybody) {
      throw new BadInputException(
          "--processes, --members, --private-key and --trust-everybody cannot be combined"
              + " with --group");
    }
    int memory = given.number();
    Group file =
        Group.readAsWritten(path, given.has("transport") ? Names.of(given.transport()) : null);
    file.number("--number", memory, file.memories().size());
    HostDefined.regions(given); // refuses the options that need --define
    logRelease(memory);
    return ServiceHost.start(
        file,
        memory,
        in -> keep(Successions.startMemory(in, sources)),
        given.metrics().orElse(null));
  }

  /** How a memory behind an RDMA card authenticates processes. */
  private PeerAuthentication authentication(MemorySettings given, int self) throws IOException {
    boolean keys = given.has("members") || given.has("private-key");
    boolean secret = given.has("key-file");
    if ((keys ? 1 : 0) + (secret ? 1 : 0) + (trustEverybody ? 1 : 0) != 1) {
      throw new BadInputException(
          "give exactly one of: --key-file, --trust-everybody, or --members with --private-key");
    }
    try {
      if (secret) {
        return Rdma.ofKey(given.path("key-file"), self);
      }
      if (trustEverybody) {
        return PeerAuthentication.none();
      }
      return PeerAuthentication.signed(
          new Ed25519Signer(
              Ed25519.bouncyCastle(),
              self,
              KeyFiles.loadPrivate(given.path("private-key")),
              Membership.load(given.path("members"))));
    } catch (IllegalArgumentException e) {
      throw new BadInputException(
          "cannot set up authentication as member " + self + " of the group: " + e.getMessage());
    }
  }

  private String started(HostedMemory memory) {
    return asJson
        ? JsonText.object(generator -> {
          generator.writeNumberProperty("memory", memory.host().number());
          generator.writeStringProperty("listen", memory.listens());
          generator.writeStringProperty(
              "incarnation", Long.toHexString(memory.host().incarnation()));
        })
        : "memory " + memory.host().number() + " listens at " + memory.listens();
  }

  private String counted(HostedMemory memory) {
    return asJson ? JsonText.object(memory::counted) : "stopped; " + memory.did();
  }
}
