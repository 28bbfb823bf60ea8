package org.remora.tests.verbs;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.tests.log.RemoteLogConformance;
import org.remora.tests.support.SoftRoce;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.VerbsNode;

/** The log over RDMA. */
@SoftRoce
class LogOverRdmaTest extends RemoteLogConformance {
  private static final int PORT = 7_500;

  private static List<InetSocketAddress> addresses(int port, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> new InetSocketAddress(Pair.address(), port + i))
        .toList();
  }

  @Override
  protected Host host(int memory) throws IOException {
    return MemoryHost.of(memory, PROCESSES_MAX, addresses(PORT, MEMBERS).get(memory - 1))
        .authentication(Members.authentication(PROCESSES_MAX + memory, PROCESSES_MAX + MEMBERS))
        .growsTo(PROCESSES_MAX)
        .definers(ProcessSet.all(PROCESSES_MAX))
        .start();
  }

  @Override
  protected Node node(int self, int processes) throws IOException {
    return VerbsNode.of(
            self,
            new VerbsNode.Group(addresses(PORT + MEMBERS, processes), addresses(PORT, MEMBERS)))
        .authentication(Members.authentication(self, PROCESSES_MAX + MEMBERS))
        .hostsAfter(PROCESSES_MAX)
        .start();
  }

  @Override
  protected HeartbeatOmega.Settings detector() {
    return NodeProgram.DETECTOR;
  }

  @Override
  protected LogSettings settings() {
    return LogSettings.of(1)
        .withKeptBy(LogSettings.KeptBy.LEADER)
        .withRing(64, 16)
        .withEntryBytes(512)
        .withTransfer(8 * 1024, 1024)
        .withTiming(NodeProgram.LOG_TIMING);
  }
}
