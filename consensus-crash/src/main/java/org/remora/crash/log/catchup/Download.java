package org.remora.crash.log.catchup;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.memory.MalformedValueException;

/** The snapshot that is arriving from another replica. */
final class Download {
  /** The effect of a chunk. */
  enum Step {
    NONE,
    PROGRESS,
    REJECTED
  }

  private final LogContext core;
  private final Transfer.Owner owner;
  private final Consumer<String> warnings;

  /** The replica whose snapshot has partly arrived; 0 for none. */
  private int sender;

  private @Nullable SnapshotReceiver receiver;

  /** The number of the last transfer that is over for good. Late chunks of it do not count. */
  private long over;

  Download(LogContext core, Transfer.Owner owner, Consumer<String> warnings) {
    this.core = core;
    this.owner = owner;
    this.warnings = warnings;
  }

  int sender() {
    return sender;
  }

  boolean isBacklogged() {
    return receiver != null && receiver.isBacklogged();
  }

  /** Asks a replica for more of its snapshot, or for a new one. */
  LogMessage.Fetch request(int of) {
    long next = core.decided() + 1;
    // Chunks without a beginning may be meant for an earlier run, and that beginning is gone.
    if (of == sender && receiver != null && receiver.arrived() > 0) {
      return new LogMessage.FetchChunks(next, receiver.transfer, receiver.arrived());
    }
    return new LogMessage.FetchSnapshot(next, owner.needsState());
  }

  /** Makes the sender keep its snapshot while this replica asks for nothing. */
  void keepAlive() {
    if (receiver != null && receiver.arrived() > 0) {
      core.send(sender, new LogMessage.KeepSnapshot());
    }
  }

  /** Drops what has arrived, and ignores the rest. */
  void reject() {
    over = receiver != null ? receiver.transfer : over;
    drop();
  }

  private Step reject(int from, String why) {
    warnings.accept("the snapshot of replica " + from + why);
    reject();
    return Step.REJECTED;
  }

  void drop() {
    if (receiver != null) {
      receiver.close();
      receiver = null;
    }
    sender = 0;
  }

  /** Adds a chunk, and installs the snapshot if it is complete. */
  Step add(int from, LogMessage.SnapshotChunk chunk) {
    SnapshotReceiver snapshot = receiver;
    boolean continues = snapshot != null && snapshot.transfer == chunk.transfer();
    if (chunk.transfer() == over || chunk.snapshot() <= core.decided()) {
      if (continues) {
        drop(); // this replica has learned all of that in another way
      }
      return continues ? Step.PROGRESS : Step.NONE;
    }
    if (snapshot == null || !continues) {
      if (snapshot != null && snapshot.arrived() > 0 && chunk.offset() > 0) {
        return Step.NONE; // late: that transfer was given up
      }
      drop();
      snapshot = new SnapshotReceiver(chunk, owner.stage());
      receiver = snapshot;
      sender = from;
    }
    try {
      if (!snapshot.add(chunk)) {
        return Step.NONE; // repeated, or an earlier one is missing
      }
    } catch (MalformedValueException notOurs) {
      return reject(from, " is not readable: " + notOurs.getMessage());
    }
    if (snapshot.arrived() > core.settings().snapshotBytesMax()) {
      return reject(from, SnapshotCodec.tooLarge(core.settings(), snapshot.arrived()));
    }
    if (!snapshot.isComplete()) {
      return Step.PROGRESS;
    }
    receiver = null;
    sender = 0;

    boolean installed = owner.install(from, snapshot.index, snapshot.frame(), snapshot.state());
    owner.afterInstall(snapshot::close);
    if (installed) { // A refusal may end, and the sender repeats a small one.
      over = snapshot.transfer;
    }

    return installed ? Step.PROGRESS : Step.REJECTED;
  }
}
