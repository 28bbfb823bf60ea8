package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.faults.ByzantineCluster.CORRECT;
import static org.remora.tests.faults.ByzantineCluster.LIAR;
import static org.remora.tests.faults.ByzantineCluster.MEMORIES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.checking.adversary.Liar;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Seeds;

/**
 * A Byzantine store from {@code remora init} goes through one fault after another under load, while
 * one replica lies throughout. After each fault, every answered change is present exactly once, the
 * correct replicas have the same state, and the clients' history is linearizable.
 */
public abstract class ByzantineCampaign {
  /** So small that every round overwrites the rings and passes checkpoints. */
  private static final String SIZES = "  ring: 8\n  entry-bytes: 4096\n  checkpoint-entries: 16\n";

  private static final int CLIENTS = 3;

  /** The first five come first and in this order, so that a short campaign has them. */
  private enum Fault {
    CLIENT_ADDED,
    MEMORY_EMPTIED,
    ALL_KILLED,
    REPLICA_KILLED,
    REPLICA_PAUSED,
    LIAR_KILLED,
    MEMORY_KILLED,
    MEMORY_PAUSED
  }

  @TempDir private Path directory;
  private final SplittableRandom random = new SplittableRandom(Seeds.SEED);
  private Path file;
  private ByzantineCluster cluster;
  private StoreLoad load;

  /** The client that was added last; 0 before the first. */
  private int added;

  /** The number of faults. */
  protected abstract int rounds();

  /** The longest wait for an answer, or for the group to recover. */
  protected abstract Duration patience();

  /** Whether a memory that is killed keeps its contents. */
  protected abstract boolean hasJournals();

  /** The text of the group file for this transport. Further files may be written beside it. */
  protected abstract String adapt(String yaml, Path directory) throws IOException;

  @Test
  @Timeout(value = 4, unit = TimeUnit.HOURS)
  void nothingAnsweredIsLostBesideALiar() throws Exception {
    System.out.println("seed " + Seeds.SEED);
    ByzantineCluster.remora("init", directory.toString(), "--byzantine", "--clients=2");
    file = directory.resolve("group.yaml");
    String yaml = Files.readString(file).replace("byzantine:\n", "byzantine:\n" + SIZES);
    Files.writeString(file, adapt(yaml, directory));
    try (ByzantineCluster started =
        new ByzantineCluster(file, patience(), () -> any(List.of(Liar.values())))) {
      cluster = started;
      cluster.start(all(MEMORIES));
      try (StoreLoad clients = new StoreLoad(cluster, CLIENTS, 2, Seeds.SEED)) {
        load = clients;
        load.saveProcessorTime();
        load.awaitAnswers(20);
        cluster.awaitRecovery();
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        for (int round = 1; round <= rounds(); round++) {
          if (faults.isEmpty()) {
            faults.addAll(List.of(Fault.values()));
          }
          Fault fault = faults.remove(round <= 5 ? 0 : random.nextInt(faults.size()));
          System.out.println(round + ": " + fault);
          happens(fault);
          load.awaitAnswers(60);
          cluster.awaitRecovery();
          load.check(2, 3);
          if (added > 0) {
            assertThat(cluster.client(added).get("added")).contains("by " + added);
          }
        }
        load.endAndCheck(2, 3);
      }
    } finally {
      KeptLogs.keep(directory, "byzantine-campaign");
    }
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private static List<String> all(List<String> memories) {
    List<String> all = new ArrayList<>(memories);
    all.add(LIAR);
    all.addAll(CORRECT);
    return all;
  }

  private void happens(Fault fault) throws Exception {
    String memory = any(MEMORIES);
    switch (fault) {
      case CLIENT_ADDED -> addClient();
      case MEMORY_EMPTIED -> {
        cluster.kill(List.of(memory));
        cluster.empty(memory);
        cluster.start(List.of(memory));
      }
      // Without journals, the log survives the loss of a minority of the memories only.
      case ALL_KILLED -> restart(all(hasJournals() ? MEMORIES : List.of(memory)));
      case REPLICA_KILLED -> restart(List.of(any(CORRECT)));
      case REPLICA_PAUSED -> pause(any(CORRECT));
      case LIAR_KILLED -> restart(List.of(LIAR));
      case MEMORY_KILLED -> restart(List.of(memory));
      case MEMORY_PAUSED -> pause(memory);
    }
  }

  private void restart(List<String> members) throws Exception {
    load.awaitAnswers(
        1 + random.nextInt(20)); // so that the kill falls anywhere between checkpoints
    cluster.kill(members);
    cluster.start(members);
  }

  /** Beside the liar the log may stand still meanwhile, so the pause cannot wait for answers. */
  private void pause(String member) throws Exception {
    Processes.pause(cluster.process(member));
    TimeUnit.MILLISECONDS.sleep(random.nextInt(1_500));
    Processes.resume(cluster.process(member));
  }

  private void addClient() throws Exception {
    added = Math.max(added, 2) + 1;
    ByzantineCluster.remora(
        "client", "--group=" + file, "--patience=" + patience().toSeconds(), "add-client");
    cluster.client(added).set("added", "by " + added);
    load.countChange();
  }
}
