package org.remora.byzantine.replica;

import java.util.List;
import org.remora.byzantine.log.catchup.ChunkFetcher;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.memory.Value;

/** Fetches the snapshot of a stable checkpoint, with the messages of PBFT and Hybster. */
final class SnapshotTransfer extends ChunkFetcher {
  private final Execution execution;

  /** The number of the last question. A late answer to another one proves nothing. */
  private long question;

  SnapshotTransfer(Execution execution) {
    super(execution.process.clock(), execution.log.processes(), execution.process.self(), true);
    this.execution = execution;
  }

  void begin(Value stable) {
    if (target() == null) {
      aimAt(Checkpoint.decode(stable));
      next();
    }
  }

  @Override
  protected boolean stalled() {
    end();
    execution.catchUp(); // The others answer with a newer snapshot.
    return false;
  }

  @Override
  protected void beginTurn() {
    limitTurn(execution.log.patienceNanos() / 4);
    ask();
  }

  @Override
  protected void ask() {
    Checkpoint wanted = target();
    if (wanted == null || wanted.index() <= execution.applied()) {
      end();
    } else {
      execution.send(source(), new Packet(Execution.FETCH, ++question, missing(), wanted.encode()));
    }
  }

  void received(int from, Packet answer) {
    if (target() != null && from == source() && answer.view() == question) {
      check(answer.body());
    }
  }

  @Override
  protected void refused(boolean lied) {
    if (lied) {
      execution.guilty(source());
    }
    next();
  }

  @Override
  protected void fetched(Checkpoint checkpoint, List<Value> all) {
    end();
    execution.install(checkpoint.encode(), all);
  }
}
