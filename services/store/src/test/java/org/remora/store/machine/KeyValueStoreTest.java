package org.remora.store.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

class KeyValueStoreTest {
  private final KeyValueStore store = new KeyValueStore();

  @Test
  void aStoreForClientsRefusesTheCommandsOfAReplica() {
    KeyValueStore forClients = KeyValueStore.forClientsOnly();
    Value empty = forClients.snapshot();
    Value command = StoreCommand.set("k", Value.of("v")).encode();

    assertThatThrownBy(() -> forClients.apply(Origin.replica(2), 1, command))
        .hasMessageContaining("only from its clients");
    assertThat(forClients.snapshot()).isEqualTo(empty);
    Value result = forClients.apply(Origin.client(1), 2, command);
    assertThat(KeyValueStore.Result.decode(result).done()).isTrue();
    assertThat(new KeyValueStore().apply(Origin.replica(2), 1, command)).isEqualTo(result);
  }

  @Test
  void setsAndTellsWhatWasThere() {
    assertThat(apply(StoreCommand.set("colour", Value.of("red"))))
        .isEqualTo(new KeyValueStore.Result(true, Value.BOTTOM));
    assertThat(apply(StoreCommand.set("colour", Value.of("blue"))))
        .isEqualTo(new KeyValueStore.Result(true, Value.of("red")));
    assertThat(get("colour")).isEqualTo(Value.of("blue"));
  }

  @Test
  void setsOnlyIfTheValueIsTheExpectedOne() {
    assertThat(apply(StoreCommand.setIf("k", Value.of("a"), Value.of("b"))).done()).isFalse();
    assertThat(get("k")).isEqualTo(Value.BOTTOM);
    assertThat(apply(StoreCommand.setIf("k", Value.BOTTOM, Value.EMPTY)).done()).isTrue();
    // The empty value is one.
    assertThat(apply(StoreCommand.setIf("k", Value.BOTTOM, Value.of("c"))).done()).isFalse();
    assertThat(apply(StoreCommand.setIf("k", Value.EMPTY, Value.BOTTOM)).done()).isTrue();
    assertThat(get("k")).isEqualTo(Value.BOTTOM);
  }

  @Test
  void aSnapshotHoldsAll() {
    apply(StoreCommand.set("", Value.EMPTY));
    apply(StoreCommand.set("ключ", Value.of("значение")));
    KeyValueStore other = new KeyValueStore();
    other.apply(1, StoreCommand.set("gone", Value.of("x")).encode());

    other.restore(store.snapshot());

    assertThat(other.snapshot()).isEqualTo(store.snapshot());
    assertThat(other.query(Value.of("gone"))).isEqualTo(store.query(Value.of("gone")));
    assertThat(other.query(Value.BOTTOM)).isEqualTo(store.query(Value.BOTTOM));
  }

  /** Two replicas that have not done the same, in the same order, tell different things. */
  @Test
  void theSummaryTellsOrderAndNumber() {
    KeyValueStore other = new KeyValueStore();
    Value one = StoreCommand.set("k", Value.of("1")).encode();
    Value two = StoreCommand.set("k", Value.of("2")).encode();
    for (Value command : new Value[] {one, two}) {
      store.apply(1, command);
    }
    for (Value command : new Value[] {two, one}) {
      other.apply(1, command);
    }

    assertThat(KeyValueStore.Summary.decode(store.query(Value.BOTTOM)).commands()).isEqualTo(2);
    assertThat(other.query(Value.BOTTOM)).isNotEqualTo(store.query(Value.BOTTOM));
  }

  @Property(tries = 200)
  void bytesThatAreNoCommandChangeNothing(@ForAll byte[] bytes) {
    KeyValueStore some = new KeyValueStore();
    Value empty = some.snapshot();

    KeyValueStore.Result result = KeyValueStore.Result.decode(some.apply(1, Value.of(bytes)));

    assertThat(result.done() || some.snapshot().equals(empty)).isTrue();
  }

  private static final Value BACKUP = Value.of("backup");

