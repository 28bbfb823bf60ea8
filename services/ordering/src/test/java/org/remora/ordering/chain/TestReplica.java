package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.hyperledger.fabric.protos.common.Block;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.msp.SigningIdentity;

/** One machine in a group of three, to which a test applies commands. It records the blocks. */
final class TestReplica implements Machine.Observer {
  final Chains.Settings settings;
  final boolean liars;
  final Verdicts verdicts;
  final Machine machine;

  /** The blocks that were cut, of all channels. */
  final List<Block> blocks = new ArrayList<>();

  final List<Block> firstBlocks = new ArrayList<>();
  Directory directory;
  Runnable barrier = () -> {};

  /** The clock of the commands that the test sends through this class. */
  long millis = Samples.NOW.toEpochMilli();

  boolean cutsEarly;

  TestReplica(boolean liars, Set<Rule> rules) {
    this(liars, rules, Runnable::run, 0);
  }

  TestReplica(boolean liars, Set<Rule> rules, Executor pool, int helpers) {
    this(oneOfThree(1, liars, false), rules, pool, helpers);
  }

  /** A machine in another group. */
  TestReplica(Chains.Settings settings, Set<Rule> rules) {
    this(settings, rules, Runnable::run, 0);
  }

  private TestReplica(Chains.Settings settings, Set<Rule> rules, Executor pool, int helpers) {
    this.settings = settings;
    liars = settings.toleratesLies();
    verdicts = new Verdicts(rules, pool, helpers);
    machine = new Machine(settings, rules, verdicts, this);
  }

  /** The settings in a group of three replicas, which are never replaced. */
  static Chains.Settings oneOfThree(int self, boolean liars, boolean cutsEarly) {
    SortedMap<Integer, ByteString> keys = new TreeMap<>();
    if (liars) {
      List.of(1, 2, 3).forEach(number -> keys.put(number, ByteString.EMPTY));
    }
    return new Chains.Settings(self, keys, liars ? 1 : 0, liars, cutsEarly, true);
  }

  /** A replica at which all three orderers have joined the channel with serial 1. */
  static TestReplica joined(boolean liars, Set<Rule> rules) {
    TestReplica replica = new TestReplica(liars, rules);
    for (int sender = 1; sender <= 3; sender++) {
      assertThat(replica.send(sender, Samples.join(Samples.genesis(liars)))).isEqualTo(Code.DONE);
    }
    return replica;
  }

  Stamp stamp(int sender) {
    return new Stamp(sender, millis, cutsEarly);
  }

  Outcome apply(int sender, Value command) {
    Origin origin = liars ? Origin.replica(sender) : Origin.TRUSTED;
    return Outcome.decode(machine.apply(origin, 1, command));
  }

  Outcome frames(int sender, long number, Frame... frames) {
    return apply(sender, Commands.frames(stamp(sender), 7, number, false, List.of(frames)));
  }

  /** Sends whole items, in the first command of a run. */
  Code send(int sender, ByteString... items) {
    return frames(sender, 0, Arrays.stream(items).map(TestReplica::whole).toArray(Frame[]::new))
        .code();
  }

  /** Introduces a sender as the orderer with its number. */
  Code introduce(int sender) {
    SigningIdentity own = Samples.ORDERERS.get(sender - 1);
    return introduce(sender, own, own);
  }

  /** Introduces a sender with one certificate, and a proof by the key of another. */
  Code introduce(int sender, SigningIdentity claimed, SigningIdentity owned) {
    ByteString proof = owned.sign(Introduction.claim(settings, sender));
    return send(
        sender, Commands.introduce(new Introduction(claimed.serialized(), List.of(), proof)));
  }

  /** Applies an introduction as releases 0.4 and 0.5 have stored it: with members 1 to 3. */
  Code replayIntroduction(int sender) {
    Introduction own = Introduction.of(settings, Samples.ORDERERS.get(sender - 1), List.of());
    ByteString item =
        ByteString.copyFrom(new byte[] {4, 3, 1, 2, 3})
            .concat(Commands.introduce(own).substring(2));
    long run = (EarlierEntries.MARK << Integer.SIZE) + 7;
    return apply(sender, Commands.frames(stamp(sender), run, 0, false, List.of(whole(item))))
        .code();
  }

  static Frame whole(ByteString item) {
    return new Frame(item, false);
  }

  void vote(int sender, long block) {
    apply(sender, Commands.cuts(stamp(sender), List.of(new Cut(1, block))));
  }

  /** Cuts the pending envelopes of channel 1, and returns the envelopes of all blocks. */
  List<ByteString> flush() {
    long block = chain().height();
    vote(1, block);
    vote(2, block);
    return blocks.stream().flatMap(each -> each.getData().getDataList().stream()).toList();
  }

  List<Integer> counts() {
    return blocks.stream().map(block -> block.getData().getDataCount()).toList();
  }

  Chain chain() {
    assertThat(directory.chain(1)).as("channel 1").isNotNull();
    return directory.chain(1);
  }

  ChannelConfig config() {
    return chain().config();
  }

  ByteString order(ByteString envelope) {
    return Commands.order(1, config().sequence(), false, envelope);
  }

  ByteString reconfigure(ByteString envelope) {
    return Commands.order(1, config().sequence(), true, envelope);
  }

  /** Records that this replica's door has found an envelope valid. */
  void passDoor(ByteString envelope) {
    Samples.must(() -> {
      verdicts.remember(config(), Fingerprint.of(1, envelope), ParsedEnvelope.parse(envelope));
      return envelope;
    });
  }

  @Override
  public void began(Chain chain, Block first) {
    firstBlocks.add(first);
  }

  @Override
  public void cut(Chain chain, Block block) {
    blocks.add(block);
  }

  @Override
  public void changed(Directory changed, boolean restored) {}

  @Override
  public void applied(Directory now) {
    directory = now;
  }

  @Override
  public Runnable barrier() {
    return barrier;
  }
}
