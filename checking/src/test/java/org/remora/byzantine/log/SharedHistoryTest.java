package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.tools.SharedHistory;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.SimWorld;

/** Tests which entries are taken from archives that differ. Each command is one letter. */
class SharedHistoryTest {
  private static final ByzantineLog LOG = ByzantineLog.of(0, 4);

  private final SimWorld world = SimWorld.of(3, 3).build();
  private final SharedHistory shared = new SharedHistory(LOG, world.process(1).signer());
  private final Journal journal = new Journal();
  private final Value identity = LOG.identity(Value.EMPTY);

  private Value head(int replica) {
    return new ValueWriter().putByte('B').putInt(1).putValue(identity).putInt(replica).toValue();
  }

  /** The replica's number, and the histories as they were written. "!" notes a decision. */
  private void add(String archive) {
    List<Value> records = new ArrayList<>(List.of(head(archive.charAt(0) - '0')));
    for (String history : archive.substring(2).split(",", -1)) {
      Value hash = identity;
      long number = 0;
      for (int i = 0; i < history.length(); i++) {
        char each = history.charAt(i);
        if (each == '!') {
          records.add(new ValueWriter().putByte(3).putValue(hash).toValue());
        } else {
          Value entry =
              new Entry(
                      1,
                      List.of(
                          new Request(
                              1, 1, ++number, 0, Value.of(String.valueOf(each)), Value.EMPTY)))
                  .encode();
          records.add(new ValueWriter().putByte(2).putValue(hash).putValue(entry).toValue());
          hash = History.hash(hash, entry);
        }
      }
    }
    shared.add(recovery -> records.forEach(record -> recovery.record(1, record)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "the actives have no note yet | 1:a!bc 2:a!bc 3:a! | abc | 0/0 0/0 0/0",
        "the leader has decided alone | 1:ab!c 2:a! 3:a! | a | 2/1 0/0 0/0",
        "a liar invents decisions | 1:axyz! 2:ab 3:ab | ab | 3/3 0/0 0/0",
        "a liar withholds entries | 1: 2:abc! 3:a! | a | 0/0 2/2 0/0",
        "a liar takes another number | 2:x! 2:ab 3:ab | ab | 1/1 0/0 0/0",
        "a copy counts once | 1:ax! 1:ax! 3:a | a | 1/1 1/1 0/0",
        "a decision drops a longer history | 1:axyz 2:axyz,ab! 3:ab | ab | 3/0 0/0 0/0",
        "a liar sides with a lagging store | 1:ax 2:ax! 3:abc! 4:abc! | abc | 1/0 1/1 0/0 0/0",
        "so does a later entry | 1:axyz! 2:axyz,ab 3:ab | ab | 3/3 3/0 0/0"
      })
  void theEntriesOfTwoArchivesCount(String scene, String archives, String applied, String more) {
    Stream.of(archives.split(" ")).forEach(this::add);
    SharedHistory.Result result = shared.applyTo(journal, null);
    assertThat(String.join("", journal.applied)).as(scene).isEqualTo(applied);
    assertThat(result.entry()).isEqualTo(applied.length());
    assertThat(result.holdings())
        .map(held -> held.more() + "/" + held.moreDecided())
        .containsExactly(more.split(" "));
  }

  @Test
  void oneArchiveIsNotEnough() {
    add("1:a!");
    assertThatThrownBy(() -> shared.applyTo(journal, null))
        .hasMessageContaining("only 1 can be used");
  }

  @ParameterizedTest
  @CsvSource({"2, true, invalid signatures", "3, forged, not the state that the replicas signed"})
  void aForgedStateIsRefused(int signers, String contents, String message) {
    Checkpoint signed = state("true").checkpoint;
    TreeMap<Integer, Value> signatures = new TreeMap<>();
    for (int p = 1; p <= signers; p++) {
      signatures.put(
          p,
          new Proofs(LOG.config(), p, world.process(p).signer(), identity, ByzantineLogRules.KEPT)
              .sign(signed));
    }
    Value proof = new Certificate(signed.encode(), signatures).encode();
    List<Value> parts =
        List.of(
            head(1),
            new ValueWriter().putByte(1).putValue(signed.encode()).putValue(proof).toValue(),
            state(contents).chunk(0));
    assertThatThrownBy(() -> shared.add(recovery -> recovery.snapshot(1, parts.iterator())))
        .hasMessageContaining(message);
  }

  private Snapshot state(String contents) {
    return Snapshot.of(4, identity, List.of(Value.of(contents)).iterator(), 64);
  }
}
