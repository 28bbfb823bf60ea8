package org.remora.tests.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.group.Replicated;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Seeds;

/** The entrance of a program, with its admin port and its successors, in the simulator. */
class HostUnderSeedTest {
  private static <T> T await(Deployment group, CompletableFuture<T> future) {
    assertThat(group.cluster.runUntil(future::isDone, Duration.ofMinutes(1))).isTrue();
    group.machines.forEach(machine -> assertThat(machine.failure()).isEmpty());
    return future.join();
  }

  private static List<String> play(Layout layout) throws IOException {
    List<String> trace = new ArrayList<>();
    try (Deployment group = new Deployment(Seeds.SEED, layout, file -> file)) {
      group.cluster.trace(trace::add);
      group.machines.forEach(Deployment.Machine::start);
      await(group, group.awaitReady());
      var first = Replicated.of(group.machines.get(0).member().orElseThrow(), Ledger.program(1));
      assertThat(await(group, first.submit(new Ledger.Note(1, -1, 0, ""))).position()).isOne();

      Deployment.Machine last = group.machines.get(layout.machines - 1);
      SimMachine spare = group.spare();
      last.host.powerCut();
      await(group, group.replace(last, spare));
      last.host = spare;
      last.start();
      await(group, group.awaitReady());
      await(group, group.operate((client, admin) -> client.lead(2)));

      assertThat(await(group, first.submit(new Ledger.Note(2, -1, 0, ""))).position()).isEqualTo(2);
      assertThat(await(group, group.operate((client, admin) -> admin.status(2))).orElseThrow())
          .contains("\"leads\":true");
    }
    return trace;
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "ONE")
  void aMemberOutlivesAReplacementAndEachRunIsTheSame(Layout layout) throws IOException {
    assertIterableEquals(play(layout), play(layout));
  }

  @Test
  void aReplicaThatLagsInTheFormerLogIsNotTakenForALiar() throws IOException {
    try (Deployment group =
        new Deployment(Seeds.SEED, Layout.BYZANTINE_TRUSTED_MEMORIES, file -> file)) {
      group.machines.forEach(Deployment.Machine::start);
      await(group, group.awaitReady());
      Deployment.Machine late = group.machines.get(0);
      var member = Replicated.of(late.member().orElseThrow(), Ledger.program(1));
      late.host.isolate(true);
      var note = member.submit(new Ledger.Note(1, -1, 0, ""));

      Deployment.Machine memory = group.machines.get(5);
      SimMachine spare = group.spare();
      await(group, group.replace(memory, spare));
      memory.host = spare;
      memory.start();
      group.cluster.runFor(Duration.ofSeconds(20));
      late.host.isolate(false);

      await(group, group.awaitReady());
      List<Optional<String>> statuses =
          await(group, group.operate((client, admin) -> admin.statuses()));
      assertThat(statuses).allMatch(status -> status.orElseThrow().contains("\"liars\":[]"));
      assertThat(note).isDone();
    }
  }
}
