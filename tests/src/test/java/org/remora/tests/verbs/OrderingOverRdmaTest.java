package org.remora.tests.verbs;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.fabric.ShortRun;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/** The ordering service on the Byzantine log, with memories behind an RDMA card. */
@SoftRoce
@Slow
class OrderingOverRdmaTest {
  @Test
  void threeOrderersServeOneValidChain(@TempDir Path directory) throws Exception {
    ShortRun.run(directory, "rdma", Pair.address());
  }
}
