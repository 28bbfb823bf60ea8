package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.ordering.chain.Samples.NAME;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Envelope;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Applies random commands to three replicas. One only applies them, one has verdicts from its door
 * and from helpers, and one restarts from snapshots. On the Byzantine log, orderer 3 lies.
 */
@Slow
class RandomMachineTest {
  @Test
  void aFewRuns() {
    run(2);
  }

  @Test
  @Search
  void moreRuns() {
    run(8);
  }

  @Test
  @Search
  @Nightly
  void manyRuns() {
    run(500);
  }

  private static void run(int runs) {
    for (int i = 0; i < runs; i++) {
      try {
        new Run(new Random(Seeds.SEED * 1_000_003 + i), i % 4 != 1).play();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("run " + i + " of seed " + Seeds.SEED, e);
      }
    }
  }

  private record Entry(int sender, Value command) {}

  /** An item of a correct orderer, and the envelope in it. */
  private record Sending(ByteString item, ByteString envelope) {}

  /** A correct orderer's run, and the rest of its unfinished item. */
  private static final class Honest {
    long run;
    long number;
    Sending unfinished;
    int offset;
  }

  private static final class Run {
    private final Random random;
    private final boolean liars;
    private final TestReplica plain;
    private final TestReplica cached;
    private TestReplica restarting;
    private final Queue<Runnable> helpers = new ArrayDeque<>();
    private final Honest[] honest = {null, new Honest(), new Honest(), new Honest()};
    private final List<Entry> log = new ArrayList<>();
    private final List<ByteString> made = new ArrayList<>();
    private final Set<ByteString> acknowledged = new HashSet<>();
    private final List<Value> snapshot = new ArrayList<>();
    private int snapshotEntries;
    private int snapshotBlocks;
    private long millis = Samples.NOW.toEpochMilli();

    Run(Random random, boolean liars) {
      this.random = random;
      this.liars = liars;
      plain = new TestReplica(liars, Chains.RULES);
      cached = new TestReplica(liars, Chains.RULES, helpers::add, 2);
      restarting = new TestReplica(liars, Chains.RULES);
    }

    void play() {
      for (int sender = 1; sender <= 2; sender++) {
        Frame join = TestReplica.whole(Samples.join(Samples.genesis(liars)));
        append(sender, Commands.frames(stamp(sender), -1, 0, false, List.of(join)));
      }
      for (int step = 0; step < 200; step++) {
        int sender = 1 + random.nextInt(3);
        int kind = random.nextInt(50);
        if (kind == 0) {
          takeSnapshot();
        } else if (kind == 1) {
          restart();
        } else if (step == 120) {
          millis = Samples.EXPIRY.toEpochMilli() + 1_000;
        } else if (liars && sender == 3) {
          append(3, lie());
        } else if (kind < 10) {
          vote(sender, plain.chain().height() - random.nextInt(2));
        } else {
          sendItems(sender);
        }
        while (random.nextBoolean() && !helpers.isEmpty()) {
          helpers.remove().run();
        }
      }
      long last = plain.chain().height();
      vote(1, last);
      vote(2, last);
      restart();
      checkBlocks();
    }

    private Stamp stamp(int sender) {
      return new Stamp(sender, millis, random.nextInt(8) == 0);
    }

    private void vote(int sender, long block) {
      append(sender, Commands.cuts(stamp(sender), List.of(new Cut(1, block))));
    }

    private static Outcome apply(TestReplica replica, Entry entry) {
      try {
        return replica.apply(entry.sender(), entry.command());
      } catch (IllegalArgumentException malformed) {
        assertThat(malformed).hasMessageMatching("(the command is|upgrade this orderer).*");
        return null;
      }
    }

    private Outcome append(int sender, Value command) {
      Entry entry = new Entry(sender, command);
      log.add(entry);
      Outcome outcome = apply(plain, entry);
      assertThat(apply(cached, entry)).isEqualTo(outcome);
      assertThat(apply(restarting, entry)).isEqualTo(outcome);
      return outcome;
    }

    private void takeSnapshot() {
      snapshot.clear();
      cached.machine.capture().forEachRemaining(snapshot::add);
      snapshotEntries = log.size();
      snapshotBlocks = plain.blocks.size();
    }

    private void restart() {
      // A replica that is behind gets a snapshot on top of its state, and a new one has no state.
      if (snapshot.isEmpty() || random.nextBoolean()) {
        restarting = new TestReplica(liars, Chains.RULES);
      }
      if (!snapshot.isEmpty()) {
        restarting.machine.restore(snapshot.iterator());
      }
      restarting.blocks.clear();
      log.subList(snapshotEntries, log.size()).forEach(entry -> apply(restarting, entry));
      assertThat(restarting.blocks)
          .isEqualTo(plain.blocks.subList(snapshotBlocks, plain.blocks.size()));
      assertThat(restarting.machine.snapshot())
          .isEqualTo(plain.machine.snapshot())
          .isEqualTo(cached.machine.snapshot());
    }