  private static Value piece(Value backup, String key, String value) {
    ValueWriter writer = new ValueWriter(8 + key.length() + value.length());
    writer.putValue(Value.of(key)).putValue(Value.of(value));
    return new RestoreCommand(7, backup, false, writer.toValue()).encode();
  }

  private static Value last(KeyValueStore of) {
    return new RestoreCommand(8, BACKUP, true, of.query(Value.BOTTOM)).encode();
  }

  private boolean isDone(Value command) {
    return KeyValueStore.Result.decode(store.apply(1, command)).done();
  }

  @Test
  void aNewStoreIsRestoredPieceByPiece() {
    KeyValueStore original = new KeyValueStore();
    original.apply(1, StoreCommand.set("a", Value.of("1")).encode());
    original.apply(2, StoreCommand.set("b", Value.of("2")).encode());

    assertThat(isDone(piece(BACKUP, "b", "2"))).isTrue();
    assertThat(isDone(piece(BACKUP, "a", "1"))).isTrue();
    // Nobody sees a part of it, or writes into it.
    assertThatThrownBy(() -> get("a")).hasMessageContaining("is being restored");
    assertThatThrownBy(() -> apply(StoreCommand.set("a", Value.of("3"))))
        .hasMessageContaining("is being restored");
    assertThat(isDone(piece(Value.of("another"), "a", "4"))).isFalse();
    assertThat(isDone(piece(BACKUP, "a", "1"))).as("once more").isTrue();
    assertThat(isDone(last(original))).isTrue();

    assertThat(get("a")).isEqualTo(Value.of("1"));
    assertThat(get("b")).isEqualTo(Value.of("2"));
    KeyValueStore.Summary summary = KeyValueStore.Summary.decode(store.query(Value.BOTTOM));
    KeyValueStore.Summary before = KeyValueStore.Summary.decode(original.query(Value.BOTTOM));
    assertThat(summary)
        .isEqualTo(new KeyValueStore.Summary(before.commands(), before.digest(), BACKUP, false, 7));
    // Somebody else who restores the same comes too late, and changes nothing.
    apply(StoreCommand.set("a", Value.of("5")));
    assertThat(isDone(piece(BACKUP, "a", "1"))).isTrue();
    assertThat(isDone(last(original))).isTrue();
    assertThat(get("a")).isEqualTo(Value.of("5"));
  }

  @Test
  void aStoreThatWasUsedIsNotRestored() {
    apply(StoreCommand.set("a", Value.of("1")));
    apply(StoreCommand.set("a", Value.BOTTOM));
    Value before = store.snapshot();

    assertThat(isDone(piece(BACKUP, "a", "2"))).isFalse();
    assertThat(isDone(last(new KeyValueStore()))).isFalse();

    assertThat(store.snapshot()).isEqualTo(before);
  }

  /** A replica may start again, or catch up, in the middle. */
  @Test
  void bothKindsOfSnapshotHoldAHalfRestoredStore() {
    isDone(piece(BACKUP, "a", "1"));
    KeyValueStore one = new KeyValueStore();
    one.restore(store.snapshot());
    KeyValueStore other = new KeyValueStore();
    other.restore(store.capture());

    for (KeyValueStore each : List.of(store, one, other)) {
      assertThatThrownBy(() -> each.query(Value.of("a"))).hasMessageContaining("being restored");
      each.apply(2, piece(BACKUP, "b", "2"));
      each.apply(3, last(new KeyValueStore()));
      assertThat(each.snapshot()).isEqualTo(store.snapshot());
    }
    assertThat(get("a")).isEqualTo(Value.of("1"));
  }

  /** As releases without backups write and read them. */
  @Test
  void withoutABackupSnapshotsAreAsEver() {
    apply(StoreCommand.set("a", Value.of("1")));
    assertThat(store.snapshot().length()).isEqualTo(8 + 8 + 4 + 5 + 5);
    assertThat(store.capture().next().length()).isEqualTo(8 + 8);
  }

  private KeyValueStore.Result apply(StoreCommand command) {
    return KeyValueStore.Result.decode(store.apply(1, command.encode()));
  }

  private Value get(String key) {
    return new ValueReader(store.query(Value.of(key))).takeValue();
  }
}
