package org.remora.byzantine.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/** Tests {@link HistoryFetcher} alone. Process 1 fetches from process 2. */
class HistoryFetcherTest {
  /** The rig keeps 10 entries or 8 KiB before a checkpoint; the last entry may exceed the bytes. */
  @ParameterizedTest(name = "entries of {0} bytes")
  @CsvSource({"10, 10", "1000, 9"})
  void aLiarThatKeptTheWholeLogCannotMakeItFetchThat(int entryBytes, int before) {
    Rig rig = new Rig();
    History whole = new History(rig.history.identity());
    Node last = whole.root();
    for (int i = 0; i < 200; i++) {
      last = whole.extend(last, Value.of(new byte[entryBytes]));
    }
    Checkpoint stable = new Checkpoint(195, last.upTo(195).hash, 1, last.hash);
    Context liar = rig.context(2);
    HistoryFetcher server =
        new HistoryFetcher(liar, whole, () -> Rig.TIMEOUT, () -> null, from -> {}, () -> {});
    liar.peers().onReceive((from, bytes) -> server.serve(from, Message.decode(bytes)));
    Context own = rig.context(1);
    List<String> events = new ArrayList<>();
    HistoryFetcher fetcher =
        new HistoryFetcher(
            own,
            rig.history,
            () -> Rig.TIMEOUT,
            () -> stable,
            from -> {},
            () -> events.add("state"));
    own.peers().onReceive((from, bytes) -> fetcher.received(from, Message.decode(bytes)));

    fetcher.hold(new LogHead(1, 200, last.hash), ProcessSet.of(2), node -> events.add("held"));
    rig.pass(Rig.TIMEOUT);
    assertThat(fetcher.waitingBytes()).isEqualTo((5L + before) * entryBytes);
    assertThat(events).containsOnly("state");
  }
}