    private Sending next() {
      ChannelConfig config = plain.config();
      if (random.nextInt(60) == 0) {
        Envelope update =
            Samples.resize(
                config,
                size ->
                    size.setMaxMessageCount(1 + random.nextInt(8))
                        .setAbsoluteMaxBytes(random.nextBoolean() ? 12_000 : 40_000)
                        .setPreferredMaxBytes(3_000 + random.nextInt(8_000)));
        // A CONFIG envelope must fit as well, so a low limit is for good.
        if (config.absoluteMaxBytes() > 12_000) {
          ByteString envelope = Samples.admitted(config, update);
          return new Sending(plain.reconfigure(envelope), envelope);
        }
      }
      ByteString envelope;
      if (liars && !made.isEmpty() && random.nextInt(4) == 0) {
        envelope = made.get(random.nextInt(made.size()));
      } else {
        int most = random.nextInt(6) == 0 ? (int) config.absoluteMaxBytes() / 2 : 2_000;
        var signer = liars && random.nextInt(4) == 0 ? Samples.BRIEF : Samples.USER;
        envelope = Samples.envelope(signer, random.nextInt(Math.min(most, 16_000))).toByteString();
        made.add(envelope);
        if (random.nextBoolean()) {
          cached.passDoor(envelope);
        }
      }
      return new Sending(plain.order(envelope), envelope);
    }

    private void sendItems(int sender) {
      Honest self = honest[sender];
      List<Frame> frames = new ArrayList<>();
      List<ByteString> completed = new ArrayList<>();
      for (int left = 1 + random.nextInt(6); left > 0; left--) {
        if (self.unfinished == null) {
          self.unfinished = next();
          self.offset = 0;
        }
        ByteString rest = self.unfinished.item().substring(self.offset);
        int length = random.nextInt(3) == 0 ? random.nextInt(rest.size()) : rest.size();
        frames.add(new Frame(rest.substring(0, length), length < rest.size()));
        self.offset += length;
        if (length == rest.size()) {
          completed.add(self.unfinished.envelope());
          self.unfinished = null;
        }
      }
      Value command =
          Commands.frames(stamp(sender), self.run, self.number++, random.nextBoolean(), frames);
      Outcome outcome = append(sender, command);
      acknowledged.addAll(completed.subList(0, outcome.done()));
      // No other sender can disturb this one's run.
      assertThat(outcome.code()).isIn(Code.DONE, liars ? Code.INVALID : Code.STALE);
      if (outcome.code() != Code.DONE || random.nextInt(30) == 0) {
        honest[sender] = new Honest();
        honest[sender].run = self.run + 1;
      }
    }

    private Value lie() {
      long clock = List.of(Long.MIN_VALUE, Long.MAX_VALUE, 0L, millis).get(random.nextInt(4));
      Stamp stamp = new Stamp(1 + random.nextInt(3), clock, true);
      ByteString item =
          switch (random.nextInt(8)) {
            case 0 -> Samples.join(random.nextBoolean() ? Samples.OTHER : Samples.BFT);
            case 1 -> Commands.leave(NAME);
            case 2 -> plain.order(Samples.envelope(Samples.PEER, 1).toByteString());
            case 3 -> plain.order(Samples.envelope(Samples.BRIEF, 1).toByteString());
            case 4 -> plain.reconfigure(Samples.BFT.getData().getData(0));
            case 5 -> damage(next().item().substring(0, 40));
            default -> damage(next().item());
          };
      Value command =
          switch (random.nextInt(6)) {
            case 0 -> Commands.cuts(stamp, List.of(new Cut(1, plain.chain().height())));
            case 1 -> log.get(random.nextInt(log.size())).command();
            default ->
                Commands.frames(
                    stamp,
                    0,
                    random.nextInt(5) / 4,
                    false,
                    List.of(new Frame(item, random.nextInt(8) == 0)));
          };
      return random.nextInt(4) > 0
          ? command
          : Value.of(damage(ByteString.copyFrom(command.asBuffer())).toByteArray());
    }

    private ByteString damage(ByteString intact) {
      byte[] bytes = intact.toByteArray();
      if (bytes.length == 0) {
        return intact;
      }
      int at = random.nextInt(random.nextBoolean() ? Math.min(bytes.length, 60) : bytes.length);
      bytes[at] = (byte) random.nextInt();
      return ByteString.copyFrom(bytes, 0, random.nextInt(4) == 0 ? at : bytes.length);
    }

    /** Follows the chain as a peer would. */
    private void checkBlocks() {
      assertThat(cached.blocks).isEqualTo(plain.blocks);
      assertThat(plain.firstBlocks).hasSize(1);
      assertThat(plain.chain().members).contains(1, 2);
      Block last = plain.firstBlocks.get(0);
      ChannelConfig config = Samples.must(() -> ChannelConfig.ofBlock(plain.firstBlocks.get(0)));
      Set<ByteString> ordered = new HashSet<>();
      for (Block block : plain.blocks) {
        List<ByteString> envelopes = block.getData().getDataList();
        long number = last.getHeader().getNumber() + 1;
        assertThat(block.getHeader())
            .isEqualTo(Blocks.header(number, Blocks.hash(last.getHeader()), envelopes));
        assertThat((long) envelopes.size()).isBetween(1L, config.maxMessageCount());
        long bytes = 0;
        for (ByteString envelope : envelopes) {
          ParsedEnvelope parsed = Samples.must(() -> ParsedEnvelope.parse(envelope));
          ChannelConfig before = config;
          config = Samples.must(() -> Admission.check(before, parsed, null));
          bytes += parsed.size();
          assertThat(ordered.add(envelope)).as("is new").isTrue();
          assertThat(envelopes.size() == 1 || !parsed.isConfig()).isTrue();
        }
        assertThat(envelopes.size() == 1 || bytes <= config.preferredMaxBytes()).isTrue();
        last = block;
      }
      assertThat(acknowledged.size()).isGreaterThan(20);
      assertThat(ordered.containsAll(acknowledged)).as("all that was acknowledged").isTrue();
    }
  }
}
