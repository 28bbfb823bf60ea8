package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

/** Commands, queries and results of a service, their bytes, and how they evolve. */
class ServiceTest {
  private static final Service<Jobs> JOBS = Jobs.SERVICE;

  static <S, R> R apply(Service<S> service, StateMachine machine, Command<S, R> command) {
    return service.result(command, machine.apply(Origin.TRUSTED, 1, service.encode(command)));
  }

  static <S, R> R ask(Service<S> service, StateMachine machine, Query<S, R> query) {
    return service.result(query, machine.query(service.encode(query)));
  }

  static String hex(Value value) {
    return HexFormat.of().formatHex(value.toBytes());
  }

  private static Value bytes(String hex) {
    return Value.of(HexFormat.of().parseHex(hex));
  }

  @Test
  void resultsHaveTheirTypesAndMayBeNull() {
    StateMachine machine = JOBS.machine();
    assertThat(apply(JOBS, machine, new Jobs.Take())).isEmpty();
    assertThat(apply(JOBS, machine, new Jobs.Submit("a"))).isEqualTo(1L);
    assertThat(apply(JOBS, machine, new Jobs.Edit(1, "b"))).isNull();
    assertThat(ask(JOBS, machine, new Jobs.Payload(2))).isNull();
    assertThat(ask(JOBS, machine, new Jobs.Waiting()).get(0).payload).isEqualTo("b");
    assertThat(apply(JOBS, machine, new Jobs.Take()).orElseThrow().id).isEqualTo(1);
  }

  @Test
  void aCommandLearnsItsOrigin() {
    Value result = JOBS.machine().apply(Origin.client(2), 7, JOBS.encode(new Jobs.Sender()));
    assertThat(JOBS.result(new Jobs.Sender(), result)).isEqualTo("client 2 at 7");
  }

  /** Logs and snapshots on users' disks have these bytes. */
  @Test
  void theBytesArePinned() {
    assertThat(hex(JOBS.encode(new Jobs.Take()))).isEqualTo("83016454616b65bfff");
    assertThat(hex(JOBS.encode(new Jobs.Edit(300, "ä"))))
        .isEqualTo("83016445646974bf62696419012c677061796c6f616462c3a4ff");
    StateMachine machine = JOBS.machine();
    assertThat(hex(machine.apply(1, JOBS.encode(new Jobs.Submit("a"))))).isEqualTo("01");
    assertThat(hex(machine.snapshot()))
        .isEqualTo(
            "8201bf" // [1, {
                + "64627949648368484153485f4d415001" // byId: [HASH_MAP, 1,
                + "bf62696401677061796c6f61646161ff" // {id: 1, payload: a}],
                + "646c61737401" // last: 1,
                + "6777616974696e67826b41525241595f444551554500" // waiting: [ARRAY_DEQUE, no. 0]
                + "ff");
  }

  @Test
  void aJobInTwoCollectionsIsOneJobAfterARestore() {
    StateMachine original = JOBS.machine();
    apply(JOBS, original, new Jobs.Submit("a"));
    StateMachine restored = JOBS.machine();
    restored.restore(original.capture());

    apply(JOBS, restored, new Jobs.Edit(1, "b"));

    assertThat(apply(JOBS, restored, new Jobs.Take()).orElseThrow().payload).isEqualTo("b");
  }

  @Test
  void aRequestOfAnotherServiceIsRefusedBeforeItIsSent() {
    Service<Jobs> fewer = Service.of(Jobs::new, Jobs.Take.class);
    assertThatThrownBy(() -> fewer.encode(new Jobs.Submit("a")))
        .hasMessageEndingWith("Submit is not part of this service; pass its class to Service.of");
  }

  @Test
  void aQueryIsNoCommand() {
    StateMachine machine = JOBS.machine();
    assertThatThrownBy(() -> machine.query(JOBS.encode(new Jobs.Take())))
        .hasMessage("Take is a command, not a query");
    assertThatThrownBy(() -> machine.apply(Origin.TRUSTED, 1, JOBS.encode(new Jobs.Waiting())))
        .hasMessage("Waiting is a query, not a command");
  }

