package org.remora.campaign;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.remora.coordination.ServerRights;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.state.Trust;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;

/** Opens and ends sessions, and writes nodes of all kinds. Large batches have several fragments. */
public final class CoordinationWorkload implements Workload {
  private static final Origin ADMINISTRATOR = Origin.client(1);
  private static final int COMMAND_BYTES = 2_000;
  private static final int CONTAINER = 4;
  private static final int WITH_TTL = 5;

  private final Trust trust;
  private final List<ReplicatedState> states = new ArrayList<>();

  /** By member, the fragments of its batch that are not sent yet. */
  private final Map<Integer, Deque<Value>> unsent = new HashMap<>();

  private long batches;

  public CoordinationWorkload(int size, boolean byzantine) {
    trust = byzantine ? new Trust(size, ADMINISTRATOR.number(), 0, null) : Trust.FULL;
  }

  /** A run has no administrator, so the replicas may open sessions from the start. */
  @Override
  public StateMachine machine() {
    ReplicatedState state = new ReplicatedState(trust);
    for (int replica = 1; replica <= trust.replicas(); replica++) {
      state.apply(
          ADMINISTRATOR, 0, ServerRights.command(Origin.replica(replica), List.of("digest:app:*")));
    }
    states.add(state);
    return state;
  }

  /** The state that has applied most. */
  ReplicatedState newest() {
    return Collections.max(states, Comparator.comparingLong(ReplicatedState::step));
  }

  @Override
  public Value command(int member, Instant wallClock, Random random) {
    Deque<Value> fragments = unsent.computeIfAbsent(member, any -> new ArrayDeque<>());
    if (fragments.isEmpty()) {
      List<Command> commands = new ArrayList<>();
      for (int left = 1 + random.nextInt(6); left > 0; left--) {
        commands.add(next(member, random));
      }
      Value batch = new Batch(member, wallClock.toEpochMilli(), commands).encode();
      fragments.addAll(Fragment.split(member, batches++, batch, COMMAND_BYTES));
    }
    return fragments.remove();
  }

  private Command next(int member, Random random) {
    List<Session> own =
        newest().sessions().stream()
            .filter(each -> !trust.toleratesLies() || each.owner.number() == member)
            .toList();
    if (own.isEmpty() || random.nextInt(10) == 0) {
      return new Command.Open(Value.ofWord(random.nextLong()), 4_000, 0);
    }
    Session session = own.get(random.nextInt(own.size()));
    String path = "/n" + random.nextInt(4) + (random.nextBoolean() ? "" : "/n" + random.nextInt(3));
    RecordWriter record = new RecordWriter().putText(path);
    Value data = Value.of("x".repeat(random.nextInt(random.nextInt(20) == 0 ? 5_000 : 50)));
    return switch (random.nextInt(20)) {
      case 0 -> request(session, Ops.CLOSE_SESSION, new RecordWriter());
      case 1 -> new Command.Expire(session.id, session.heard);
      case 2 -> new Command.Resume(session.id, session.verifier, 6_000, 0);
      case 3 -> new Command.Heard(List.of(session.id));
      case 4, 5 -> new Command.Sweep(path);
      case 6, 7 -> request(session, Ops.DELETE, record.putInt(-1));
      case 8, 9, 10 -> request(session, Ops.SET_DATA, record.putValue(data).putInt(-1));
      default -> create(session, record.putValue(data), random);
    };
  }

  private static Command create(Session session, RecordWriter record, Random random) {
    int mode = random.nextInt(WITH_TTL + 1);
    Records.putAccess(record, Access.OPEN);
    record.putInt(mode);
    return switch (mode) {
      case CONTAINER -> request(session, Ops.CREATE_CONTAINER, record);
      case WITH_TTL -> request(session, Ops.CREATE_TTL, record.putLong(1L + random.nextInt(500)));
      default -> request(session, Ops.CREATE_2, record);
    };
  }

  private static Command request(Session session, int op, RecordWriter record) {
    return new Command.Request(
        session.id, session.connection, List.of(), op, record.toValue(), false);
  }
}
