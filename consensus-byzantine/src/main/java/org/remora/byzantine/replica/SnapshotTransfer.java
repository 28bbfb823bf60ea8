package org.remora.byzantine.replica;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ReplicatedApplication;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the snapshot of a stable checkpoint (a state that a quorum of replicas has signed). This
 * class requests one chunk at a time from one process, and checks each chunk on arrival. After a
 * wrong chunk or a timeout, it asks the next process, and keeps the chunks that it has.
 */
final class SnapshotTransfer {
  private final Execution execution;

  /** The checkpoint whose snapshot is being fetched; null if there is none. */
  private @Nullable Value target;

  private final List<Value> chunks = new ArrayList<>();
  private int asked;

  /** The number of the last question. A late answer to another one proves nothing. */
  private long question;

  /** How many processes in a row have not helped. */
  private int helpless;

  private Clock.@Nullable Timer timer;

  SnapshotTransfer(Execution execution) {
    this.execution = execution;
    asked = execution.process.self();
  }

  void begin(Value stable) {
    if (target == null) {
      target = stable;
      next();
    }
  }

  /** Asks the next process, for a bounded time: it may answer as slowly as it can. */
  private void next() {
    cancel();
    if (++helpless > execution.log.processes()) {
      // The others may have moved on and discarded this snapshot. They answer with a newer one.
      end();
      execution.catchUp();
      return;
    }
    do {
      asked = 1 + asked % execution.log.processes();
    } while (asked == execution.process.self());
    long turn = Math.max(1, execution.log.patienceNanos() / 4);
    timer = execution.process.clock().after(turn, this::next);
    ask();
  }

  private void ask() {
    Value wanted = target;
    if (wanted == null || ReplicatedApplication.indexOf(wanted) <= execution.applied()) {
      end();
    } else {
      execution.send(asked, new Packet(Execution.FETCH, ++question, chunks.size(), wanted));
    }
  }

  void received(int from, Packet answer) {
    Value wanted = target;
    if (wanted == null || from != asked || answer.view() != question) {
      return;
    }
    if (answer.body().length() == 0) {
      next();
      return;
    }
    Value chunk = ReplicatedApplication.provenChunk(wanted, chunks.size(), answer.body());
    if (chunk == null) {
      execution.guilty(from);
      next();
      return;
    }
    helpless = 0;
    chunks.add(chunk);
    if (chunks.size() < ReplicatedApplication.chunksOf(wanted)) {
      ask();
    } else {
      List<Value> whole = List.copyOf(chunks);
      end();
      execution.install(wanted, whole);
    }
  }

  void end() {
    cancel();
    target = null;
    chunks.clear();
    helpless = 0;
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
