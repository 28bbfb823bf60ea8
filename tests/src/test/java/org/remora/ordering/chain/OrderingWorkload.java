package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.hyperledger.fabric.protos.common.Block;
import org.remora.campaign.Workload;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.config.Blocks;

/** Each member joins one channel, and then sends envelopes and votes to cut blocks. */
public final class OrderingWorkload implements Workload {
  private static final RecordedChannel CHANNEL = RecordedChannel.read();

  /** The settings below name the first replicas for good, so a later one would count as removed. */
  private static final Set<Rule> RULES = EnumSet.complementOf(EnumSet.of(Rule.FORGET_REPLACED));

  private static final long SERIAL = 1;

  private final Chains.Settings settings;
  private final ByteString join;
  private final Set<Integer> joined = new HashSet<>();
  private long height;
  private long runs;

  /** The workload of a group of this size. */
  public OrderingWorkload(int size, boolean byzantine) {
    SortedMap<Integer, ByteString> keys = new TreeMap<>();
    if (byzantine) {
      IntStream.rangeClosed(1, size).forEach(number -> keys.put(number, ByteString.EMPTY));
    }
    settings = new Chains.Settings(1, keys, byzantine ? (size - 1) / 2 : 0, byzantine, false, true);
    Block first = byzantine ? CHANNEL.bft() : CHANNEL.raft();
    join =
        Commands.join(RecordedChannel.NAME, Blocks.hash(first.getHeader()), first.toByteString());
  }

  /** The most blocks that any replica has. */
  public long height() {
    return height;
  }

  @Override
  public StateMachine machine() {
    return new Machine(settings, RULES, new Verdicts(RULES, Runnable::run, 0), new Progress());
  }

  @Override
  public Value command(int member, Instant wallClock, Random random) {
    Stamp stamp = new Stamp(member, wallClock.toEpochMilli(), random.nextInt(4) == 0);
    List<Frame> frames = new ArrayList<>();
    if (!joined.contains(member)) {
      frames.add(new Frame(join, false));
    } else if (random.nextInt(3) == 0) {
      return Commands.cuts(stamp, List.of(new Cut(SERIAL, height)));
    }
    ByteString envelope = CHANNEL.envelopes().get(random.nextInt(CHANNEL.envelopes().size()));
    frames.add(new Frame(Commands.order(SERIAL, 0, false, envelope), false));
    // Each command begins a run, so that a lost one does not void the later ones.
    return Commands.frames(stamp, runs++, 0, false, frames);
  }

  /** Keeps no blocks. The state has the hash of the last one, so equal states have equal chains. */
  private final class Progress implements Machine.Observer {
    @Override
    public void applied(Directory directory) {
      for (Chain chain : directory.chains()) {
        joined.addAll(chain.members);
        height = Math.max(height, chain.height());
      }
    }

    @Override
    public void began(Chain chain, Block first) {}

    @Override
    public void cut(Chain chain, Block block) {}

    @Override
    public void changed(Directory directory, boolean restored) {}

    @Override
    public Runnable barrier() {
      return () -> {};
    }
  }
}
