package org.remora.memory.remote;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;

/** A transport whose connections, answers and clock the test controls. */
final class FakeTransport implements Transport {
  /** All connections, in the order in which they were begun. */
  final List<Connection> connections = new ArrayList<>();

  final List<String> logged = new ArrayList<>();

  /** The waits that were given a random part, each with the least possible one. */
  final List<Long> jitters = new ArrayList<>();

  final List<Run> begun = new ArrayList<>();
  boolean connectsNowhere;
  boolean isReplaced;
  private final OperationGate gate = new OperationGate(new CostCounter());
  private long now;
  private final Clock clock =
      new Clock() {
        @Override
        public long now() {
          return now;
        }

        @Override
        public Timer after(long delayNanos, Runnable expiry) {
          return timers.after(delayNanos, expiry);
        }
      };
  private final Timers timers = new Timers(clock, () -> {}, gate::isStopped);

  /** One connection, which does what the test says. */
  static final class Connection implements RemoteConnection {
    final RemoteMemory client;
    final List<Operation> posted = new ArrayList<>();
    int room = Integer.MAX_VALUE;
    private boolean open;
    boolean closed;

    private Connection(RemoteMemory client) {
      this.client = client;
    }

    /** The host names its incarnation and admits the process. */
    void establish(long incarnation) {
      if (client.admits(incarnation)) {
        open = true;
        client.opened(this, incarnation);
      }
    }

    void end(int index, Outcome outcome) {
      end(index, outcome, "");
    }

    void end(int index, Outcome outcome, String reason) {
      client.ended(posted.get(index), outcome, Value.BOTTOM, List.of(), 0, reason);
    }

    @Override
    public boolean isOpen() {
      return open;
    }

    @Override
    public boolean canPost() {
      return posted.size() < room;
    }

    @Override
    public void post(Operation operation) {
      posted.add(operation);
    }

    @Override
    public void close(String why) {
      if (!closed) {
        closed = true;
        open = false;
        client.closed(this, why);
      }
    }
  }

  /** The connection that was begun last. */
  Connection last() {
    return connections.get(connections.size() - 1);
  }

  /** Lets time pass, and runs what is due. */
  void pass(long nanos) {
    long until = now + nanos;
    while (!isStopped() && timers.next() <= until) {
      now = Math.max(now, timers.next());
      timers.runDue();
    }
    now = until;
  }

  @Override
  public int self() {
    return 1;
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public boolean isStopped() {
    return gate.isStopped();
  }

  @Override
  public OperationGate gate() {
    return gate;
  }

  @Override
  public long jitter(long bound) {
    jitters.add(bound - 1);
    return 0;
  }

  @Override
  public Value encode(Region region) {
    return RegionCodec.BITS.encode(region);
  }

  @Override
  public Value encode(Permission permission) {
    return RegionCodec.BITS.encode(permission);
  }

  @Override
  public int rangeMax() {
    return 100;
  }

  @Override
  public String address(int memory) {
    return "host " + memory;
  }

  @Override
  public @Nullable RemoteConnection connect(RemoteMemory client) {
    if (connectsNowhere) {
      return null;
    }
    connections.add(new Connection(client));
    return last();
  }

  @Override
  public String trouble() {
    return "no route";
  }

  @Override
  public void begun(Run run) {
    begun.add(run);
  }

  @Override
  public void replaced() {
    isReplaced = true;
  }

  @Override
  public void info(String text) {
    logged.add(text);
  }

  @Override
  public void warn(String text) {
    logged.add(text);
  }

  @Override
  public void error(String text) {
    logged.add(text);
  }

  @Override
  public boolean isWarningDue(String subject) {
    return true;
  }
}
