package org.remora.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

/** Replicas that apply the same commands, or start from a snapshot, have exactly the same state. */
class ReplicatedStateTest {
  private static final int COMMAND_BYTES = 1_000;

  private static final class Commands {
    final Random random;
    long batch;
    long time = 1_000_000;
    int opened;

    Commands(long seed) {
      random = new Random(seed);
    }

    private String path() {
      String path = "/" + (char) ('a' + random.nextInt(4));
      return random.nextBoolean() ? path : path + "/" + (char) ('a' + random.nextInt(4));
    }

    private Command command() {
      long session = Math.max(1, opened - random.nextInt(5)); // one of the last
      int kind = random.nextInt(20);
      if (kind == 0 || opened == 0) {
        opened++;
        return new Command.Open(Value.of("secret"), 1_000, 0);
      }
      if (kind == 1) {
        return new Command.Request(session, 1, List.of(), Ops.CLOSE_SESSION, Value.EMPTY, false);
      }
      if (kind == 2) {
        return new Command.Sweep(path());
      }
      if (kind < 12) {
        int flags = random.nextInt(5);
        boolean container = flags == 4;
        String data = "x".repeat(random.nextInt(3_000));
        RecordWriter record = WireClient.creation(path(), data, flags, Access.OPEN);
        int op = container ? Ops.CREATE_CONTAINER : Ops.CREATE_2;
        return new Command.Request(session, 1, List.of(), op, record.toValue(), false);
      }
      RecordWriter record = new RecordWriter().putText(path());
      if (kind < 16) {
        record.putInt(-1);
        return new Command.Request(session, 1, List.of(), Ops.DELETE, record.toValue(), false);
      }
      record.putValue(Value.of("new")).putInt(-1);
      return new Command.Request(session, 1, List.of(), Ops.SET_DATA, record.toValue(), false);
    }

    /** The commands of one batch, of which the last makes it take effect. */
    List<Value> next() {
      List<Command> commands = new ArrayList<>();
      for (int i = 0; i <= random.nextInt(4); i++) {
        commands.add(command());
      }
      time += random.nextInt(1_000);
      return Fragment.split(
          1 + random.nextInt(3), batch++, new Batch(7, time, commands).encode(), COMMAND_BYTES);
    }
  }

  /** The hash is that of the results and snapshots of commit 7143f597, for the same commands. */
  @Test
  void storedCommandsReplayAsTheyWereApplied() {
    assertThat(trace(new ReplicatedState()))
        .isEqualTo("5abf92f4c2fb6ae68a21f852f4ac9b5d06a3ef3237c2c648655902842f620af9");
  }

  static String trace(StateMachine state) {
    Commands commands = new Commands(1);
    Value hash = Value.EMPTY;
    for (int i = 0; i < 200; i++) {
      List<Value> next = new ArrayList<>(commands.next());
      // Stored logs have such batches, which never end.
      next.add(new Fragment((1 << 30) + i / 50, 0, 0, 1, Value.EMPTY).encode());
      for (Value command : next) {
        Value result = state.apply(i, command);
        Value snapshot = state.snapshot();
        state.restore(snapshot);
        hash =
            Session.hash(
                new RecordWriter().putValue(hash).putValue(result).putValue(snapshot).toValue());
      }
    }
    return HexFormat.of().formatHex(hash.toBytes());
  }

  /** The senders are an administrator, a learner and a replica, and all damage their batches. */
  @Test
  void amongLiarsNoBytesMakeItThrowOrDiverge() {
    Commands commands = new Commands(Seeds.SEED);
    Random random = commands.random;
    List<Origin> senders = List.of(Origin.client(1), Origin.client(2), Origin.replica(1));
    for (int run = 0; run < 100; run++) {
      Trust trust = new Trust(3, 1, 0, null, run % 2 == 0);
      ReplicatedState one = new ReplicatedState(trust);
      ReplicatedState other = new ReplicatedState(trust);
      ReplicatedState source = new ReplicatedState();
      commands.opened = 0;
      for (int i = 0; i < 5; i++) {
        commands.next().forEach(command -> source.apply(0, command));
      }
      List<Command> pieces = new ArrayList<>();
      for (Iterator<Value> parts = source.capture(); parts.hasNext(); ) {
        Value part = parts.next();
        pieces.add(new Command.ImportPiece(0, pieces.size(), !parts.hasNext(), "source", part));
      }
      List<Value> next = Fragment.split(1, 0, new Batch(7, 0, pieces).encode(), 1 << 20);
      for (int i = 0; i < 40; i++, next = commands.next()) {
        Origin sender = senders.get(i < 20 || random.nextBoolean() ? 0 : random.nextInt(3));
        for (Value command : next) {
          byte[] bytes = command.toBytes();
          for (int left = random.nextInt(3); left > 0; left--) {
            int at = random.nextInt(Math.min(bytes.length, i == 0 ? 400 : 120));
            bytes[at] = (byte) (random.nextBoolean() ? random.nextInt(16) : random.nextInt());
          }
          assertThat(one.apply(sender, i, Value.of(bytes)))
              .isEqualTo(other.apply(sender, i, Value.of(bytes)));
        }
        if (random.nextInt(5) == 0) {
          assertThat(other.snapshot()).isEqualTo(one.snapshot());
          other = new ReplicatedState(trust);
          other.restore(one.capture());
        }
      }
    }
  }

  @Test
  void replicasAgreeAlsoAfterASnapshotInTheMiddleOfABatch() {
    long seed = Seeds.SEED;
    Commands commands = new Commands(seed);
    ReplicatedState one = new ReplicatedState();
    ReplicatedState other = new ReplicatedState();
    for (int i = 0; i < 2_000; i++) {
      for (Value command : commands.next()) {
        assertThat(one.apply(i, command)).as("seed " + seed).isEqualTo(other.apply(i, command));
        if (commands.random.nextInt(50) == 0) {
          Value snapshot = one.snapshot();
          assertThat(other.snapshot()).as("seed " + seed).isEqualTo(snapshot);
          other = new ReplicatedState();
          other.restore(snapshot);
          assertThat(other.nodes()).as("seed " + seed).isEqualTo(one.nodes());
        }
      }
    }
    assertThat(one.zxid()).as("seed " + seed).isGreaterThan(500);
    long[] sums = {0, 0};
    Tree.walk(
        "",
        one.root(),
        (path, node) -> {
          sums[0]++;
          sums[1] += node.data().length();
        });
    assertThat(one.nodes()).as("seed " + seed).isEqualTo((int) sums[0]);
    assertThat(one.root().children().bytes()).as("seed " + seed).isEqualTo(sums[1]);
  }

  @Test
  void aDroppedImportLeavesNoTraceDuringAReconfig() {
    ReplicatedState one = new ReplicatedState();
    apply(one, new Command.ImportPiece(7, 0, false, "source", Value.EMPTY));
    apply(one, new Command.Open(Value.of("secret"), 1_000, 0));
    apply(one, new Command.ImportPiece(7, 1, false, "source", Value.EMPTY));
    ReplicatedState restored = new ReplicatedState();
    restored.restore(one.snapshot());
    for (ReplicatedState each : List.of(one, restored)) {
      apply(each, new Command.BeginReconfig(1, 0, Value.EMPTY));
      assertThat(each.reconfig()).isNotNull();
    }
    assertThat(restored.snapshot()).isEqualTo(one.snapshot());
  }

  private static void apply(ReplicatedState state, Command command) {
    Fragment.split(1, 0, new Batch(7, 0, List.of(command)).encode(), COMMAND_BYTES)
        .forEach(part -> state.apply(0, part));
  }
}
