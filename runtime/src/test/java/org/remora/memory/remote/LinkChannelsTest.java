package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.remora.memory.Links;
import org.remora.memory.Value;

/** The channels of process 1 of 3, with a played transport and event loop. */
class LinkChannelsTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<String> transmitted = new ArrayList<>();
  private final List<String> received = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private int countedBytes;
  private boolean stopped;

  private final LinkOwner owner =
      new LinkOwner() {
        @Override
        public void execute(Runnable task) {
          tasks.add(task);
        }

        @Override
        public boolean isStopped() {
          return stopped;
        }

        @Override
        public void count(int bytes) {
          countedBytes += bytes;
        }
      };

  /** Two short messages of each sender may wait for a receiver. */
  private final LinkChannels channels =
      new LinkChannels(1, 3, owner, 10, 1_100, warnings::add) {
        @Override
        protected void transmit(int to, int channel, Value message) {
          transmitted.add(message + " to " + to + " on " + channel);
        }

        @Override
        protected long unreachableNanos(int to) {
          return 9;
        }
      };

  private Links listen(int channel) {
    Links links = channels.channel(channel);
    links.onReceive((from, message) -> received.add(message + " from " + from));
    return links;
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  @Test
  void aMessageToOneselfArrivesLaterAndCostsNothing() {
    Links links = listen(4);
    links.broadcast(Value.of("abc"));
    assertThat(received).isEmpty();
    runTasks();
    assertThat(received).containsExactly("abc from 1");
    assertThat(transmitted).containsExactly("abc to 2 on 4", "abc to 3 on 4");
    assertThat(countedBytes).isEqualTo(6);
    assertThat(links.unreachableNanos(1)).isZero();
    assertThat(links.unreachableNanos(2)).isEqualTo(9);
  }

  @Test
  void aMessageThatIsTooLongOrForNoProcessIsRejected() {
    Links links = channels.channel(1);
    for (int to : new int[] {1, 2}) {
      assertThatThrownBy(() -> links.send(to, Value.of(new byte[11])))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessage("a message of 11 bytes is too long; links carry at most 10");
    }
    for (int to : new int[] {0, 4}) {
      assertThatThrownBy(() -> links.send(to, Value.EMPTY))
          .isInstanceOf(IndexOutOfBoundsException.class);
    }
    assertThat(transmitted).isEmpty();
  }

  @Test
  void earlyMessagesAreNeitherOvertakenNorAReasonToDropALaterOne() {
    channels.arrived(1, 2, Value.of("a"));
    channels.arrived(1, 2, Value.of("b"));
    listen(1);
    assertThat(received).isEmpty();
    channels.arrived(1, 2, Value.of("c"));
    runTasks();
    assertThat(received).containsExactly("a from 2", "b from 2", "c from 2");
  }

  @Test
  void earlyMessagesAreLimitedPerSenderOverAllChannels() {
    for (int channel = 1; channel <= 4; channel++) {
      channels.arrived(channel, 2, Value.of("m" + channel));
    }
    channels.arrived(4, 3, Value.of("other"));
    for (int channel = 1; channel <= 4; channel++) {
      listen(channel);
    }
    runTasks();
    channels.arrived(5, 2, Value.of("later"));
    listen(5);
    runTasks();
    assertThat(received).containsExactly("m1 from 2", "m2 from 2", "other from 3", "later from 2");
    assertThat(warnings).singleElement().asString().contains("from process 2", "channel 3");
  }

  @Test
  void aStoppedProcessNeitherSendsNorReceives() {
    List<Integer> broken = new ArrayList<>();
    Links links = listen(1);
    links.onBreak(broken::add);
    channels.broken(2);
    stopped = true;
    channels.broken(3);
    links.broadcast(Value.EMPTY);
    channels.arrived(1, 2, Value.EMPTY);
    runTasks();
    assertThat(broken).containsExactly(2);
    assertThat(transmitted).isEmpty();
    assertThat(received).isEmpty();
  }
}
