package org.remora.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.coordination.ServerRights;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.group.StateLimit;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.tests.support.Search;

/** One learner takes all that it can, with the limit that a heap of 128 MiB gives. */
class StateQuotaTest {
  private static final long LIMIT = 12 << 20;
  private static final Origin GREEDY = Origin.client(2);
  private static final Origin MODEST = Origin.client(3);
  private static final Command OPEN = new Command.Open(Session.hash(Value.EMPTY), 10_000, 0);
  private static final List<Identity> LOGINS =
      IntStream.range(0, 64).mapToObj(i -> new Identity("digest", i + ":x")).toList();

  private ReplicatedState state;

  private void start(Rule broken, boolean limitsServers) {
    state = new ReplicatedState(new Trust(3, 1, 0, broken, limitsServers));
    StateLimit.amongLiars(state, 3);
    for (int replica = 1; replica <= 2; replica++) {
      ValueWriter vote =
          new ValueWriter().putBytes(Value.of(new byte[] {-1, 'l', 'i', 'm', 'i', 't', 0, 1}));
      state.apply(
          Origin.replica(replica),
          0,
          vote.putInt(replica).putLong(LIMIT).putLong(LIMIT).putLong(LIMIT).toValue());
    }
    assertThat(state.stateLimit().bytes()).hasValue(LIMIT);
    state.apply(Origin.client(1), 0, ServerRights.command(GREEDY, List.of("digest:*")));
    send(GREEDY, OPEN);
    send(MODEST, OPEN);
  }

  /** Whether a command has found room. */
  private boolean send(Origin sender, Command command) {
    Value result = Value.EMPTY;
    for (Value part : Fragment.split(1, 0, new Batch(0, 0, List.of(command)).encode(), 65_000)) {
      result = state.apply(sender, 0, part);
    }
    int error = new ValueReader(result).takeInt();
    assertThat(error).isIn(Errors.OK, Errors.QUOTA_EXCEEDED);
    return error == Errors.OK;
  }

  private boolean write(Origin sender, int op, RecordWriter record) {
    return send(
        sender, new Command.Request(sender.number() - 1, 1, LOGINS, op, record.toValue(), false));
  }

  private boolean create(Origin sender, String path, int bytes, List<Access> access) {
    return write(sender, Ops.CREATE, WireClient.creation(path, "x".repeat(bytes), 0, access));
  }

  /** Creates nodes until one is refused, and returns their number. */
  private int fill(Origin sender, String prefix) {
    int nodes = 0;
    while (create(sender, prefix + nodes, 100_000, Access.OPEN)) {
      nodes++;
    }
    return nodes;
  }

  private List<Boolean> succeeds(Rule against) {
    return switch (against) {
      case LIMITED_BATCHES -> List.of(create(GREEDY, "/a", 2 << 20, Access.OPEN));
      case LIMITED_VERIFIERS ->
          List.of(send(GREEDY, new Command.Open(Value.of(new byte[1 << 20]), 10_000, 0)));
      case LIMITED_WORK ->
          List.of(
              create(
                  GREEDY,
                  "/a",
                  0,
                  Collections.nCopies(2_000, new Access(1, new Identity("auth", "")))),
              create(
                  GREEDY,
                  "/b",
                  0,
                  List.of(new Access(1, new Identity("x509", "O=a,".repeat(2_000) + "O=a")))),
              create(GREEDY, "/zookeeper/quota/zookeeper_limits", 5_000, Access.OPEN));
      case LIMITED_SESSIONS -> {
        assertThat(Stream.generate(() -> OPEN).takeWhile(open -> send(GREEDY, open)).count())
            .isGreaterThan(18_000);
        yield List.of(!send(MODEST, OPEN));
      }
      case LIMITED_NODES -> {
        fill(GREEDY, "/a");
        yield List.of(!create(MODEST, "/b", 1_048_000, Access.OPEN));
      }
      default -> throw new AssertionError("no case for " + against);
    };
  }

  @Search
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "LIMITED_.*")
  void aLearnerSucceedsOnlyWithoutTheRule(Rule rule) {
    start(null, true);
    assertThat(succeeds(rule)).containsOnly(false);
    start(rule, true);
    assertThat(succeeds(rule)).containsOnly(true);
    start(null, false);
    assertThat(succeeds(rule)).as("in a log of an earlier release").containsOnly(true);
  }

  @Test
  void aShareSurvivesASnapshotAndReturnsWhenOthersDeleteOrOverwriteItsNodes() {
    start(null, true);
    int nodes = fill(GREEDY, "/a");
    assertThat(state.stateLimit().size()).isBetween(LIMIT * 74 / 100, LIMIT * 76 / 100);
    Value snapshot = state.snapshot();
    start(null, true);
    state.restore(snapshot);
    assertThat(fill(GREEDY, "/b")).isZero();
    for (int i = 0; i < nodes; i++) {
      RecordWriter path = new RecordWriter().putText("/a" + i);
      assertThat(
              i % 2 == 0
                  ? write(MODEST, Ops.DELETE, path.putInt(-1))
                  : write(MODEST, Ops.SET_DATA, path.putText("").putInt(-1)))
          .isTrue();
    }
    assertThat(fill(GREEDY, "/b")).isEqualTo(nodes);

    ReplicatedState backup = new ReplicatedState();
    backup.restore(snapshot);
    assertThat(Tree.get(backup.root(), "/a0").birth().payer()).isZero();
  }
}
