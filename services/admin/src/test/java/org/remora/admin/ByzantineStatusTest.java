package org.remora.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.memory.ProcessSet;

class ByzantineStatusTest {
  private static Optional<String> up(int leader, long term, long applied) {
    return Optional.of(
        "{\"health\":\"UP\",\"leader\":%d,\"term\":%d,\"applied\":%d}"
            .formatted(leader, term, applied));
  }

  @Test
  void oneReplicaConfirmsNothing() {
    assertThat(Confirmed.by(List.of(up(3, 9, 1000), up(1, 2, 7), up(1, 2, 6))))
        .contains(new Confirmed(1, 2, 7));
    assertThat(Confirmed.by(List.of(up(3, 9, 1000), up(1, 2, 7), Optional.empty())))
        .contains(new Confirmed(0, 0, 7));
    assertThat(Confirmed.by(List.of(up(1, 2, 7), Optional.empty(), Optional.empty()))).isEmpty();
  }

  @Test
  void anAccusationNeedsACorrectReplica() {
    Optional<String> correct = Optional.of("{\"liars\":[3]}");
    Optional<String> liar = Optional.of("{\"liars\":[1,1,2,2,9,3.0,\"3\",null,[3]]}");
    assertThat(Confirmed.liars(List.of(correct, correct, liar))).containsExactly(3);
    assertThat(Confirmed.liars(List.of(correct, Optional.empty(), liar))).isEmpty();
  }

  @Test
  void aLiarCannotHideACorrectReplicaThatIsBehind() {
    ByzantineStatus check = new ByzantineStatus(ProcessSet.none());
    assertThat(check.missing(List.of(up(1, 1, 3), up(1, 1, 9), Optional.empty())))
        .isEqualTo("replica 3 does not answer");
    // Replica 1 lies that entry 3 is the last one.
    assertThat(check.missing(List.of(up(1, 1, 3), up(1, 1, 9), up(1, 1, 3)))).contains("entry 9");
    assertThat(check.missing(List.of(up(1, 1, 99), up(1, 1, 12), up(1, 1, 3))))
        .startsWith("replica 3 lacks entry 9");
    assertThat(check.missing(List.of(up(1, 1, 9), up(2, 2, 9), up(3, 3, 9))))
        .startsWith("no majority");
    assertThat(check.missing(List.of(up(3, 7, 99), up(1, 1, 12), up(1, 1, 9)))).isNull();
  }

  @Test
  void anAnswerIsShownOnlyAsOneStatusOfItsSender() {
    assertThat(ByzantineStatus.checked(1, "{\"replica\":1,\n\"a\":[1,2]}\n{\"replica\":2}"))
        .contains("{\"replica\":1,\"a\":[1,2]}");
    for (String bad :
        List.of("", "[", "7", "{\"replica\":2}", "{\"replica\":1,\"a\":[", "{\"a\":1e999999}")) {
      assertThat(ByzantineStatus.checked(1, bad)).as(bad).isEmpty();
    }
    assertThat(ByzantineStatus.checked(1, "{\"replica\":1" + "0".repeat(30) + "}")).isEmpty();
  }

  @Test
  void aStatusKeepsEveryValueOfItsService() {
    String status = "{\"replica\":1,\"load\":0.75,\"a\":[0.5,1,\"x\",null],\"b\":{\"c\":{}}}";
    assertThat(ByzantineStatus.checked(1, status)).contains(status);
  }

  @Test
  void aStatusThatIsNestedTooDeeplyIsNoAnswer() {
    String status = "{\"replica\":1,\"a\":" + "[".repeat(100) + "]".repeat(100) + "}";
    assertThat(ByzantineStatus.checked(1, status)).isEmpty();
  }
}
