package org.remora.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadinessTest {
  private static final String LEADER =
      "{\"replica\":1,\"health\":\"UP\",\"leads\":true,\"leader\":1,\"term\":3,\"applied\":9,"
          + "\"replicas\":[1,2],\"memories\":[1,2,3],\"acknowledgedAt\":[9,9,9,-1]}";
  private static final String FOLLOWER =
      "{\"replica\":2,\"health\":\"UP\",\"leads\":false,\"leader\":1,\"term\":3,\"applied\":9,"
          + "\"replicas\":[1,2],\"memories\":[1,2,3],\"acknowledgedAt\":[-1,-1,-1,-1]}";

  /** The third replica is a spare that does not run. */
  private static String missing(String leader, String follower) {
    return String.valueOf(
        new Readiness(0).missing(List.of(answer(leader), answer(follower), Optional.empty())));
  }

  private static Optional<String> answer(String status) {
    return status.isEmpty() ? Optional.empty() : Optional.of(status);
  }

  @Test
  void allHaveEverything() {
    assertThat(missing(LEADER, FOLLOWER)).isEqualTo("null");
    assertThat(missing(LEADER, "")).isEqualTo("replica 2 does not answer");
    assertThat(missing("", FOLLOWER)).isEqualTo("replica 1 does not answer");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[9,9,9,-1]     | [9,8,9,-1]         | memory 2 lacks entries",
        "[9,9,9,-1]     | [9,9,-1,-1]        | memory 3 lacks entries",
        "\"UP\"         | \"DEGRADED\"       | replica 1 is DEGRADED",
        "\"leads\":true | \"leads\":false    | no replica leads",
      })
  void theLeaderTellsWhatIsMissing(String good, String bad, String what) {
    assertThat(missing(LEADER.replace(good, bad), FOLLOWER)).isEqualTo(what);
  }

  /** An empty list belongs to a replica that cannot compare yet. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[9,9] | [0,9] | null",
        "[9,0] | [9,9] | null",
        "[9,0] | []    | null",
        "[9,8] | [8,9] | the history of replica 2 is not known to equal the leader's",
      })
  void theHistoriesMustBeEqual(String ofLeader, String ofFollower, String what) {
    String field = ",\"agreedUpTo\":";
    assertThat(
            missing(
                LEADER.replace("}", field + ofLeader + "}"),
                FOLLOWER.replace("}", field + ofFollower + "}")))
        .isEqualTo(what);
  }

  /** Another replica, whose group file lists it, has added the memory. */
  @Test
  void aMemoryThatTheLeaderDoesNotKnowIsNamed() {
    assertThat(missing(LEADER.replace("[1,2,3]", "[1,2,5]"), FOLLOWER))
        .isEqualTo(
            "memory 5 is in the log's current membership, but not in the leader's group file");
  }

  /** The group has grown since the client's list of replicas was written. */
  @Test
  void aMemberThatTheClientDoesNotKnowIsNamed() {
    assertThat(missing(LEADER.replace("[1,2]", "[1,2,4]"), FOLLOWER))
        .isEqualTo("replica 4 is a member, but this client does not know its address");
  }

  /** What counts is the entry of the first look: later ones need not be everywhere at once. */
  @Test
  void laterEntriesDoNotCount() {
    Readiness readiness = new Readiness(0);
    List<Optional<String>> behind = new ArrayList<>();
    behind.add(Optional.of(LEADER));
    behind.add(Optional.of(FOLLOWER.replace("\"applied\":9", "\"applied\":8")));
    assertThat(readiness.missing(behind)).isEqualTo("replica 2 lacks entries");
    behind.set(0, Optional.of(LEADER.replace("\"applied\":9", "\"applied\":12")));
    behind.set(1, Optional.of(FOLLOWER));
    assertThat(readiness.missing(behind)).isNull();
  }

  @Test
  void aDiskIsNamed() {
    assertThat(missing(LEADER, FOLLOWER.replace("}", ",\"stored\":8}")))
        .isEqualTo("replica 2 has not written all entries to its disk");
    String fails = FOLLOWER.replace("UP", "DISK_FAILS\",\"detail\":\"it hangs");
    assertThat(missing(LEADER.replace("UP", "DEGRADED"), fails))
        .isEqualTo("replica 2 is DISK_FAILS: it hangs");
    assertThat(missing(LEADER.replace("true", "false"), fails))
        .isEqualTo("replica 2 is DISK_FAILS: it hangs");
  }
}
