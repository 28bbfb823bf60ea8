package org.remora.ordering.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.ledger.Witness;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.DevelopmentNetwork;
import org.remora.tests.support.Integration;

/** The verdict on the answers of a channel's three orderers. Nothing connects to them. */
class JoinsTest {
  private static final DevelopmentNetwork NETWORK =
      DevelopmentNetwork.generate(
          Stream.of(1, 2, 3).map(n -> InetSocketAddress.createUnresolved("o.test", n)).toList());

  @Integration
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 | raft             | UNKNOWN UNKNOWN OTHER_CHAIN       | joins
          0 | raft             | UNKNOWN LATER_BLOCK               | BAD_REQUEST: the join would fork
          0 | raft             | UNKNOWN LAST_WITH_LEADER          | BAD_REQUEST: the join could fork
          0 | raft             | LAST LAST                         | BAD_REQUEST: the join could fork
          0 | raft             | UNKNOWN LAST                      | joins
          0 | bft              | UNKNOWN LAST_WITH_LEADER          | joins
          0 | bft              | LAST_WITH_LEADER LAST_WITH_LEADER | BAD_REQUEST: the join could fork
          7 | raft maintenance | LAST_WITH_LEADER LAST_WITH_LEADER | joins
          7 | raft maintenance | LAST LATER_BLOCK                  | BAD_REQUEST: the join would fork
          7 | raft maintenance | UNKNOWN OTHER_CHAIN               | SERVICE_UNAVAILABLE: no orderer
          7 | raft             | UNKNOWN LAST                      | joins
          7 | bft              | UNKNOWN LAST_WITH_LEADER          | BAD_REQUEST: the join could fork
          7 | raft assumed     | LAST_WITH_LEADER                  | joins
          7 | raft assumed     | UNKNOWN                           | joins
          7 | raft assumed     | LATER_BLOCK                       | BAD_REQUEST: the join would fork
          """)
  void aChainBeginsOnlyIfNoOtherServiceContinuesIt(
      long number, String kind, String findings, String verdict) throws Exception {
    ChannelProfile profile =
        kind.contains("bft") ? ChannelProfile.bft("c") : ChannelProfile.raft("c");
    ChannelConfig config = ChannelConfig.ofBlock(NETWORK.genesis(profile));
    List<Witness> answers =
        Stream.of(findings.split(" "))
            .map(each -> new Witness("o.test:1", Witness.Finding.valueOf(each), ""))
            .toList();
    assertThat(
            Joins.objection(
                    number,
                    kind.contains("maintenance") ? inMaintenance(config) : config,
                    answers,
                    kind.contains("assumed"))
                .map(refusal -> refusal.status() + ": " + refusal.getMessage())
                .orElse("joins"))
        .startsWith(verdict);
  }

  private static ChannelConfig inMaintenance(ChannelConfig config) throws Exception {
    Config.Builder next = config.proto().toBuilder();
    ConfigGroup.Builder orderer = next.getChannelGroup().getGroupsOrThrow("Orderer").toBuilder();
    ConfigValue.Builder value = orderer.getValuesOrThrow("ConsensusType").toBuilder();
    ConsensusType.Builder type = ConsensusType.parseFrom(value.getValue()).toBuilder();
    value.setValue(type.setState(ConsensusType.State.STATE_MAINTENANCE).build().toByteString());
    next.getChannelGroupBuilder()
        .putGroups("Orderer", orderer.putValues("ConsensusType", value.build()).build());
    return ChannelConfig.of("c", next.build());
  }
}
