package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.tests.RunningTestMachine;
import org.remora.verbs.VerbsMachine;
import org.remora.verbs.nic.Device;

/**
 * Counts the bytes that a group with the settings of {@code init} moves through its cards; {@link
 * PlayedCardTest} runs this.
 */
class GroupCosts {
  private static final int APPENDS = 200;
  private static final Value COMMAND = LoadedGroup.command(0, 64);

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(300)
  void bytesMovedFollowBytesAppended(boolean byzantine) throws Exception {
    PlayedCard.attach();
    try (LoadedGroup group = new LoadedGroup(LoadedGroup.init(directory, byzantine, "disk"))) {
      long before = PlayedCard.bytesMoved();
      for (int i = 0; i < APPENDS; i++) {
        group.members.get(i % 3).log().append(COMMAND).get();
      }
      check(byzantine, "moved for an append", (PlayedCard.bytesMoved() - before) / APPENDS, 16_000);

      // This is a rate, so it needs a time. A slow machine only lowers it.
      long began = System.nanoTime();
      before = PlayedCard.bytesMoved();
      TimeUnit.SECONDS.sleep(2);
      long idle = (PlayedCard.bytesMoved() - before) * 1_000_000_000 / (System.nanoTime() - began);
      check(byzantine, "moved in an idle second", idle, 1_000_000);

      int leader = 0;
      while (leader == 0) {
        group.members.get(0).log().append(COMMAND).get();
        leader = group.members.get(0).log().summary().get().leader();
      }
      before = PlayedCard.bytesRead();
      group.members.get(leader - 1).abort();
      group.members.get(leader % 3).log().append(COMMAND).get();
      check(byzantine, "read in a failover", PlayedCard.bytesRead() - before, 2_000_000);
    }
  }

  @Test
  void aTakeoverRegistersNothingAndStillRevokes() throws Exception {
    PlayedCard.attach();
    assumeThat(Device.lockableBytes()).isNegative();
    Region ring =
        Region.of(
            1,
            "ring",
            256,
            65_536,
            Permission.soleWriter(1, 2),
            new LegalChange.SoleWriterForOneself(2));
    try (VerbsMachine machine =
        VerbsMachine.of(2, 1, InetAddress.getByName(Pair.address())).build()) {
      machine.define(1, ring);
      BiConsumer<Memory, Memory.Completion> write =
          (memory, done) -> memory.write(ring, 0, COMMAND, done);
      long before = PlayedCard.bytesRegistered();
      for (int leader : List.of(2, 1)) {
        new RunningTestMachine(machine, false, 0)
            .await("a spare for each process", () -> PlayedCard.spares() == 2);
        Permission sole = Permission.soleWriter(leader, 2);
        assertThat(at(machine, leader, (memory, done) -> memory.changePermission(ring, sole, done)))
            .isEqualTo(Outcome.ACK);
        assertThat(at(machine, leader, write)).isEqualTo(Outcome.ACK);
        assertThat(at(machine, 3 - leader, write)).isEqualTo(Outcome.NAK);
      }
      assertThat(PlayedCard.bytesRegistered()).isEqualTo(before);
    }
    assertThat(PlayedCard.spares()).isZero();
  }

  private static Outcome at(
      VerbsMachine machine, int process, BiConsumer<Memory, Memory.Completion> operation)
      throws Exception {
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    machine
        .process(process)
        .execute(() -> operation.accept(machine.process(process).memory(1), ended::complete));
    return ended.get();
  }

  private static void check(boolean byzantine, String what, long bytes, long most) {
    System.out.printf("%s log: %d bytes %s%n", byzantine ? "Byzantine" : "crash", bytes, what);
    assertThat(bytes).as(what).isLessThanOrEqualTo(most);
  }
}
