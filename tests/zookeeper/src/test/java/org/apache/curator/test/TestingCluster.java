package org.apache.curator.test;

import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooKeeper;
import org.remora.tests.zookeeper.Member;

/**
 * Shadows the class of the same name in Curator's jar, so that the tests that start an ensemble get
 * a group of the coordination service. It has only the methods that those tests call.
 */
public final class TestingCluster implements Closeable {
  /** Tests make a second cluster from servers of a stopped one, and expect their data. */
  private static final Map<InstanceSpec, Member> KNOWN = new ConcurrentHashMap<>();

  private final List<Member> members;

  public TestingCluster(int size) {
    members = Member.group(Stream.generate(InstanceSpec::newInstanceSpec).limit(size).toList(), 0);
    members.forEach(member -> KNOWN.put(member.spec(), member));
  }

  /** Some or all servers of an earlier cluster. The others stay members of the group. */
  public TestingCluster(InstanceSpec... specs) {
    members = Arrays.stream(specs).map(KNOWN::get).toList();
  }

  public Collection<InstanceSpec> getInstances() {
    return members.stream().map(Member::spec).toList();
  }

  public String getConnectString() {
    return members.stream().map(Member::connectString).collect(Collectors.joining(","));
  }

  public void start() throws IOException {
    for (Member member : members) {
      member.start();
    }
  }

  public void stop() {
    members.forEach(Member::stop);
  }

  @Override
  public void close() throws IOException {
    stop();
    for (InstanceSpec spec : getInstances()) {
      if (spec.getDataDirectory().exists()) {
        DirectoryUtils.deleteRecursively(spec.getDataDirectory());
      }
    }
  }

  public boolean killServer(InstanceSpec spec) {
    KNOWN.get(spec).kill();
    return true;
  }

  public boolean restartServer(InstanceSpec spec) throws IOException {
    KNOWN.get(spec).stop();
    KNOWN.get(spec).start();
    return true;
  }

  /** The server that a client is connected to; null if there is none. */
  public InstanceSpec findConnectionInstance(ZooKeeper client) throws ReflectiveOperationException {
    Method method = ZooKeeper.class.getDeclaredMethod("testableRemoteSocketAddress");
    method.setAccessible(true);
    InetSocketAddress address = (InetSocketAddress) method.invoke(client);
    return getInstances().stream()
        .filter(spec -> address != null && spec.getPort() == address.getPort())
        .findAny()
        .orElse(null);
  }
}
