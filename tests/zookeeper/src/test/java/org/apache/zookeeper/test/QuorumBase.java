package org.apache.zookeeper.test;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.apache.curator.test.DirectoryUtils;
import org.apache.curator.test.InstanceSpec;
import org.apache.zookeeper.TestableZooKeeper;
import org.apache.zookeeper.server.quorum.QuorumPeer.ServerState;
import org.remora.tests.zookeeper.Member;

/**
 * Shadows the class of the same name in ZooKeeper's test jar, so that {@code CheckTest} gets five
 * servers of the coordination service. It has only the methods that this test calls.
 */
public final class QuorumBase extends ClientBase {
  private List<Member> members = List.of();

  /** Starts the servers. The service needs no oracle, which breaks ties for ZooKeeper. */
  public void setUp(boolean withObservers, boolean withOracle) throws Exception {
    setUpAll(); // lets the base class track its clients
    List<InstanceSpec> specs = Stream.generate(InstanceSpec::newInstanceSpec).limit(5).toList();
    members = Member.group(specs, withObservers ? 2 : 0);
    for (Member member : members) {
      member.start();
    }
    createClient(members.get(0).connectString()).close(); // waits for a leader
  }

  /** Connects to a server in this state. */
  public TestableZooKeeper createClient(CountdownWatcher watcher, ServerState state)
      throws IOException, InterruptedException {
    Member leader = members.get(members.get(0).leader() - 1);
    Member chosen =
        state == ServerState.LEADING
            ? leader
            : members.stream()
                .filter(member -> !member.equals(leader))
                .filter(member -> member.isObserver() == (state == ServerState.OBSERVING))
                .findFirst()
                .orElseThrow();
    return createClient(watcher, chosen.connectString());
  }

  @Override
  public void tearDown() throws Exception {
    tearDownAll();
    for (Member member : members) {
      member.stop();
      DirectoryUtils.deleteRecursively(member.spec().getDataDirectory());
    }
  }
}
