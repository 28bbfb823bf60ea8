package org.remora.subjects;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.bench.Contender;
import org.remora.bench.Digest;
import org.remora.bench.Subject;
import org.remora.byzantine.hybster.Hybster;
import org.remora.byzantine.hybster.KeyedCounter;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.pbft.Pbft;
import org.remora.checking.adversary.Liar;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.internal.Names;
import org.remora.socket.LocalMachine;
import org.remora.socket.SocketMachine;
import org.remora.subjects.LogSubjects.Way;

/**
 * Runs a Byzantine log for the benchmark, in one JVM. The log tolerates one Byzantine replica, so
 * its client waits for two equal answers. The benchmark's thread that submits the commands also
 * runs the client's event loop.
 */
public final class ByzantineSubject implements Subject {
  /** Option key; the value is the name of a {@link Protocol}. */
  static final String PROTOCOL = "protocol";

  /**
   * Option keys; the values are the names of a {@link Way} and, if replica 1 lies, of a {@link
   * Liar}.
   */
  private static final String WAY = "way";

  private static final String LIAR = "liar";

  /** The key of the trusted counters. */
  private static final Value KEY = Value.of("key of the counters");

  private static final long WAIT_NANOS = 1_000_000;

  /**
   * The client has several sessions, because each limits the number of its unanswered commands. The
   * replicas remember that many.
   */
  private static final int SESSIONS = ByzantineClient.SESSIONS_MAX;

  /** So many commands in a row go to the same session, which signs them together. */
  private static final int TOGETHER = ByzantineClient.REQUESTS_MAX / 2;

  private final List<Digest> digests = new ArrayList<>();
  private final List<ByzantineClient> sessions = new ArrayList<>();
  private @Nullable RunningMachine machine;
  private @Nullable ProcessContext client;
  private int next;

  /** Creates the subject. */
  public ByzantineSubject() {}

  /** The logs to compare. */
  public static Stream<Contender> contenders(Way way) {
    return Stream.of(Protocol.values())
        .map(protocol -> contender(protocol.title, way, PROTOCOL, protocol));
  }

  /** Our log alone, for a run with disks: the other protocols keep nothing there. */
  public static Stream<Contender> durable(Way way) {
    return Stream.of(
        contender("Remora Byzantine", way, PROTOCOL, Protocol.FENCED),
        contender("Remora untrusted", way, PROTOCOL, Protocol.UNTRUSTED));
  }

  /** Our log, whose first leader lies. */
  public static Contender with(Liar liar, Way way) {
    return contender("Remora, liar " + Names.of(liar), way, LIAR, liar);
  }

  private static Contender contender(String title, Way way, String option, Enum<?> value) {
    return Contender.ofOwn(
        way == Way.LOCAL ? title : title + ", " + Names.of(way),
        "all in one JVM; latency measured at a client that waits for two matching replies",
        ByzantineSubject.class,
        Map.of(option, value.name(), WAY, way.name()));
  }

  /** A way to order the commands: its replicas and its clients. */
  private enum Protocol {
    FENCED("Remora Byzantine log, n = 3", 3),
    UNTRUSTED("Remora untrusted, n = 3", 4),
    UNTRUSTED_FOUR("Remora untrusted, n = 4", 4),
    HYBSTER("Hybster, n = 3", 0),
    HYBSTER_APART("Hybster, counters apart", 0),
    PBFT("PBFT, n = 4", 0);

    final String title;
    final int memories;

    Protocol(String title, int memories) {
      this.memories = memories;
      this.title = title;
    }

    /** The settings. */
    ByzantineLog log() {
      return switch (this) {
        case FENCED -> ByzantineLog.of(0, 3).withClients(1);
        case UNTRUSTED -> FENCED.log().withLyingMemories(1);
        case UNTRUSTED_FOUR -> ByzantineLog.of(0, 4).withClients(1).withLyingMemories(1);
        case HYBSTER, HYBSTER_APART -> Hybster.of(0, 3, 1).log();
        case PBFT -> Pbft.of(0, 4, 1).log();
      };
    }

