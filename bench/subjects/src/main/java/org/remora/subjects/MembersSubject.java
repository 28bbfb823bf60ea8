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
import org.remora.socket.Endpoint;

/**
 * Runs three members of one of Remora's logs for the benchmark, with the settings that a program
 * gets by default: each hosts a memory and a replica, which force their writes if there is a disk.
 * They run in this JVM, as the other benchmarked systems do. Commands are submitted at the leader.
 */
public final class MembersSubject implements Subject {
  /** Option key; the value is the size of the state in MiB. */
  static final String STATE = "state";

  /** Option key; the value is the address of an RDMA card. Without it, the members use sockets. */
  static final String CARD = "card";

  /** Option key; the value is {@code true} for the Byzantine log. */
  static final String BYZANTINE = "byzantine";

  private static final int MEMBERS = 3;
  private static final long WAIT_NANOS = 1_000_000;

  private final List<Digest> digests = new ArrayList<>();
  private @Nullable Member entry;
  private boolean polls;

  /** Creates the subject. */
  public MembersSubject() {}

  /**
   * A subject that submits at a running member, and needs no {@link #start}.
   *
   * @param polls whether the submitting thread runs the member's event loop
   */
  public static Subject at(Member member, boolean polls) {
    MembersSubject subject = new MembersSubject();
    subject.entry = member;
    subject.polls = polls;
    return subject;
  }

  @Override
  public void start(Path directory, Map<String, String> options) throws Exception {
    boolean unix = "unix".equals(options.get(SocketLogSubject.TRANSPORT));
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    String card = options.get(CARD);
    String disk = options.get(DISK);
    GroupBuilder builder = Group.builder().key(key).set("directory", disk == null ? "none" : disk);
    for (int p = 1; p <= MEMBERS; p++) {
      builder.member(
          on(card, MemoryProcess.address(directory, unix, "replica-" + p)),
          on(card, MemoryProcess.address(directory, unix, "memory-" + p)));
    }
    if (card != null) {
      builder.set("transport", "rdma");
    }
    if (Boolean.parseBoolean(options.get(BYZANTINE))) {
      TrialKeys.add(builder, MEMBERS, key, directory.resolve("keys"));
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
    entry = members.get(Math.max(1, first.summary().join().leader()) - 1);
    polls = disk == null;
  }

  private static Endpoint on(@Nullable String card, Endpoint free) {
    return card == null ? free : Endpoint.tcp(card, free.port());
  }

  @Override
  public boolean isPolled() {
    return polls;
  }

  @Override
  public void poll() {
    Objects.requireNonNull(entry).node().poll(WAIT_NANOS);
  }

  @Override
  public void submit(byte[] command, Done done) {
    var unused =
        Objects.requireNonNull(entry, "start() has not been called")
            .log()
            .append(Value.of(command))
            .whenComplete((result, failure) -> done.done(failure));
  }

  @Override
  public List<Digest> replicas() {
    return digests;
  }
}
