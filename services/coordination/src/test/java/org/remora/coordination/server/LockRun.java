package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.remora.coordination.CoordinationLiar;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.sim.cluster.SimMachine;

/**
 * One random execution of an {@link Ensemble}. Clients compete for a lock, and write a node twice
 * under it. Machines lose power, pause, are isolated and have wrong clocks, and one client dies
 * with the lock. On the Byzantine log server 1 lies. After the faults each live client must get the
 * lock.
 */
final class LockRun {
  private static final String LOCK = "/app/lock";
  private static final String COUNT = "/app/count";
  private static final List<Access> OURS =
      List.of(new Access(Access.ALL, new Identity("auth", "")));
  private static final int TIMEOUT = 2_000;
  private static final int STEP = 20;

  final Ensemble ensemble;
  private final boolean byzantine;
  private final Random random;
  private final List<Contender> clients = new ArrayList<>();

  /** The highest version of {@link #COUNT} in any answer. */
  private int answered;

  private boolean nextHolderDies;

  private enum Phase {
    CONNECT,
    GREET,
    LOG_IN,
    ACQUIRE,
    CHECK_OWNER,
    FIRST_WRITE,
    SECOND_WRITE,
    RELEASE
  }

  LockRun(long seed, boolean byzantine) throws IOException, InterruptedException {
    this.byzantine = byzantine;
    random = new Random(new SplittableRandom(seed).nextLong());
    ensemble =
        new Ensemble(seed, 3, byzantine, CoordinationSettings.DEFAULT.withTickMillis(TIMEOUT / 2));
  }

  private static RecordWriter login() {
    return new RecordWriter().putInt(0).putText("digest").putText("app:secret");
  }

  void play() throws IOException {
    try (ensemble;
        WireClient first = ensemble.open(2)) {
      first.call(Ops.AUTH, login());
      first.create("/app", "", 0, OURS);
      assertThat(first.create(COUNT, "", 0, OURS).error()).isZero();
      lie(1);
      Stream.of(2, 3, 3).map(Contender::new).forEach(clients::add);
      work(300);
      nextHolderDies = random.nextBoolean();
      for (int faults = 1 + random.nextInt(4); faults > 0; faults--) {
        fault();
      }
      clients.forEach(client -> client.turns = 0);
      long end = ensemble.millis() + 60_000;
      while (clients.stream().anyMatch(client -> client.turns < 2)) {
        assertThat(ensemble.millis()).as("each client gets the lock").isLessThan(end);
        work(STEP);
      }
    }
  }

  private void lie(int server) {
    for (CoordinationLiar lie : CoordinationLiar.values()) {
      if (byzantine && server == 1 && random.nextInt(3) == 0) {
        ensemble.server(1).lie(lie);
      }
    }
  }

  private void fault() throws IOException {
    int millis = random.nextInt(random.nextBoolean() ? 500 : 2 * TIMEOUT);
    int kind = random.nextInt(6);
    List<Integer> victims =
        random.nextInt(5) == 0 ? List.of(1, 2, 3) : List.of(1 + random.nextInt(3));
    for (int number : victims) {
      SimMachine machine = ensemble.machine(number);
      switch (kind) {
        case 0 -> machine.powerCut();
        case 1 -> machine.kill();
        case 2 -> ensemble.group.isolate(number);
        case 3 -> machine.pause(Duration.ofMillis(millis));
        case 4 -> machine.hangDisk(Duration.ofMillis(millis));
        default -> machine.clockError(Duration.ofSeconds(random.nextInt(11) - 5));
      }
    }
    work(millis);
    ensemble.group.heal();
    for (int number : victims) {
      if (!ensemble.machine(number).isRunning()) {
        ensemble.restart(number);
        lie(number);
      }
    }
    work(random.nextInt(500));
  }

  private void work(int millis) throws IOException {
    for (int left = millis; left > 0; left -= STEP) {
      for (Contender client : List.copyOf(clients)) {
        client.step();
      }
      ensemble.runFor(STEP);
    }
  }

  /** A client with one request at a time. It never blocks, so that the others go on. */
  private final class Contender {
    private int server;
    private SimulatedSocket socket;
    private Phase phase;
    private boolean awaitsAnswer;
    private long sentAt;
    private long restsUntil;

    /** When it sent the last request that the log has certainly applied. */
    private long provenAt;

    private long session;
    private Value password = Value.EMPTY;
    private long seen;
    private int answeredBefore;
    private int version;
    private int turns;

    Contender(int server) {
      this.server = server;
    }

