package org.remora.byzantine.view;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.ChunkFetcher;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.memory.Value;

/** Fetches the snapshot of a stable checkpoint, with the messages of PBFT and Hybster. */
final class SnapshotTransfer extends ChunkFetcher {
  private final Execution execution;

  /** By replica, the index of the snapshot that it was last asked for. */
  private final long[] asked;

  private @Nullable Checkpoint newest;

  SnapshotTransfer(Execution execution) {
    super(
        execution.log.processes(),
        execution.log.patienceNanos(),
        execution.log.chunkBytes(),
        execution.process.clock(),
        execution.process.self(),
        true);
    this.execution = execution;
    asked = new long[execution.log.processes() + 1];
  }

  void begin(Value stable) {
    Checkpoint shown = Checkpoint.decode(stable);
    if (shown != null && (newest == null || shown.index() > newest.index())) {
      newest = shown;
    }
    start();
  }

  @Override
  protected void choose(int replica) {
    if (newest != null && asked[replica] == newest.index()) {
      execution.catchUp(); // It has refused that one. The others answer with a newer snapshot.
    }
    aim(replica, newest);
  }

  @Override
  protected void ask(int replica, Checkpoint wanted, int chunk) {
    if (wanted.index() <= execution.applied()) {
      end();
    } else {
      asked[replica] = wanted.index();
      execution.send(
          replica, new Packet(Execution.FETCH, question(replica, chunk), chunk, wanted.encode()));
    }
  }

  /** The number that an answer repeats. It tells a late chunk of another snapshot from a lie. */
  private long question(int replica, int chunk) {
    return (asked[replica] & Integer.MAX_VALUE) << Integer.SIZE | chunk;
  }

  void received(int from, Packet answer) {
    int chunk = (int) answer.view();
    if (answer.view() == question(from, chunk)) {
      check(from, asked[from], chunk, answer.body());
    }
  }

  @Override
  protected void lied(int replica) {
    execution.guilty(replica);
  }

  @Override
  protected Sink open(Checkpoint checkpoint) {
    return collecting(chunks -> execution.install(checkpoint.encode(), chunks));
  }
}
