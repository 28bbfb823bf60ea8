package org.remora.tests.verbs;

import java.io.IOException;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.tests.byzantine.ByzantineLogConformance;
import org.remora.tests.support.SoftRoce;
import org.remora.verbs.VerbsMachine;

/** The Byzantine log with memories behind an RDMA card. */
@SoftRoce
class ByzantineLogOverRdmaTest extends ByzantineLogConformance {
  @Override
  protected RunningMachine machine(IntFunction<Signer> signers) throws IOException {
    return VerbsMachine.of(3, 3, InetAddress.getByName(Pair.address())).signers(signers).build();
  }

  /** Small registers and a long timeout, for an emulated card. */
  @Override
  protected ByzantineLog log() {
    return super.log().withEntryBytes(1_024).withPatienceNanos(TimeUnit.SECONDS.toNanos(1));
  }
}
