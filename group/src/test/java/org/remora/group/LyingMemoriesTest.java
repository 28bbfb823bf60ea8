package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Seeds;

/** The setting {@code lying-memories}, in groups and test groups. */
class LyingMemoriesTest {
  @TempDir private Path keys;

  /** Each letter is the host of a member. */
  private GroupBuilder group(String replicas, String memories) throws IOException {
    GroupBuilder group = Group.builder().key(new byte[32]);
    for (int i = 0; i < replicas.length(); i++) {
      group.replica(Endpoint.tcp(replicas.charAt(i) + ".invalid", 7200 + i));
    }
    for (int i = 0; i < memories.length(); i++) {
      group.memory(Endpoint.tcp(memories.charAt(i) + ".invalid", 7100 + i));
    }
    return group.byzantineTrial(keys, 1);
  }

  @Test
  void aGroupSaysWhomItTrusts() throws IOException {
    assertThat(group("abc", "defg").lyingMemories(0).build().trusts())
        .startsWith("the host of every memory");
    assertThat(group("abc", "abcd").lyingMemories(1).build().trusts())
        .isEqualTo("no single machine: 1 of 3 replicas and 1 of 4 memories may lie");
    assertThat(group("aac", "abdD").lyingMemories(1).build().trusts())
        .endsWith("it trusts a.invalid and d.invalid, where more of them run");
  }

  @Test
  void refusesTooFewMemoriesAndAReplicaOnTheMachineOfALoneMemory() throws IOException {
    assertThatThrownBy(group("abc", "abc").lyingMemories(1).build()::trusts)
        .isInstanceOf(GroupException.class)
        .hasMessageContainingAll("lying-memories", "at least 4 memories");
    assertThatThrownBy(group("abc", "abc").lyingMemories(-1).build()::trusts)
        .hasMessageContaining("from 0 to 9");
    Group four = group("abc", "abcd").lyingMemories(1).build();
    assertThatThrownBy(() -> four.member(4)).hasMessageContaining("startMemory(4)");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void fourMachinesServeWithoutAnyOne(int members) throws Exception {
    try (var group = TestGroup.of(members, Sum::new).seed(Seeds.SEED).lyingMemories(1).start()) {
      assertThat(group.any().group().trusts()).startsWith("no single machine");
      for (int machine = 4; machine >= 1; machine--) {
        group.kill(machine);
        assertThat(Site.add(group.any(), 1)).isEqualTo(5 - machine);
        if (machine > members) {
          group.restartMemory(machine);
        } else {
          group.restart(machine);
        }
      }
    }
  }

  @Test
  void aMajorityOfFiveMemoriesIsNoQuorum() throws Exception {
    try (var group = TestGroup.of(5, Sum::new).seed(Seeds.SEED).lyingMemories(1).start()) {
      group.isolate(4);
      group.isolate(5);
      Future<Value> answer = group.member(1).log().append(Value.EMPTY);
      group.simulation().runFor(Duration.ofSeconds(1));
      assertThat(answer).isNotDone();
      group.heal();
      assertThat(answer.get().asText()).isEqualTo("1");
    }
  }

  @Test
  void aLoneMemoryAlsoRunsWithoutASeed() throws Exception {
    try (var group = TestGroup.of(3, Sum::new).lyingMemories(1).start()) {
      group.kill(3);
      assertThat(group.any().log().append(Value.EMPTY).get().asText()).isEqualTo("1");
    }
  }
}
