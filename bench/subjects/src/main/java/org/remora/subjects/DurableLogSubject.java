package org.remora.subjects;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.bench.Digest;
import org.remora.bench.Subject;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.log.Log;
import org.remora.memory.Value;

/**
 * Runs three members of Remora's crash log for the benchmark, with the settings that a program gets
 * by default: each hosts a memory whose writes are forced, and a replica with a store. They run in
 * this JVM, as the other benchmarked systems do. Commands are submitted at the leader.
 */
public final class DurableLogSubject implements Subject {
  /** Option key; the value is the size of the state in MiB. */
  static final String STATE = "state";

  private static final int MEMBERS = 3;

  private final List<Digest> digests = new ArrayList<>();
  private @Nullable Log leader;

  /** Creates the subject. */
  public DurableLogSubject() {}

  @Override
  public void start(Path directory, Map<String, String> options) throws Exception {
    boolean unix = "unix".equals(options.get(SocketLogSubject.TRANSPORT));
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    GroupBuilder builder =
        Group.builder().key(key).directory(Path.of(Objects.requireNonNull(options.get(DISK))));
    for (int p = 1; p <= MEMBERS; p++) {
      builder.member(
          MemoryProcess.address(directory, unix, "replica-" + p),
          MemoryProcess.address(directory, unix, "memory-" + p));
    }
    Group group = builder.build();
    // The replicas share these bytes in the heap, but each writes them into its own snapshots.
    List<Value> ballast = new ArrayList<>();
    byte[] part = new byte[1 << 18];
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 4 * Integer.parseInt(options.getOrDefault(STATE, "0")); i > 0; i--) {
      random.nextBytes(part);
      ballast.add(Value.of(part));
    }
    List<Member> members = new ArrayList<>();
    for (int p = 1; p <= MEMBERS; p++) {
      Digest digest = new Digest();
      digests.add(digest);
      members.add(group.member(p).withMemory(true).start(new DigestMachine(digest, ballast)));
    }
    for (Member member : members) {
      member.awaitReady(Duration.ofSeconds(60));
    }
    Log first = members.get(0).log();
    first.append(Value.of("awaits a leader")).get(60, TimeUnit.SECONDS);
    leader = members.get(first.summary().join().leader() - 1).log();
  }

  @Override
  public void submit(byte[] command, Done done) {
    var unused =
        Objects.requireNonNull(leader, "start() has not been called")
            .append(Value.of(command))
            .whenComplete((result, failure) -> done.done(failure));
  }

  @Override
  public List<Digest> replicas() {
    return digests;
  }
}
