package org.remora.socket;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.remote.NamedAddress;
import org.remora.memory.remote.Operation;
import org.remora.memory.remote.OperationGate;
import org.remora.memory.remote.RemoteConnection;
import org.remora.memory.remote.RemoteMemory;
import org.remora.memory.remote.Transport;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects one process to its memory hosts, over sockets that the process's event loop serves. */
final class SocketTransport implements Transport, Network.Ticking {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);

  private final SocketProcess process;

  /** The present addresses. Any thread may read them. */
  volatile SocketProcess.Group group;

  /** The connections to memories, established or in progress. */
  private final List<MemoryConnection> connections = new ArrayList<>();

  private final Map<Integer, Destination> hosts = new HashMap<>();
  private String trouble = "";

  SocketTransport(SocketProcess process, SocketProcess.Group group, ProcessSet used) {
    this.group = group;
    this.process = process;
    used.stream().forEach(memory -> locate(memory, group.memories().get(memory - 1)));
  }

  private void locate(int memory, Endpoint at) {
    hosts.put(memory, new Destination(at, MemoryConnection.SILENCE_NANOS));
  }

  private Destination host(int memory) {
    return Objects.requireNonNull(hosts.get(memory));
  }

  /** As {@link org.remora.memory.Node#relocate}. */
  void relocate(
      int machine, @Nullable InetSocketAddress ofProcess, @Nullable InetSocketAddress ofMemory) {
    process.loop().check();
    if (ofProcess != null) {
      relocateProcess(machine, Endpoint.tcp(ofProcess.getHostString(), ofProcess.getPort()));
    }
    if (ofMemory != null) {
      Endpoint host = Endpoint.tcp(ofMemory.getHostString(), ofMemory.getPort());
      group = new SocketProcess.Group(group.processes(), with(group.memories(), machine, host));
      locate(machine, host);
      process.remotes().relocate(machine);
    }
  }

  private void relocateProcess(int machine, Endpoint peer) {
    group = new SocketProcess.Group(with(group.processes(), machine, peer), group.memories());
    if (machine <= process.senders.size()) {
      process.sender(machine).relocate(peer);
    } else {
      process.peers.add(new LinkReceiver.Peer(machine));
      process.senders.add(new LinkSender(process, machine, peer));
      process.channels().growTo(machine);
      process.refusals().growTo(machine);
      if (process.remotes().hasBegun()) {
        process.sender(machine).start();
      }
    }
  }

  private static <T> List<T> with(List<T> before, int number, T element) {
    List<T> list = new ArrayList<>(before);
    if (number == list.size() + 1) {
      list.add(element);
    } else {
      list.set(number - 1, element);
    }
    return list;
  }

  void disconnect(int machine, boolean ofProcess, boolean ofMemory) {
    process.loop().check();
    if (ofProcess) {
      process.sender(machine).relocate(null);
    }
    if (ofMemory) {
      process.remotes().disconnect(machine);
    }
  }

  @Override
  public int self() {
    return process.self();
  }

  @Override
  public Clock clock() {
    return process.loop();
  }

  @Override
  public boolean isStopped() {
    return process.loop().isStopped();
  }

  @Override
  public OperationGate gate() {
    return new OperationGate(process.loop(), process.costs());
  }

  @Override
  public long jitter(long bound) {
    return process.network().jitter.nextLong(bound);
  }

  @Override
  public Value encode(Region region) {
    return Wire.encode(region);
  }

  @Override
  public Value encode(Permission permission) {
    return Wire.encode(permission);
  }

  @Override
  public int rangeMax() {
    return Wire.RANGE_MAX;
  }

  @Override
  public Operation operation() {
    return new MemoryConnection.Posted();
  }

  @Override
  public String address(int memory) {
    return host(memory).toString();
  }

  @Override
  public @Nullable RemoteConnection connect(RemoteMemory client) {
    try {
      MemoryConnection made = new MemoryConnection(process, this, client, host(client.number()));
      connections.add(made);
      made.begin();
      return made;
    } catch (IOException e) {
      trouble = "connecting failed (" + e.getMessage() + ")";
      return null;
    }
  }

  @Override
  public String trouble() {
    return trouble;
  }

  @Override
  public void authenticated(int memory) {
    host(memory).reached();
  }

  /** Another process has authenticated a connection from this address. */
  void learn(int other, InetAddress source) {
    process.sender(other).destination.learn(source);
    NamedAddress.memoriesBeside(
            other, group.processes(), group.memories(), at -> String.valueOf(at.host()))
        .filter(hosts::containsKey)
        .forEach(memory -> host(memory).learn(source));
  }

  /** Whether any memory is about to answer an operation. */
  boolean awaitsQuickAnswer() {
    for (int i = 0; i < connections.size(); i++) {
      if (connections.get(i).awaitsQuickAnswer()) {
        return true;
      }
    }
    return false;
  }

  /** As {@link MemoryConnection#renameLog}, for all memories. */
  void renameLog(boolean asks) {
    List.copyOf(connections).forEach(connection -> connection.renameLog(asks));
  }

  void closed(MemoryConnection connection) {
    connections.remove(connection);
  }

  @Override
  public void tick(long now) {
    for (MemoryConnection connection : List.copyOf(connections)) {
      connection.checkSilence(now);
    }
  }

  @Override
  public void begun(Run run) {
    process.startLinks();
  }

  @Override
  public void replaced() {
    process.replaced();
  }

  @Override
  public void info(String text) {
    LOG.info(text);
  }

  @Override
  public void warn(String text) {
    LOG.warn(text);
  }

  @Override
  public void error(String text) {
    LOG.error(text);
  }

  @Override
  public boolean isWarningDue(String subject) {
    return process.throttle().isDue(subject);
  }
}
