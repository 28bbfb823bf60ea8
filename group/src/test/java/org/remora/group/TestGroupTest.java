package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

/** Typed services and state machines in a test group with real threads, sockets and files. */
class TestGroupTest {
  private static String add(Member member) throws Exception {
    return member.log().append(Value.EMPTY).get().asText();
  }

  @Test
  void aServiceOutlivesItsLeaderAndARestartOfAll() throws Exception {
    try (var group = TestGroup.of(3, Jobs.SERVICE).start()) {
      assertThat(group.any().submit(new Jobs.Submit("a")).get()).isEqualTo(1);
      int first = group.leader().number();
      group.kill(first);
      assertThat(group.any().submit(new Jobs.Submit("b"), Duration.ofMinutes(1)).get())
          .isEqualTo(2);
      assertThat(group.leader().number()).isNotEqualTo(first);
      assertThatThrownBy(() -> group.member(first)).hasMessageContaining("was killed");

      group.restartAll();

      Replicated<Jobs> member = group.member(first);
      assertThat(member.submit(new Jobs.Edit(2, "c")).get()).isNull();
      assertThat(member.readStale(new Jobs.Payload(2)).get()).isEqualTo("c");
      assertThat(group.any().read(new Jobs.Waiting()).get())
          .extracting(job -> job.payload)
          .containsExactly("a", "c");
      assertThatThrownBy(member.submit(new Jobs.Submit(""))::get)
          .cause()
          .isInstanceOf(CommandFailedException.class)
          .hasMessage("java.lang.IllegalArgumentException: a job needs a payload");
      assertThatThrownBy(() -> member.submit(new Jobs.Submit("x".repeat(70_000))))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Integration
  @Test
  void anIsolatedMemberIsAnsweredAfterTheHealing() throws Exception {
    try (var group = TestGroup.of(3, Sum::new).start()) {
      group.isolate(3);
      CompletableFuture<Value> held = group.member(3).log().append(Value.EMPTY);
      assertThat(add(group.any())).isEqualTo("1");
      assertThat(held).isNotDone();
      group.heal();
      assertThat(held.get().asText()).isEqualTo("2");
    }
  }

  @Integration
  @Test
  void aLaterGroupContinuesFromTheDirectory(@TempDir Path directory) throws Exception {
    try (var group = TestGroup.of(1, Sum::new).directory(directory).start()) {
      for (int i = 0; i < 40; i++) {
        add(group.any());
      }
    }
    try (var group = TestGroup.of(1, Sum::new).directory(directory).start()) {
      assertThat(add(group.any())).isEqualTo("41");
    }
  }

  @Integration
  @Test
  void aWaitThatFailsDescribesEachMemberAndCloseLeavesNothing() throws Exception {
    var builder = TestGroup.of(3, Sum::new);
    TestGroup<Member> group = builder.start();
    Member member = group.member(1);
    Path sockets = Objects.requireNonNull(member.group().replicas().get(0).path()).getParent();
    assertThatThrownBy(() -> group.kill(4)).hasMessage("the members are 1 to 3, not 4");

    group.close();
    group.close();

    assertThat(Files.exists(sockets)).isFalse();
    assertThatThrownBy(() -> add(member)).hasCauseInstanceOf(ClosedReplicaException.class);
    assertThatThrownBy(() -> group.restart(1)).hasMessage("the test group is closed");

    try (var other = builder.start()) {
      other.kill(2);
      other.isolate(1);
      other.isolate(3);
      assertThatThrownBy(() -> other.leader(Duration.ofMillis(20)))
          .hasMessage(
              "no member leads after 20 ms\n  member 1: isolated\n  member 2: killed\n"
                  + "  member 3: isolated");
    }
  }

  @Integration
  @Test
  void aWrongSettingFailsTheStart() {
    assertThatThrownBy(TestGroup.of(3, Sum::new).set("log.rings", 8)::start)
        .isInstanceOf(GroupException.class)
        .hasMessageContaining("rings");
  }
}
