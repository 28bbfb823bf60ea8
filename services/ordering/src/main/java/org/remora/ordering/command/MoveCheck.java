package org.remora.ordering.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Capabilities;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.remora.admin.spi.OrderingModule;
import org.remora.admin.spi.OrderingModule.MoveReport;
import org.remora.admin.spi.OrderingModule.Progress;
import org.remora.group.Group;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.chain.FirstBlocks;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.OrdererRights;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.History;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.MspException;
import org.remora.ordering.server.Certificates;
import org.remora.ordering.server.Channels;

/**
 * Finds what would stop the move of a channel to one orderer, or the first update after it. It
 * calls the checks that the move itself would meet, with the newest configuration as it will be in
 * maintenance mode.
 */
final class MoveCheck {
  private final Certificates certificates;
  private final Group group;
  private final List<String> problems;
  private final List<String> notes;

  private interface Step {
    void run() throws Refusal;
  }

  private MoveCheck(Certificates certificates, Group group, History history) {
    this.certificates = certificates;
    this.group = group;
    problems = new ArrayList<>(history.problems());
    notes = new ArrayList<>(history.notes());
  }

  /** See {@link OrderingModule.Config#checkMove}. */
  static MoveReport run(
      OrdererSettings settings, Group group, OrderingModule.Block file, Progress progress)
      throws IOException, InterruptedException {
    try (Certificates certificates = new Certificates(settings)) {
      Block known = Blocks.parse(ByteString.copyFrom(file.bytes().asBuffer()));
      History history = History.check(certificates.forLedgers(), known, progress::checked);
      MoveCheck check = new MoveCheck(certificates, group, history);
      history.newestConfig().ifPresent(check::newest);
      check.notes.addAll(certificates.warnings());
      return new MoveReport(
          file.channel(),
          history.height(),
          history.configurations(),
          history.bytes(),
          check.problems.stream().map(MspException::oneLine).toList(),
          check.notes.stream().map(MspException::oneLine).toList());
    } catch (Refusal e) {
      throw new IOException(file.file() + ": " + e.getMessage(), e);
    }
  }

  private void newest(Block block) {
    attempt(
        "the group would refuse the configuration in block " + block.getHeader().getNumber(),
        () -> {
          ChannelConfig config = ChannelConfig.ofBlock(block);
          attempt("in maintenance mode", () -> checkRights(inMaintenance(config)));
          // The type can change only in maintenance mode, so during the downtime.
          if (group.toleratesLies() && !config.bft() && !config.maintenance()) {
            notes.add(
                "this group needs the type BFT: change it in maintenance mode, and check again");
            if (!config.capabilities().contains("V3_0")) {
              problems.add("the type BFT needs the channel's capability V3_0");
            }
          } else {
            FirstBlocks.check(block, group);
          }
        });
  }

  private void attempt(String subject, Step step) {
    try {
      step.run();
    } catch (Refusal e) {
      problems.add(subject + ": " + e.getMessage());
    }
  }

  /** The orderer fetches the history in that mode, and signs the update that ends it. */
  private void checkRights(ChannelConfig config) throws Refusal {
    String exclusion = Channels.exclusion(config, certificates);
    if (!exclusion.isEmpty()) {
      problems.add(exclusion);
    }
    Identity own = config.identity(certificates.signer().serialized());
    Optional<Identity> signer = OrdererRights.signer(config, own);
    if (signer.isEmpty()) {
      problems.add(own + " cannot sign the channel's blocks");
    }
    if (!OrdererRights.has(config, "Readers", own)) {
      problems.add(own + " could fetch no block: it does not satisfy /Channel/Orderer/Readers");
    }
    if (!OrdererRights.has(config, "Writers", signer.orElse(own))) {
      problems.add(own + " could order no update: it does not satisfy /Channel/Orderer/Writers");
    }
  }

  private static ChannelConfig inMaintenance(ChannelConfig config) throws Refusal {
    Config.Builder next = config.proto().toBuilder();
    ConfigGroup.Builder orderer = next.getChannelGroup().getGroupsOrThrow("Orderer").toBuilder();
    ConfigValue.Builder type = orderer.getValuesOrThrow("ConsensusType").toBuilder();
    try {
      Set<String> capabilities =
          Capabilities.parseFrom(orderer.getValuesOrThrow("Capabilities").getValue())
              .getCapabilitiesMap()
              .keySet();
      if (!capabilities.contains("V1_4_2") && !capabilities.contains("V2_0")) {
        throw Refusal.bad("it needs the orderer capability V1_4_2 or V2_0");
      }
      type.setValue(
          ConsensusType.parseFrom(type.getValue()).toBuilder()
              .setState(ConsensusType.State.STATE_MAINTENANCE)
              .build()
              .toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a checked configuration is malformed", e);
    }
    orderer.putValues("ConsensusType", type.build());
    next.getChannelGroupBuilder().putGroups("Orderer", orderer.build());
    return ChannelConfig.of(config.channel(), next.build());
  }
}