  /** The first version of a program. Its state is a plain map. */
  interface First {
    Service<Map<String, String>> SERVICE = Service.of(TreeMap::new, Put.class);

    enum Mode {
      PLAIN
    }

    record Put(String key, First.Mode mode) implements Command<Map<String, String>, String> {
      @Override
      public String applyTo(Map<String, String> map) {
        return map.put(key, "");
      }
    }
  }

  /** The second renames a command, a field and a constant, and adds one of each. */
  interface Second {
    Service<Map<String, String>> SERVICE = Service.of(TreeMap::new, Clear.class, Store.class);

    enum Mode {
      FAST,
      @EncodedAs("PLAIN")
      SLOW
    }

    @EncodedAs("Put")
    record Store(int days, @EncodedAs("key") String name, Second.Mode mode, Integer limit)
        implements Command<Map<String, String>, String> {
      @Override
      public String applyTo(Map<String, String> map) {
        map.put(name, "");
        return toString();
      }
    }

    record Clear() implements Command<Map<String, String>, Void> {
      @Override
      public Void applyTo(Map<String, String> map) {
        map.clear();
        return null;
      }
    }
  }

  @Test
  void bothVersionsHaveTheSameBytesWhileNothingNewIsUsed() {
    Second.Store store = new Second.Store(0, "k", Second.Mode.SLOW, null);
    Value earlier = First.SERVICE.encode(new First.Put("k", First.Mode.PLAIN));

    assertThat(Second.SERVICE.encode(store)).isEqualTo(earlier);
    assertThat(Second.SERVICE.result(store, Second.SERVICE.machine().apply(1, earlier)))
        .isEqualTo(store.toString());
  }

  @Test
  void anEarlierProgramStopsAtWhatItDoesNotKnowUnlessTheSenderMayLie() {
    Map<Command<Map<String, String>, ?>, String> unknown =
        Map.of(
            new Second.Clear(), "this program has no Clear",
            new Second.Store(3, "k", null, null), "Put.days: this program has no such field",
            new Second.Store(0, "k", null, 0), "Put.limit: this program has no such field",
            new Second.Store(0, "k", Second.Mode.FAST, null), "Put.mode: ");
    unknown.forEach((command, message) -> {
      Value bytes = Second.SERVICE.encode(command);
      StateMachine old = First.SERVICE.machine();
      assertThatThrownBy(() -> old.apply(Origin.TRUSTED, 1, bytes))
          .isInstanceOf(LinkageError.class)
          .hasMessageStartingWith("upgrade this member, it cannot read a command: " + message);
      assertThatThrownBy(() -> old.apply(Origin.replica(2), 1, bytes))
          .isInstanceOf(IllegalArgumentException.class);
      assertThat(old.snapshot()).isEqualTo(First.SERVICE.machine().snapshot());
    });
  }

