package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import org.remora.checking.crash.Journal;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.Sessions;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/** A {@link FakeReplica} with a real replicated state. It records the changes of that state. */
public class StatefulReplica extends FakeReplica implements ReplicatedState.Owner {
  public final List<String> changes = new ArrayList<>();
  public final Journal journal = new Journal();
  public final Journal.Recorder machine = journal.new Recorder(1);
  public final ReplicatedState state =
      new ReplicatedState(this, this, machine, settings(), configuration(), Archive.NONE);

  @Override
  public void learned(long index) {
    decided = index;
  }

  @Override
  public void applied(long index) {
    changes.add("applied " + index);
  }

  @Override
  public void sessionOpened(Sessions.Session session) {
    changes.add("opened " + session.id);
  }

  @Override
  public void sessionEnded(Sessions.Session session) {}

  @Override
  public void commandSkipped(Command command, boolean lacksRoom) {}

  @Override
  public void commandRefused(Command command, boolean hasEnded) {
    changes.add("refused");
  }

  @Override
  public void reconfigured(Configuration next) {}

  @Override
  public void moved(LogSettings settings) {}

  @Override
  public void replaced() {
    changes.add("replaced");
  }

  @Override
  public void refuse(String why, String cure) {
    leave(why, null);
  }

  @Override
  public void backlogShrank() {}

  @Override
  public void diskChanged() {}

  @Override
  public void appendCompare() {}

  @Override
  public void disputeEnded() {}

  @Override
  public void relocated(Value addresses) {}
}
