package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.StateMachine;
import org.remora.group.OfflineBackup;
import org.remora.ordering.chain.Beginning;
import org.remora.ordering.chain.Chains;
import org.remora.ordering.chain.DetachedState;
import org.remora.ordering.command.Ordering;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** A new Byzantine group continues the channels of one that has only its stores and blocks. */
@Integration
@Slow
class LostMemoriesTest {
  @TempDir Path directory;

  private final List<ByteString> sent = new ArrayList<>();

  /** Orders more envelopes, checks that every orderer delivers all so far, and kills the group. */
  private void extend(Orderers group) throws Exception {
    try (group) {
      group.awaitChannel("c");
      Client user = group.client(1);
      sent.addAll(user.order(user.messages("c", 25, 100)));
      for (int number = 1; number <= 3; number++) {
        assertThat(Client.take(group.client(number).follow("c", 1), sent.size())).isEqualTo(sent);
      }
    }
  }

  private Path backUp(Orderers group) throws IOException {
    Path file = directory.resolve("rescue");
    OfflineBackup made = new Ordering().backUp(group.group, List.of(), file);
    String name = Beginning.nameOf(file);
    assertThat(made.notes()).anyMatch(note -> note.startsWith("channel c has height "));
    assertThat(made.notes()).anyMatch(note -> note.contains(name));
    return Files.move(file, directory.resolve(name));
  }

  private Orderers founded() throws Exception {
    Orderers first = new Orderers(directory, 3, true).startAll(false);
    first.join("c");
    extend(first);
    return first;
  }

  @Test
  void theChannelsGoOnThroughTwoLossesAndARestart() throws Exception {
    Orderers first = founded();
    Orderers second = new Orderers(first, backUp(first));
    Files.move(directory.resolve("blocks-3"), directory.resolve("lost"));
    extend(second.startAll(false));
    extend(second.startAll(false));
    assertThatThrownBy(() -> first.startAll(false)).hasMessageContaining("would fork");
    extend(new Orderers(second, backUp(second)).startAll(false));
  }

  @Test
  void blocksThatNoLedgerHasStoredComeFromTheBackup() throws Exception {
    Orderers first = founded();
    for (int number = 1; number <= 3; number++) {
      Files.move(directory.resolve("blocks-" + number), directory.resolve("lost-" + number));
    }
    extend(new Orderers(first, backUp(first)).startAll(false));
  }

  @Test
  void anOldOrWrongBackupIsRefused() throws Exception {
    Orderers first = founded();
    Path old = backUp(first);
    extend(first.startAll(false));
    assertThatThrownBy(() -> new Orderers(first, old).startAll(false))
        .hasMessageContaining("blocks that the backup knows");
    StateMachine other =
        new DetachedState(Chains.Settings.of(first.group, 1, false, true)).machine();
    assertThatThrownBy(() -> new Orderers(first, old).group.member(1).start(other))
        .hasMessageContaining("cannot begin with the setting 'backup'");
    Files.move(backUp(first), old, StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(() -> new Orderers(first, old).startAll(false))
        .hasMessageContaining("its name must be");
    extend(first.startAll(false));
  }
}
