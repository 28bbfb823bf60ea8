package org.remora.group.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.SessionEndedException;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Seat;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.platform.Platform;

/**
 * A client's session in the crash log. One call with commands is under way at a time, and it begins
 * with the oldest unanswered one, as {@link
 * org.remora.crash.log.internal.ClientSessions#appendInOrder} demands.
 */
final class CrashSession implements Session {
  static final int COMMANDS_MAX = 512;

  /** About one entry. The last command may exceed it. */
  private static final int BYTES_MAX = 48 << 10;

  /** The log ends unused sessions, which would fail the next commands. So those get a new one. */
  private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  private record Pending(Value command, CompletableFuture<Value> result) {}

  private final Node loop;
  private final Replicas replicas;
  private final Retries appends;
  private final ReadWindow reads;
  private final Queue<Pending> pending = new ArrayDeque<>();
  private MachineList machineList;
  private int bytes;
  private boolean isCalling;

  /** The id of the next call. It starts at random, so the ids of two clients differ. */
  private long nextId = Platform.current().random().nextLong();

  /** The key of the session; 0 if there is none. */
  private long key;

  /** The number of the oldest pending command. */
  private long first;

  private long answeredAt;

  CrashSession(Node loop, GroupFile group) throws IOException {
    this.loop = loop;
    machineList = group.machineList();
    replicas = new Replicas(loop, group, null, ~machineList.version(), 0);
    replicas.moved = this::follow;
    appends = new Retries(loop.clock(), this::replicas);
    reads = new ReadWindow(new Retries(loop.clock(), this::replicas));
  }

  private void follow(Value note, Runnable again) {
    MachineList next = MachineList.parse(new String(note.toBytes(), StandardCharsets.UTF_8));
    if (next.version() > machineList.version()) {
      for (Seat seat : next.changed()) {
        if (!machineList.changed().contains(seat)) {
          replicas.relocate(seat);
        }
      }
      machineList = next;
      replicas.log = ~next.version();
    }
    again.run();
  }

  @Override
  public Replicas replicas() {
    return replicas;
  }

  @Override
  public boolean hasRoom(boolean forCommand) {
    return forCommand ? pending.size() < COMMANDS_MAX && bytes < BYTES_MAX : reads.hasRoom();
  }

  @Override
  public CompletableFuture<Value> append(Value command) {
    if (pending.isEmpty() && loop.clock().now() - answeredAt > IDLE_NANOS_MAX) {
      key = 0;
    }
    Pending added = new Pending(command, new CompletableFuture<>());
    pending.add(added);
    bytes += command.length();
    sendSoon();
    return added.result;
  }

  /** Later, so that the commands of one turn share a call. */
  private void sendSoon() {
    if (!isCalling && !pending.isEmpty()) {
      isCalling = true;
      loop.execute(this::send);
    }
  }

  private void send() {
    if (key == 0) {
      appends.call(Calls.OPEN, Value.ofWord(nextId++), this::opened);
      return;
    }
    ValueWriter out = new ValueWriter().putLong(key).putLong(first);
    pending.forEach(each -> out.putValue(each.command));
    int count = pending.size();
    appends.call(Calls.APPEND, out.toValue(), answer -> answered(answer, count));
  }

  private void opened(Value answer) {
    key = answer.word();
    first = 1;
    appends.preferred = 0;
    send();
  }

  private void answered(Value answer, int count) {
    ValueReader in = new ValueReader(answer);
    if (in.takeByte() == 0) {
      appends.preferred = 0; // The leader answers sooner, so look for it.
    }
    for (int left = count; left > 0 && !in.isAtEnd() && key != 0; left--) {
      int kind = in.takeByte();
      Value content = in.takeValue();
      key = kind == Calls.SESSION_ENDED ? 0 : key;
      // The commands of an ended session may have taken effect, so they must not move to the next.
      for (int ended = key == 0 ? left : 1; ended > 0; ended--) {
        Pending done = pending.remove();
        bytes -= done.command.length();
        first++;
        complete(done.result, kind, content);
      }
    }
    answeredAt = loop.clock().now();
    isCalling = false;
    loop.execute(this::sendSoon); // The queue gets a turn to fill the room.
  }

  @Override
  public CompletableFuture<Value> read(Value query) {
    CompletableFuture<Value> result = new CompletableFuture<>();
    reads.read(
        nextId++,
        query,
        result,
        answer -> {
          ValueReader in = new ValueReader(answer);
          complete(result, in.takeByte(), in.takeValue());
        });
    return result;
  }

  private static void complete(CompletableFuture<Value> result, int kind, Value content) {
    if (kind == Calls.RESULT) {
      result.complete(content);
      return;
    }
    result.completeExceptionally(
        switch (kind) {
          case Calls.INVALID -> new IllegalArgumentException(content.asText());
          case Calls.TOO_LONG -> Calls.resultLost();
          case Calls.SESSION_ENDED -> new SessionEndedException();
          default -> new CommandFailedException(content.asText());
        });
  }

  @Override
  public void close() {
    replicas.close();
  }
}
