package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.remora.group.Client;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/**
 * Counts the costs of typed commands at three members with disks, in all their threads. The
 * cheapest block of commands counts. Heartbeats and polls cost by time, so a slow block has a
 * higher bound.
 */
@Integration
@Isolated
@Timeout(300)
@EnabledOnOs(OS.LINUX)
@Slow
class CommandCostsTest {
  private static final Service<State> SERVICE = Service.of(State::new, Put.class);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final int BLOCK = 50;

  @TempDir private Path folder;
  private final List<Replicated<State>> members = new ArrayList<>();
  private Group group;

  static final class State {
    final Map<String, String> entries = new TreeMap<>();
  }

  record Put(String key, String value) implements Command<State, Boolean> {
    @Override
    public Boolean applyTo(State state) {
      return state.entries.put(key, value) == null;
    }
  }

  @BeforeEach
  void start() throws Exception {
    GroupBuilder builder =
        Group.builder().key(new byte[32]).set("directory", folder.resolve("data"));
    for (int n = 1; n <= 3; n++) {
      builder.member(
          Endpoint.unix(folder.resolve("p" + n)), Endpoint.unix(folder.resolve("m" + n)));
    }
    group = builder.build();
    for (int n = 1; n <= 3; n++) {
      members.add(group.member(n).withMemory(true).heapBytes(8L << 30).start(SERVICE));
    }
    members.get(0).submit(new Put("key", "")).get();
  }

  @AfterEach
  void stop() {
    members.forEach(Replicated::close);
  }

  private Replicated<State> leader() {
    return members.get(members.get(0).log().summary().join().leader() - 1);
  }

  @Test
  void atTheLeader() throws Exception {
    assertCosts(leader(), 28, 28, 20_000);
  }

  @Test
  void throughAClient() throws Exception {
    try (Client<State> client = group.client(SERVICE)) {
      assertCosts(client, 36, 32, 30_000);
    }
  }

  /**
   * A full ring would take 128 MiB at each memory, and again at the leader. Here these four rings
   * take 16 MiB each, and so does each follower's cache of entries.
   */
  @Test
  void besideASmallStateLargeCommandsLeaveLittleBehind() throws Exception {
    long before = liveBytes();
    Replicated<State> leader = leader();
    for (int i = 0; i < 2_500; i++) {
      leader.submit(new Put("key", "v".repeat(60_000))).get();
    }

    assertThat((liveBytes() - before) >> 20).as("MiB").isLessThan(120);
  }

  /** The serial collector leaves some garbage in place, except in every fourth full collection. */
  private static long liveBytes() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      ManagementFactory.getMemoryMXBean().gc();
      least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
    return least;
  }

  private static void assertCosts(
      ServiceAccess<State> access, int wakeUpsMax, int copiesMax, int bytesMax) throws Exception {
    Cost wakeUps = each(access, 64, CommandCostsTest::wakeUps);
    Cost small = each(access, 64, CommandCostsTest::allocated);
    Cost large = each(access, 64 + 2_000, CommandCostsTest::allocated);
    System.out.printf(
        "%d wake-ups, %d copies, %d bytes%n",
        wakeUps.count, (large.count - small.count) / 2_000, small.count);
    wakeUps.assertAtMost("wake-ups", wakeUpsMax, 8);
    small.assertAtMost("allocated bytes", bytesMax, 4_000);
    large.assertAtMost(
        "allocated bytes with the copies of the value", bytesMax + copiesMax * 2_000L, 4_000);
  }

  /** The count for one command, and its time in whole milliseconds. */
  private record Cost(long count, long millis) {
    void assertAtMost(String name, long most, long perMillisecond) {
      assertThat(count).as(name).isBetween(1L, most + millis * perMillisecond);
    }
  }

  /** The counter has a number for each thread, because threads may end. */
  private static Cost each(
      ServiceAccess<State> access, int bytes, Callable<Map<Long, Long>> counter) throws Exception {
    Put put = new Put("key", "v".repeat(bytes));
    Cost least = new Cost(Long.MAX_VALUE, 0);
    for (int block = 0; block < 20; block++) {
      long began = System.nanoTime();
      Map<Long, Long> before = counter.call();
      for (int i = 0; i < BLOCK; i++) {
        access.submit(put).get();
      }
      long sum =
          counter.call().entrySet().stream()
              .mapToLong(now -> Math.max(0, now.getValue() - before.getOrDefault(now.getKey(), 0L)))
              .sum();
      if (sum / BLOCK < least.count) {
        least = new Cost(sum / BLOCK, (System.nanoTime() - began) / 1_000_000 / BLOCK);
      }
    }
    return least;
  }

  private static Map<Long, Long> allocated() {
    Map<Long, Long> bytes = new HashMap<>();
    for (long id : THREADS.getAllThreadIds()) {
      bytes.put(id, THREADS.getThreadAllocatedBytes(id));
    }
    return bytes;
  }

  private static Map<Long, Long> wakeUps() throws IOException {
    Map<Long, Long> sleeps = new HashMap<>();
    try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path task : tasks) {
        try {
          String count =
              Files.readString(task.resolve("status"))
                  .replaceAll("(?s).*\nvoluntary_ctxt_switches:\\s*(\\d+).*", "$1");
          sleeps.put(Long.valueOf(task.getFileName().toString()), Long.valueOf(count));
        } catch (IOException e) {
          if (Files.exists(task)) {
            throw e;
          }
        }
      }
    }
    return sleeps;
  }
}
