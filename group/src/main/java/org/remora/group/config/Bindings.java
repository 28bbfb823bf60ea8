package org.remora.group.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.socket.Endpoint;
import org.slf4j.LoggerFactory;

/**
 * The addresses at which members listen, where the setting {@code bind} changes the announced ones.
 */
final class Bindings {
  private static final String BIND = "bind";
  private static final Pattern HOST =
      Pattern.compile("(?!\\d+$)[\\w.-]+|[\\p{XDigit}.]*(:[\\p{XDigit}.]*){2,}");
  private static final Pattern LOOPBACK = Pattern.compile("(?i)localhost|127(\\.\\d+){3}|[0:]+:1");

  private final @Nullable String common;

  /** Checks the settings of all members, so that each machine reports a mistake. */
  Bindings(YamlMap top, List<YamlMap> memories, List<YamlMap> replicas, boolean hasCards) {
    common = top.has(BIND) ? top.value(BIND, Bindings::host) : null;
    for (YamlMap entry : Stream.concat(memories.stream(), replicas.stream()).toList()) {
      if (entry.has(BIND)) {
        boolean isForListen =
            entry.value(BIND, Bindings::parse).port() > 0 || memories.contains(entry);
        if (isForListen && (hasCards || entry.endpoint("listen").host() == null)) {
          throw entry.mistake(BIND, "cannot change the address of an RDMA card or a Unix socket");
        }
      }
      for (String port : List.of("clients", "admin")) {
        String key = BIND + "-" + port;
        if (entry.has(key)) {
          entry.value(key, Bindings::parse);
          if (!entry.has(port)) {
            throw entry.mistake(key, "needs '" + port + "', the address that others call");
          }
        }
      }
    }
  }

  private static String host(String text) {
    if (!HOST.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "must be a host such as 0.0.0.0, or at a member tcp:HOST:PORT, not " + text);
    }
    return text;
  }

  /** A host alone gets the port 0, which stands for the announced one. */
  private static Endpoint parse(String text) {
    return text.startsWith("tcp:") ? Endpoint.parse(text) : Endpoint.tcp(host(text), 0);
  }

  /** The address to bind for the announced one that a member's entry has under {@code key}. */
  Endpoint of(YamlMap entry, String key, Endpoint announced) {
    String own = key.equals("listen") ? BIND : BIND + "-" + key;
    if (entry.has(own) && announced.host() != null) {
      Endpoint given = entry.value(own, Bindings::parse);
      return given.port() > 0 ? given : new Endpoint(given.host(), announced.port(), null);
    }
    String host = entry.has(BIND) ? entry.value(BIND, Bindings::parse).host() : common;
    // A general setting must not open a port that was meant for this machine alone.
    return host == null || isLocal(announced) ? announced : Endpoint.tcp(host, announced.port());
  }

  InetSocketAddress of(YamlMap entry, String key, InetSocketAddress announced) {
    Endpoint called = Endpoint.tcp(announced.getHostString(), announced.getPort());
    Endpoint bound = of(entry, key, called);
    return bound.equals(called) ? announced : new InetSocketAddress(bound.host(), bound.port());
  }

  private static boolean isLocal(Endpoint at) {
    return at.host() == null || LOOPBACK.matcher(at.host()).matches();
  }

  /** Warns if a member is to listen under a name that other machines cannot reach it by. */
  static void warnOfLoopback(GroupFile file, String member, Endpoint bound) {
    String name = bound.host();
    if (name == null
        || isLocal(bound)
        || file.replicas().stream().allMatch(at -> isLocal(at) || name.equals(at.host()))) {
      return;
    }
    try {
      InetAddress address = Platform.current().resolve(name);
      if (address.isLoopbackAddress()) {
        LoggerFactory.getLogger(Starts.class)
            .warn(
                "{}: the name {} leads to {} on this machine, so other machines get 'Connection refused'."
                    + " Correct /etc/hosts, or set 'bind: 0.0.0.0' in {}",
                member,
                name,
                address.getHostAddress(),
                file);
      }
    } catch (UnknownHostException unknown) {
      // The attempt to listen reports it.
    }
  }
}
