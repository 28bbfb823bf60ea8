package org.remora.subjects;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.log.Log;
import org.remora.memory.Node;

/**
 * Runs Remora's log for the benchmark, over sockets. The three replicas run in this JVM, as do
 * those of the other benchmarked systems. Each of the three memories runs in its own JVM. Commands
 * are submitted at the leader. The thread that submits them also runs the leader's event loop. So
 * that thread itself writes to the sockets and waits for the answers.
 */
public final class SocketLogSubject extends LeaderSubject {
  private static final int START_SECONDS_MAX = 30;

  /** Option key; the value is {@code tcp} or {@code unix}. */
  static final String TRANSPORT = "transport";

  private @Nullable Node process;

  /** Creates the subject. */
  public SocketLogSubject() {}

  @Override
  public void start(Path directory, Map<String, String> options) throws Exception {
    boolean unix = "unix".equals(options.get(TRANSPORT));
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    GroupBuilder builder = Group.builder().key(key).set("directory", "none");
    for (MemoryProcess memory : MemoryProcess.startAll(MEMORIES, directory, unix, key)) {
      builder.memory(memory.endpoint());
    }
    for (int p = 1; p <= REPLICAS; p++) {
      builder.replica(MemoryProcess.address(directory, unix, "replica-" + p));
    }
    Group group = builder.build();
    List<Member> started = new ArrayList<>();
    for (int p = 1; p <= REPLICAS; p++) {
      DigestMachine machine = new DigestMachine(digests.get(p - 1));
      started.add(group.member(p).withMemory(false).callerRuns().start(machine));
    }
    process = started.get(0).node();
    leader = started.get(0).log();
    awaitLeadership(started.get(0).log());
  }

  private static void awaitLeadership(Log first) throws IOException, InterruptedException {
    for (int tries = 0; !first.summary().join().leads(); tries++) {
      if (tries > 1000 * START_SECONDS_MAX) {
        throw new IOException("no replica became leader within " + START_SECONDS_MAX + " seconds");
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  @Override
  public void poll() {
    Objects.requireNonNull(process).poll(WAIT_NANOS);
  }
}