    /** Starts a replica. Returns how it answers clients. */
    Function<Value, CompletableFuture<Value>> join(ProcessContext process, StateMachine state)
        throws IOException {
      int self = process.self();
      return switch (this) {
        case FENCED, UNTRUSTED, UNTRUSTED_FOUR -> log().join(process, state)::answer;
        case HYBSTER ->
            new Hybster(log()).join(process, state, new KeyedCounter(self, KEY))::answer;
        case HYBSTER_APART ->
            new Hybster(log()).join(process, state, CounterProcess.start(self, KEY))::answer;
        case PBFT -> new Pbft(log()).join(process, state)::answer;
      };
    }

    ByzantineClient client(ProcessContext process, int session, ClientLinks links) {
      return switch (this) {
        case FENCED, UNTRUSTED, UNTRUSTED_FOUR ->
            new ByzantineClient(log(), 1, process.signer(), session, process.clock(), links);
        case HYBSTER, HYBSTER_APART ->
            new Hybster(log()).client(1, process.signer(), session, process.clock(), links);
        case PBFT -> new Pbft(log()).client(1, process.signer(), session, process.clock(), links);
      };
    }
  }

  @Override
  public void start(Path directory, Map<String, String> options) throws IOException {
    Protocol protocol = Protocol.valueOf(options.getOrDefault(PROTOCOL, Protocol.FENCED.name()));
    ByzantineLog log = protocol.log();
    List<PrivateKey> keys =
        IntStream.rangeClosed(0, log.processes()).mapToObj(p -> PrivateKey.generate()).toList();
    Membership members = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    IntFunction<Signer> signers =
        p -> new Ed25519Signer(Ed25519.best(), p, keys.get(p - 1), members);
    int memories = protocol.memories;
    String disk = options.get(DISK);
    SocketMachine.Settings sockets = SocketMachine.of(keys.size(), memories).signers(signers);
    if (disk != null) {
      sockets.journals(Path.of(disk));
    }
    RunningMachine started =
        switch (Way.valueOf(options.getOrDefault(WAY, Way.LOCAL.name()))) {
          case LOCAL -> LocalMachine.of(keys.size(), memories).signers(signers).build();
          case TCP -> sockets.build();
          case UNIX -> sockets.unixSockets(directory).build();
          case RDMA -> throw new IllegalArgumentException("RDMA needs MeasuredLog.overRdma");
        };
    String liar = options.get(LIAR);
    machine = started;
    if (memories > 0) {
      started.defineEverywhere(log.region());
    }
    for (int p = 1; p <= log.processes(); p++) {
      ProcessContext member = ClientLinks.member(started.process(p), log.processes());
      if (p == 1 && liar != null) {
        ClientLinks.serve(
            started.process(p),
            Liar.valueOf(liar).start(log, member, () -> new DigestMachine(new Digest())));
      } else {
        Digest digest = new Digest();
        digests.add(digest);
        StateMachine state = new DigestMachine(digest);
        if (disk == null) {
          ClientLinks.serve(started.process(p), protocol.join(member, state));
        } else {
          Archive store = FileArchive.open(Path.of(disk, "replica-" + p), true);
          ClientLinks.serve(
              started.process(p), log.replica(member, state).archive(store).start()::answer);
        }
      }
    }
    ProcessContext process = started.process(keys.size());
    client = process;
    process.execute(() -> {
      ClientLinks links = new ClientLinks(process);
      for (int session = 1; session <= SESSIONS; session++) {
        sessions.add(protocol.client(process, session, links));
      }
    });
  }

  @Override
  public boolean isPolled() {
    return true;
  }

  @Override
  public void poll() {
    if (client instanceof Node node) {
      node.poll(WAIT_NANOS);
    } else if (machine instanceof LocalMachine local) {
      local.poll(local.processes(), WAIT_NANOS);
    }
  }

  @Override
  public void submit(byte[] command, Done done) {
    ProcessContext process = Objects.requireNonNull(client, "start() has not been called");
    process.execute(() -> {
      ByzantineClient session = sessions.get(next++ / TOGETHER % SESSIONS);
      var _ =
          session.append(Value.of(command)).whenComplete((result, failure) -> done.done(failure));
    });
  }

  @Override
  public List<Digest> replicas() {
    return digests;
  }
}
