package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.SoftRoce;
import org.remora.verbs.VerbsMachine;
import org.remora.verbs.nic.Access;

/**
 * Connections, registrations and allocations are released: the resources in use at the end do not
 * depend on how many there were. The suite runs a short version. {@code
 * -Dremora.soft-roce.connects=10000 -Dremora.soft-roce.operations=1000000} runs the full one.
 *
 * <p>Each test runs in its own JVM, whose whole heap is resident from the start. So only leaks make
 * its resident memory grow.
 */
@SoftRoce
@Nightly
class LeakTest {
  private static final int CONNECTS = Integer.getInteger("remora.soft-roce.connects", 200);
  private static final int OPERATIONS = Integer.getInteger("remora.soft-roce.operations", 20_000);
  private static final int MACHINES = 10;

  /** What code that is compiled late takes, and the holes between what is kept. */
  private static final long RESIDENT_KIB = 4 * 1_024;

  /** What the JVM remembers of classes and threads. */
  private static final long HEAP_KIB = 1_024;

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void connectionsLeaveNothing() throws Exception {
    run("connections", CONNECTS);
  }

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void machinesAndOperationsLeaveNothing() throws Exception {
    run("operations", OPERATIONS);
  }

  private static void run(String what, int count) throws Exception {
    ProcessBuilder program =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-Xms64m",
                "-Xmx64m",
                "-XX:+AlwaysPreTouch",
                "-XX:SoftRefLRUPolicyMSPerMB=0", // what may go when memory is short goes at once
                "-Dremora.rdma.address=" + Pair.address(),
                "-cp",
                System.getProperty("java.class.path"),
                LeakTest.class.getName(),
                what,
                Integer.toString(count))
            .redirectErrorStream(true);
    program.environment().put("MALLOC_ARENA_MAX", "1"); // with the fewest holes
    Process process = program.start();
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      out.lines().forEach(System.out::println);
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /** One of the tests in this JVM: {@code connections COUNT} or {@code operations COUNT}. */
  public static void main(String[] args) throws Exception {
    int count = Integer.parseInt(args[1]);
    boolean connections = args[0].equals("connections");
    // Until all classes are loaded, all that is used often is compiled and all buffers are there.
    work(connections, connections ? 100 : 5_000);
    System.out.println("at first: " + Usage.now()); // a look that loads classes of its own
    Usage before = Usage.now();
    work(connections, count);
    Usage.now().checkAgainst(before, count + " " + args[0]);
  }

  private static void work(boolean connections, int count) throws Exception {
    if (connections) {
      for (int i = 0; i < count; i++) {
        connect();
      }
    } else {
      for (int i = 0; i < MACHINES; i++) {
        machine(count / MACHINES);
      }
    }
  }

  private static void connect() throws IOException {
    try (Pair pair = new Pair(Access.NONE)) {
      assertThat(pair.client.pair.number()).isPositive();
    }
  }

  /** A machine in which a process writes and reads so often, and is refused in between. */
  private static void machine(int operations) throws Exception {
    Region region = Region.of(0, "slots", 4, 64, Permission.open(2), LegalChange.NEVER);
    Region others = Region.of(1, "others", 4, 64, Permission.soleWriter(2, 2), LegalChange.NEVER);
    try (VerbsMachine machine =
        VerbsMachine.of(2, 1, InetAddress.getByName(Pair.address())).build()) {
      machine.defineEverywhere(region);
      machine.defineEverywhere(others);
      CompletableFuture<Boolean> done = new CompletableFuture<>();
      Memory memory = machine.process(1).memory(1);
      machine.process(1).execute(() -> next(memory, List.of(region, others), operations, done));
      assertThat(done.get(50, TimeUnit.MINUTES)).isTrue();
      assertThat(machine.failure(1)).isEmpty();
    }
  }

  private static void next(
      Memory memory, List<Region> regions, int left, CompletableFuture<Boolean> done) {
    if (left <= 0) {
      done.complete(true);
    } else if (left % 1_000 == 0) {
      memory.write(
          regions.get(1),
          0,
          Value.ofWord(left),
          outcome -> {
            if (outcome == Outcome.NAK) {
              next(memory, regions, left - 1, done);
            } else {
              done.complete(false);
            }
          });
    } else if (left % 2 == 0) {
      memory.write(
          regions.get(0), left % 4, Value.ofWord(left), o -> next(memory, regions, left - 1, done));
    } else {
      memory.read(regions.get(0), left % 4, (o, v) -> next(memory, regions, left - 1, done));
    }
  }

  /**
   * The resources that this process uses after everything unused has been released.
   *
   * @param resources the RDMA resources that the kernel counts
   * @param files the number of open files
   * @param directBuffers the number of the JVM's buffers outside of the heap
   * @param heapKib the size of the live objects in the heap
   * @param residentKib the resident memory
   */
  private record Usage(
      String resources, long files, long directBuffers, long heapKib, long residentKib) {
    static Usage now() throws Exception {
      BufferPoolMXBean direct =
          ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
              .filter(pool -> pool.getName().equals("direct"))
              .findFirst()
              .orElseThrow();
      // Buffers are given back by a thread of the JVM's, some time after the collection that finds
      // them. It deals with one collection after the other: when it has come to an object of the
      // second, it is done with the first.
      for (int collection = 1; collection <= 2; collection++) {
        ReferenceQueue<Object> found = new ReferenceQueue<>();
        Reference<Object> lost = new PhantomReference<>(new Object(), found);
        System.gc();
        assertThat(found.remove()).isSameAs(lost);
      }
      long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      // The C library keeps what was freed, until it is asked.
      ManagementFactory.getPlatformMBeanServer()
          .invoke(
              new ObjectName("com.sun.management:type=DiagnosticCommand"),
              "systemTrimNativeHeap",
              new Object[0],
              new String[0]);
      return new Usage(
          countResources(), countFiles(), direct.getCount(), heap >> 10, countResident());
    }

    void checkAgainst(Usage before, String after) {
      System.out.println("before: " + before);
      System.out.println("after " + after + ": " + this);
      assertThat(resources).isEqualTo(before.resources);
      assertThat(files).isLessThan(before.files + 10); // the JVM opens a few of its own
      assertThat(directBuffers).isLessThanOrEqualTo(before.directBuffers);
      assertThat(heapKib).isLessThan(before.heapKib + HEAP_KIB);
      assertThat(residentKib).isLessThan(before.residentKib + RESIDENT_KIB);
    }

    private static String countResources() throws Exception {
      Process process = new ProcessBuilder("rdma", "resource", "show").start();
      String shown = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).isZero();
      assertThat(shown).contains(" qp ", " mr ", " pd ", " cq ");
      // Connection ids linger in the kernel's TIMEWAIT; they are no longer this process's.
      return shown.strip().replaceAll("cm_id [0-9]+ ", "");
    }

    private static long countFiles() throws IOException {
      try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
        return files.count();
      }
    }

    private static long countResident() throws IOException {
      for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
        if (line.startsWith("VmRSS:")) {
          return Long.parseLong(line.replaceAll("[^0-9]", ""));
        }
      }
      throw new AssertionError("no VmRSS");
    }
  }
}
