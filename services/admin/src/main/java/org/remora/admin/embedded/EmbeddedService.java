package org.remora.admin.embedded;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminServer;
import org.remora.admin.HostedService;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.spi.HostProvider;
import org.remora.log.Log;

/**
 * The service of a member that a program has started by itself. Its admin port gives way if the
 * program opens an {@link AdminServer} of its own for that member, at the same address.
 */
public final class EmbeddedService implements HostedService {
  private static final Map<Log, OpenPort> OPEN = new ConcurrentHashMap<>();

  private record OpenPort(EmbeddedService service, AdminServer server) {}

  private final HostProvider.Listener listener;
  private volatile boolean hasGivenWay;
  private List<InetSocketAddress> addresses = List.of();
  private @Nullable Log log;

  EmbeddedService(HostProvider.Listener listener) {
    this.listener = listener;
  }

  /** Closes the port that a member has opened by itself, if it has one of these numbers. */
  public static void giveWay(Log log, List<InetSocketAddress> wanted) {
    OpenPort open = OPEN.get(log);
    if (open != null
        && wanted.stream().anyMatch(each -> each.getPort() == open.server.address().getPort())) {
      open.service.hasGivenWay = true;
      OPEN.remove(log);
      open.server.close();
    }
  }

  @Override
  public List<InetSocketAddress> adminAddresses(Group group, int replica) {
    addresses = hasGivenWay ? List.of() : HostedService.super.adminAddresses(group, replica);
    return addresses;
  }

  @Override
  public StateMachine machine(Group group) {
    return listener.machine();
  }

  @Override
  public void open(Member member, AdminServer.Builder port) throws IOException {
    if (!addresses.isEmpty()) {
      log = member.log();
      OPEN.put(member.log(), new OpenPort(this, port.start()));
    }
    listener.started(member);
  }

  @Override
  public Optional<String> obstacle() {
    return listener.waitsFor();
  }

  @Override
  public void drain() {
    listener.stopping();
  }

  @Override
  public void close() {
    if (log != null) {
      OPEN.remove(log);
    }
  }
}
