package org.remora.ordering.command;

import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hyperledger.fabric.protos.common.Block;
import org.jspecify.annotations.Nullable;
import org.remora.admin.spi.OrderingModule;
import org.remora.group.Group;
import org.remora.group.OfflineBackup;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.StoreReport;
import org.remora.group.config.StoreReport.State;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LockFile;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.chain.Beginning;
import org.remora.ordering.chain.Chains;
import org.remora.ordering.chain.DetachedState;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.LedgerCheck;
import org.remora.ordering.ledger.Ledgers;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.DevelopmentNetwork;

/** The entry through which the {@code remora} command uses this module. It has no state. */
public final class Ordering implements OrderingModule {
  /** The command calls this by reflection. */
  public Ordering() {}

  @Override
  public Config configure(
      Group group, int number, @Nullable Path file, Map<String, String> environment) {
    return new OrdererConfig(group, number, file, environment);
  }

  @Override
  public Block readBlock(Path file, boolean toJoin) throws IOException {
    int bytesMax = OrdererSettings.Limits.DEFAULT.joinBytes();
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      if (Files.size(file) > bytesMax) {
        throw new IOException("larger than " + bytesMax + " bytes");
      }
      bytes = in.readNBytes(bytesMax);
    } catch (IOException e) {
      throw new IOException(file + ": " + IoErrors.cause(e, "no such file"), e);
    }
    try {
      var block = Blocks.parse(UnsafeByteOperations.unsafeWrap(bytes));
      ChannelConfig config = toJoin ? ChannelConfig.ofBlock(block) : ChannelConfig.ofHistory(block);
      return new Block(file, config.channel(), Value.of(bytes));
    } catch (Refusal e) {
      String purpose = toJoin ? "join" : "check";
      throw new IOException(
          "cannot " + purpose + " a channel with " + file + ": " + e.getMessage(), e);
    }
  }

  @Override
  public Map<String, Value> network(
      List<InetSocketAddress> orderers, String channel, boolean isBft, int signatures) {
    ChannelProfile profile =
        isBft
            ? ChannelProfile.bft(channel).withSignatures(signatures)
            : ChannelProfile.raft(channel);
    return DevelopmentNetwork.generate(orderers).filesWith(profile);
  }

  @Override
  public List<StoreReport> inspect(Path directory) {
    try {
      if (LockFile.isHeld(directory.toRealPath().resolve(Ledgers.LOCK_FILE))) {
        throw new IOException("it is in use: stop its orderer first");
      }
      List<StoreReport> reports = LedgerCheck.of(directory).stream().map(Ordering::report).toList();
      return reports.isEmpty()
          ? List.of(report(directory, State.INTACT, List.of(), List.of("no channel")))
          : reports;
    } catch (IOException e) {
      String problem = "cannot check " + directory + ": " + IoErrors.cause(e, "no such file");
      return List.of(report(directory, State.NOT_CHECKED, List.of(problem), List.of()));
    }
  }

  @Override
  public OfflineBackup backUp(Group group, List<Path> stores, Path file) throws IOException {
    ByzantineGroup keys = ByzantineGroup.of(group);
    DetachedState state = new DetachedState(Chains.Settings.ofAny(group));
    if (keys.backup().isPresent()) {
      Beginning.restore(keys.backup().get(), state.machine());
    }
    OfflineBackup made =
        OfflineBackup.write(group, state.machine(), stores, OutputStream.nullOutputStream());
    try (OutputStream out = Files.newOutputStream(file)) {
      StateFile.write(out, keys.log().region().name(), made.entry(), state.backup());
    }
    List<String> notes = new ArrayList<>(made.notes());
    state
        .heights()
        .forEach((name, height) -> notes.add("channel " + name + " has height " + height));
    notes.add(
        "If no peer has a greater height, a new group can continue: name the file "
            + Beginning.nameOf(file)
            + ", and follow ordering/repair.md.");
    return new OfflineBackup(made.entry(), made.hasMore(), made.unread(), notes);
  }

  /** Missing blocks alone are no damage: an orderer that was behind had not fetched them yet. */
  private static StoreReport report(LedgerCheck check) {
    List<String> notes = new ArrayList<>();
    notes.add("channel " + check.channel() + ", height " + check.height());
    if (check.missing() > 0) {
      notes.add("missing blocks: " + check.missing() + ". The orderer fetches them from others");
    } else if (!check.damage().isEmpty()) {
      notes.add("every block has an intact copy");
    }
    State state = check.damage().isEmpty() ? State.INTACT : State.DAMAGED;
    return report(check.directory(), state, check.damage(), notes);
  }

  private static StoreReport report(
      Path path, State state, List<String> problems, List<String> notes) {
    return new StoreReport(
        path, StoreReport.Kind.BLOCKS, state, "", 0, false, problems, notes, List.of());
  }
}
