package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;

/** The replicated state of one sender: its last stamp, its next command, its unfinished item. */
final class Lane {
  Stamp stamp;

  private long run;

  /** The number of the run's next command; 0 if only a new run can follow. */
  private long next;

  private ByteString unfinished = ByteString.EMPTY;

  Lane(Stamp stamp) {
    this.stamp = stamp;
  }

  long run() {
    return run;
  }

  /** Moves on to a command if it is the next one, or the first of a run. */
  boolean advanceTo(long commandRun, long number) {
    if (number == 0) {
      endRun();
      run = commandRun;
    } else if (commandRun != run || number != next) {
      return false;
    }
    next++;
    return true;
  }

  /** Refuses all further commands of this run. */
  void endRun() {
    next = 0;
    unfinished = ByteString.EMPTY;
  }

  ByteString unfinished() {
    return unfinished;
  }

  /** Returns the item that a frame completes; null if the item continues. */
  @Nullable ByteString add(Frame frame) {
    boolean isWhole = unfinished.isEmpty();
    ByteString bytes = unfinished.concat(frame.bytes());
    unfinished = frame.continues() ? bytes : ByteString.EMPTY;
    if (frame.continues()) {
      return null;
    }
    // Pieces are joined once here. Otherwise every hash and parser would copy them again.
    return isWhole ? bytes : UnsafeByteOperations.unsafeWrap(bytes.toByteArray());
  }

  /** Writes all but the bytes of {@link #unfinished}, which must follow. */
  void write(CodedOutputStream out) throws IOException {
    out.writeInt32NoTag(stamp.sender());
    out.writeInt64NoTag(stamp.millis());
    out.writeBoolNoTag(stamp.cutsEarly());
    out.writeInt64NoTag(run);
    out.writeInt64NoTag(next);
    out.writeUInt32NoTag(unfinished.size());
  }

  static Lane read(CodedInputStream in) throws IOException {
    Lane lane = new Lane(new Stamp(in.readInt32(), in.readInt64(), in.readBool()));
    lane.run = in.readInt64();
    lane.next = in.readInt64();
    lane.unfinished = in.readBytes();
    return lane;
  }
}