  @Test
  void foreignBytesStopNoReplica() {
    assertThatThrownBy(() -> JOBS.machine().apply(Origin.TRUSTED, 1, Value.of("hello")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("these bytes do not come from Service.encode");
  }

  @Test
  void anotherVersionOfTheFormatIsNamed() {
    assertThatThrownBy(() -> JOBS.machine().restore(bytes("8206bfff")))
        .hasMessage("the format has version 6, but this Remora reads 1 to 5");
  }

  static final class Small {
    int count;
  }

  static final class Grown {
    int count;
    int limit = 10;
  }

  record Count() implements Command<Small, Integer> {
    @Override
    public Integer applyTo(Small state) {
      return ++state.count;
    }
  }

  record Left() implements Query<Grown, Integer> {
    @Override
    public Integer answer(Grown state) {
      return state.limit - state.count;
    }
  }

  @Test
  void aNewFieldOfTheStateGetsItsInitialValueAndIsNeverDropped() {
    Service<Small> before = Service.of(Small::new, Count.class);
    Service<Grown> after = Service.of(Grown::new, Left.class);
    StateMachine old = before.machine();
    apply(before, old, new Count());
    StateMachine upgraded = after.machine();

    upgraded.restore(old.snapshot());

    assertThat(ask(after, upgraded, new Left())).isEqualTo(9);
    assertThatThrownBy(() -> old.restore(upgraded.snapshot()))
        .hasMessage("Small.limit: this program has no such field");
  }

  @SuppressWarnings("ArrayRecordComponent") // Users have such records.
  record Tree(List<Tree> children, byte[] data, BigDecimal weight)
      implements Command<Small, Integer> {
    @Override
    public Integer applyTo(Small state) {
      return ++state.count;
    }
  }

  @Test
  void hostileBytesAreRefusedWithoutAnError() {
    String tree = "83016454726565bf";
    String children = "686368696c6472656e";
    List<String> hostile =
        List.of(
            tree + (children + "81bf").repeat(5_000), // deep
            tree + "6178" + "81".repeat(50_000), // deep, in an unknown field
            tree + "6178" + "c0".repeat(50_000), // tags
            tree + children + "9a7fffffff", // 2^31 elements
            tree + "64646174615a7ffffff0", // 2 GiB of bytes
            tree + "7a7ffffff0", // a name of 2 GiB
            tree + "66776569676874" + "7a7ffffff0", // a text of 2 GiB
            tree + "66776569676874" + "6c" + hex(Value.of("1E+999999999")) + "ff",
            tree + children + "80" + children + "80ff", // a field twice
            tree
                + children
                + "d9010082bf646461746143010203ffbf6464617461d81901ffff", // a string again
            tree + "ff00", // bytes after the end
            "83016454726565f6",
            "830178ff00");
    StateMachine machine = Service.of(Small::new, Tree.class).machine();
    Value before = machine.snapshot();
    for (String each : hostile) {
      assertThatThrownBy(() -> machine.apply(Origin.client(1), 1, bytes(each)))
          .as(each.substring(0, Math.min(60, each.length())))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(machine.snapshot()).isEqualTo(before);
  }

  @Test
  void damagedCommandsHaveTheSameEffectAtAllReplicas() {
    Service<Small> service = Service.of(Small::new, Tree.class);
    Tree leaf = new Tree(List.of(), new byte[] {1, 2}, BigDecimal.TEN);
    byte[] valid = service.encode(new Tree(List.of(leaf, leaf), null, null)).toBytes();
    List<StateMachine> replicas =
        List.of(service.machine(), Service.of(Small::new, Tree.class).machine());
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    int refused = 0;
    for (int i = 0; i < 1_000; i++) {
      byte[] bytes = Arrays.copyOf(valid, valid.length - random.nextInt(8) / 7);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
      List<Value> results = new ArrayList<>();
      for (StateMachine replica : replicas) {
        try {
          results.add(replica.apply(Origin.client(1), i, Value.of(bytes)));
        } catch (IllegalArgumentException e) {
          results.add(Value.EMPTY);
          refused++;
        }
      }
      assertThat(results.get(0)).isEqualTo(results.get(1));
    }
    assertThat(refused).isBetween(1_000, 1_999);
  }

  record Match(Pattern pattern) implements Command<List<Pattern>, Pattern> {
    @Override
    public Pattern applyTo(List<Pattern> all) {
      all.add(pattern);
      return all.get(0);
    }
  }

  @Test
  void aFurtherTypeWorksInCommandsStatesAndResults() {
    Service<List<Pattern>> plain = Service.of(ArrayList::new, Match.class);
    assertThatThrownBy(plain::machine).hasMessageContaining("withType");
    Service<List<Pattern>> service =
        plain.withType(Pattern.class, String.class, Pattern::pattern, Pattern::compile).version(2);
    StateMachine machine = service.machine();
    apply(service, machine, new Match(Pattern.compile("a+")));
    machine.restore(machine.snapshot());
    assertThat("aaa").matches(apply(service, machine, new Match(Pattern.compile("b"))));
  }
}
