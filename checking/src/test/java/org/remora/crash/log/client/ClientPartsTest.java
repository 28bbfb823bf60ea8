package org.remora.crash.log.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.crash.log.FakeReplica;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.state.Sessions;
import org.remora.crash.log.state.UserMachine;
import org.remora.memory.Value;

/**
 * Tests the pending requests without a whole replica. Each nested class stands in for the owner of
 * a part.
 */
class ClientPartsTest {
  /** Replica 2 leads. */
  @Nested
  class OfRequests extends FakeReplica implements Appends.Owner, Reads.Owner {
    private final Sessions sessions = new Sessions(settings());
    private final CompletableFuture<Value> answer = new CompletableFuture<>();

    @Test
    void aCommandIsForwardedOnceItsSessionIsOpen() {
      Appends appends = new Appends(this, this);
      appends.append(Command.Kind.APPLY, Value.of("red"), answer);
      Command open =
          Command.decodeAll(((LogMessage.Forward) sent.remove(0).message()).batch()).get(0);
      assertThat(sent).isEmpty();
      appends.opened(sessions.open(open.session(), appends::ended));
      assertThat(sent).containsExactly(new Sent(2, new LogMessage.Forward(batch("red"))));
    }

    @Test
    void aReadWaitsForTheIndexThatTheLeaderNames() {
      Reads reads =
          new Reads(this, this, new UserMachine(this, new Journal().new Recorder(1)), () -> "");
      reads.read(Value.EMPTY, answer);
      long id = ((LogMessage.ReadAsk) sent.get(0).message()).id();
      decided = 2;
      reads.received(2, new LogMessage.ReadFrom(id, 3));
      assertThat(answer).isNotDone();
      decided = 3;
      reads.answer();
      assertThat(answer).isCompleted();
    }

    @Override
    public int target() {
      return 2;
    }

    @Override
    public @Nullable LeaderTerm term() {
      return null;
    }

    @Override
    public Sessions sessions() {
      return sessions;
    }

    @Override
    public boolean refuses(CompletableFuture<?> future) {
      return false;
    }

    @Override
    public void overloaded(CompletableFuture<?> result, String why) {
      throw new AssertionError(why);
    }

    @Override
    public RuntimeException closedException() {
      return new IllegalStateException("closed");
    }

    @Override
    public void resendLater() {}

    @Override
    public long nextMarker() {
      return 1;
    }

    @Override
    public void sessionOpened() {}

    @Override
    public void leadsElsewhere(int from, long upTo) {}
  }
}
