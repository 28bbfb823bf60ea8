package org.remora.group.config;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;

/**
 * The settings of a memory host. They have three sources, in this order of precedence: the command
 * line, the host's own configuration file, and the host's entry in a group file. A setting has the
 * same name in all three.
 */
public final class MemorySettings {
  private static final int PROCESSES_MAX = 4_095;

  /** The keys that a memory's entry in a group file may have, besides its address. */
  public static final Set<String> KEYS =
      FileSection.MEMORIES.keys().stream()
          .filter(key -> !Set.of("listen", "spare", "bind").contains(key))
          .collect(Collectors.toUnmodifiableSet());

  /** Those of them that memories over RDMA do not support. */
  static final List<String> SOCKETS_ONLY = List.of("connections-max");

  private final List<SettingSource> sources;

  /** The settings from these sources, the most important one first. */
  public MemorySettings(List<SettingSource> sources) {
    this.sources = List.copyOf(sources);
  }

  /** A further memory of a group has the settings of memory 1, except for those of one host. */
  static YamlMap ofFurther(List<YamlMap> memories) {
    return memories.get(0).only(key -> !Set.of("store", "bind", "metrics").contains(key));
  }

  /** Whether any source has a setting. */
  public boolean has(String key) {
    return sources.stream().anyMatch(source -> source.has(key));
  }

  private SettingSource source(String key) {
    for (SettingSource source : sources) {
      if (source.has(key)) {
        return source;
      }
    }
    throw new GroupException("--" + key + " is needed");
  }

  /** The address at which the memory serves its metrics, if it has one. */
  public Optional<InetSocketAddress> metrics() {
    return has("metrics")
        ? Optional.of(value("metrics", ListenAddress::forClients))
        : Optional.empty();
  }

  /** The number of the memory. */
  public int number() {
    return value("number", text -> (int) number(text, 1, PROCESSES_MAX));
  }

  /** The transport; by default sockets. */
  public Transport transport() {
    return has("transport")
        ? value("transport", Transport.class, Transport::parse)
        : Transport.SOCKETS;
  }

  /**
   * The number of processes in the group. It is needed for RDMA, and if the host defines the
   * regions.
   */
  public int processes() {
    return value("processes", text -> (int) number(text, 1, 0xFFFF));
  }

  /** The address of an RDMA card, and a port. */
  public InetSocketAddress cardAddress() {
    return value("listen", text -> ListenAddress.parse(text).card());
  }

  /** The processes that may define regions: by default all, but none if the host defines them. */
  ProcessSet definers(int processes) {
    return has("definers")
        ? value("definers", ProcessSet.class, MemorySettings::processes)
        : has("define") ? ProcessSet.none() : ProcessSet.all(processes);
  }

  /** The address to listen at. */
  public Endpoint listen() {
    Endpoint listen = source("listen").endpoint("listen");
    return value("listen", text -> transport().checked(listen));
  }

  /** The credentials of the host, which must be among these settings. */
  public Security security() {
    if (has("key-file") == has("tls-store")) {
      throw new GroupException("either --key-file or --tls-store is needed");
    }
    return has("key-file")
        ? PreSharedKeys.ofGroup(Secrets.key(path("key-file")))
        : Secrets.tls(path("tls-store"), path("tls-password-file"));
  }

  /** Rejects settings that memories over RDMA do not support. */
  public void checkRdma() {
    List<String> others = new ArrayList<>(SOCKETS_ONLY);
    others.addAll(List.of("tls-store", "tls-password-file"));
    for (String other : others) {
      if (has(other)) {
        throw new GroupException("--" + other + " cannot be combined with --transport rdma");
      }
    }
  }

  /** Applies all other settings to those of a host. */
  public void complete(MemoryHost.Settings settings) {
    if (has("definers") || has("define")) {
      settings.definers(definers(0));
    }
    limit("bytes-max", Long.MAX_VALUE, settings::bytesMax);
    limit("regions-max", 1 << 20, n -> settings.regionsMax((int) n));
    limit("connections-max", 1 << 16, n -> settings.connectionsMax((int) n));
    durability().ifPresent(settings::durable);
  }

  /** The journal and its policy; empty if the memory has none. */
  Optional<Durability> durability() {
    if (has("store")) {
      Durability.Policy policy =
          has("fsync")
              ? value("fsync", Durability.Policy.class, MemorySettings::policy)
              : Durability.Policy.EACH;
      return Optional.of(new Durability(path("store"), policy));
    } else if (has("fsync")) {
      throw new GroupException("--fsync needs --store");
    }
    return Optional.empty();
  }

  /** Applies a limit, if it is given. It must be at least 1. */
  void limit(String key, long most, LongConsumer setting) {
    if (has(key)) {
      setting.accept(value(key, text -> number(text, 1, most)));
    }
  }

  /** A number that is at least 1, or its default. */
  public int count(String key, int otherwise) {
    return has(key) ? value(key, text -> (int) number(text, 1, Integer.MAX_VALUE)) : otherwise;
  }

  <T> T value(String key, Function<String, T> parser) {
    return source(key).value(key, parser);
  }

  /** As {@link SettingSource#value(String, Class, Function)}. The setting is mandatory. */
  public <T> T value(String key, Class<T> type, Function<String, T> parser) {
    return source(key).value(key, type, parser);
  }

  /** The file that a setting names. The setting is mandatory. */
  public Path path(String key) {
    return source(key).path(key);
  }

  /** Parses numbers of processes, separated by commas. */
  public static ProcessSet processes(String text) {
    List<Integer> processes = new ArrayList<>();
    for (String process : text.split(",", -1)) {
      processes.add((int) number(process.trim(), 1, PROCESSES_MAX));
    }
    return ProcessSet.of(processes.stream().mapToInt(Integer::intValue).toArray());
  }

  /**
   * When a journal is forced to the disk: {@code none}, {@code interval} or {@code each}.
   *
   * @throws IllegalArgumentException for another name
   */
  public static Durability.Policy policy(String name) {
    return switch (name) {
      case "none" -> Durability.Policy.NONE;
      case "interval" -> Durability.Policy.INTERVAL;
      case "each" -> Durability.Policy.EACH;
      default -> throw new IllegalArgumentException("must be none, interval or each, not " + name);
    };
  }

  static long number(String text, long min, long max) {
    long number = Long.parseLong(text);
    if (number < min || number > max) {
      throw new IllegalArgumentException(
          "must be a number from " + min + " to " + max + ", not " + text);
    }
    return number;
  }
}