    void step() throws IOException {
      if (socket == null) {
        server = byzantine ? server : 1 + random.nextInt(3); // among liars sessions do not move
        socket =
            random.nextBoolean() && ensemble.machine(server).isRunning()
                ? ensemble.localSocket(server)
                : ensemble.socket(server);
        phase = Phase.GREET;
        awaitsAnswer = false;
        sentAt = ensemble.millis();
      }
      try {
        if (awaitsAnswer && socket.isReadable()) {
          DataInputStream in = new DataInputStream(socket.getInputStream());
          Value frame = Value.of(in.readNBytes(in.readInt()));
          awaitsAnswer = false;
          phase = phase == Phase.GREET ? greeted(new ValueReader(frame)) : next(frame.asBuffer());
        } else if (ensemble.millis() - sentAt > 2 * TIMEOUT / 3) {
          phase = Phase.CONNECT;
        } else if (!awaitsAnswer && ensemble.millis() >= restsUntil && socket.finishConnect()) {
          send();
        }
      } catch (IOException broken) {
        phase = Phase.CONNECT;
      }
      if (phase == Phase.CONNECT) {
        socket.close();
        socket = null;
      }
    }

    private void send() throws IOException {
      RecordWriter frame = new RecordWriter().putInt(0).putInt(phase == Phase.GREET ? 0 : 1);
      switch (phase) {
        case CONNECT, GREET ->
            frame.putLong(seen).putInt(TIMEOUT).putLong(session).putValue(password);
        case LOG_IN -> frame.putInt(Ops.AUTH).putBytes(login().toValue());
        case ACQUIRE ->
            frame
                .putInt(Ops.CREATE)
                .putBytes(
                    WireClient.creation(LOCK, "" + session, WireClient.EPHEMERAL, OURS).toValue());
        case CHECK_OWNER -> frame.putInt(Ops.EXISTS).putText(LOCK).putBoolean(false);
        case FIRST_WRITE, SECOND_WRITE ->
            frame.putInt(Ops.SET_DATA).putText(COUNT).putText("x").putInt(-1);
        case RELEASE -> frame.putInt(Ops.DELETE).putText(LOCK).putInt(-1);
      }
      ByteBuffer bytes = frame.toFrame();
      socket.getOutputStream().write(Value.copyOf(bytes, 0, bytes.remaining()).toBytes());
      awaitsAnswer = true;
      sentAt = ensemble.millis();
      answeredBefore = answered;
    }

    private Phase greeted(ValueReader greeting) {
      greeting.takeLong(); // the protocol's version, and the time-out
      session = greeting.takeLong();
      password = greeting.takeValue();
      if (session == 0) {
        assertThat(ensemble.millis() - provenAt)
            .as("the silence before an expiry")
            .isGreaterThan(TIMEOUT);
        return Phase.CONNECT;
      }
      provenAt = sentAt;
      return Phase.LOG_IN;
    }

    private Phase next(ByteBuffer reply) {
      long zxid = reply.getLong(4);
      int error = reply.getInt(12);
      ByteBuffer stat = reply.slice(16, reply.remaining() - 16);
      if (error == Errors.SESSION_EXPIRED || error == Errors.SESSION_MOVED) {
        return Phase.CONNECT;
      }
      if (phase == Phase.LOG_IN) {
        assertThat(error).as("the login").isZero();
        return Phase.ACQUIRE;
      }
      assertThat(zxid).as("the last transaction").isGreaterThanOrEqualTo(seen);
      seen = zxid;
      if (phase == Phase.CHECK_OWNER) {
        return error == Errors.OK && stat.getLong(44) == session ? Phase.FIRST_WRITE : rest();
      }
      provenAt = sentAt;
      if (phase == Phase.ACQUIRE && error == Errors.NODE_EXISTS) {
        return Phase.CHECK_OWNER;
      }
      assertThat(error).as("%s", phase).isZero();
      return switch (phase) {
        case ACQUIRE -> Phase.FIRST_WRITE;
        case RELEASE -> rest();
        default -> written(stat.getInt(32));
      };
    }

    private Phase written(int next) {
      assertThat(next).as("no answered write is lost").isGreaterThan(answeredBefore);
      answered = Math.max(answered, next);
      if (phase == Phase.FIRST_WRITE) {
        version = next;
        return Phase.SECOND_WRITE;
      }
      assertThat(next).as("only the lock's holder writes").isEqualTo(version + 1);
      turns++;
      if (nextHolderDies) {
        nextHolderDies = false;
        clients.remove(this);
      }
      return Phase.RELEASE;
    }

    private Phase rest() {
      restsUntil = ensemble.millis() + random.nextInt(400);
      return Phase.ACQUIRE;
    }
  }
}
