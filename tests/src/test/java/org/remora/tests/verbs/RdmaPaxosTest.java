package org.remora.tests.verbs;

import java.net.InetSocketAddress;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;
import org.remora.verbs.channel.Transport;

/** Paxos over RDMA SEND and RECV, in the virtual machine with Soft-RoCE. */
@SoftRoce
@Slow
final class RdmaPaxosTest extends PaxosOverChannels {
  @Override
  Transport transport() {
    return Transport.rdma(System.getProperty("remora.rdma.device", "rxe0"));
  }

  @Override
  InetSocketAddress anyPort() {
    return new InetSocketAddress(System.getProperty("remora.rdma.address", "10.77.0.1"), 0);
  }
}
