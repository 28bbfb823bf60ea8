package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.remora.memory.ProcessSet;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.Durability;
import org.remora.socket.host.JournalStore;
import org.remora.tests.disk.Trial;

/** The forced writes of a memory behind a card. They need neither a card nor a socket. */
public final class HostJournalScenario {
  private HostJournalScenario() {}

  /** A settled change survives. Once a process writes past the journal, no past state returns. */
  public static void run(Trial trial) throws IOException {
    JournalStore store = open(trial.disk);
    HostJournal journal =
        new HostJournal(
            MemoryHost.of(1, 1, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1))
                .answersFromRam(),
            store,
            new HostedRegions(false, ProcessSet.of(1), 0, 0, true));
    journal.record(to -> to.setLog(7));
    journal.settle();
    trial.afterCuts(disk -> assertThat(open(disk).log()).isEqualTo(7));
    journal.opens();
    trial.afterCuts(disk -> assertThat(open(disk).incarnation()).isNotEqualTo(store.incarnation()));
    journal.close(true);
    trial.afterCuts(disk -> assertThat(open(disk).incarnation()).isEqualTo(store.incarnation()));
  }

  private static JournalStore open(SimDisk disk) throws IOException {
    return new JournalStore(
        new Durability(disk.path("/journal"), Durability.Policy.EACH), 1, false, null);
  }
}
