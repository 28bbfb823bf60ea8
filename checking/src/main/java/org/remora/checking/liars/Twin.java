package org.remora.checking.liars;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Coin;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Simulates a Byzantine replica that signs conflicting statements, for tests. Several copies of the
 * correct program, the twins, run on one process with the same key. They contradict each other as
 * leader, as co-signer of another leader's entries, and as sender of requests. Their writes and
 * messages may also be dropped, delayed, corrupted, or replaced by earlier ones. Each receiving
 * memory or process may see different faults.
 */
public final class Twin extends ForwardingProcess {
  /** The state that the twins of a process share. */
  public static final class Shared {
    /** The receivers of all twins, by channel. */
    final Map<Integer, List<Links.Receiver>> ears = new HashMap<>();

    /** Earlier messages, by channel. */
    final Map<Integer, List<Value>> sent = new HashMap<>();

    final List<Value> written = new ArrayList<>();

    /** By epoch and first register, what was read. */
    final Map<Long, Map<Integer, List<Value>>> read = new HashMap<>();

    /** For each epoch, the earlier epoch whose contents the process pretends to read. */
    final Map<Long, Long> shows = new HashMap<>();

    /** In how many of 16 cases a write or message is lost, late, or replaced. */
    long lost;

    long late;
    long replaced;

    /** In how many of 16 epochs it hides what it finds. */
    long blind;

    long lateNanosMax;

    /** Chooses the rates of faults at random. Before this call, nothing is altered. */
    public Shared becomeFaulty(Coin coin, long delayNanosMax) {
      lateNanosMax = Math.max(1, delayNanosMax);
      blind = coin.flip() ? 0 : coin.below(16);
      lost = coin.below(8);
      late = coin.below(6);
      replaced = coin.below(3);
      return this;
    }
  }

  private static final int REMEMBERED_MAX = 64;

  private final Shared shared;
  private final Map<Integer, Links> channels = new HashMap<>();

  /** One twin on a process. All twins of that process get the same {@code shared}. */
  public Twin(ProcessContext process, Shared shared) {
    super(process);
    this.shared = shared;
  }

  private Value maybeOld(List<Value> before, Value value) {
    Coin coin = process.coin();
    if (before.size() < REMEMBERED_MAX) {
      before.add(value);
    } else {
      before.set((int) coin.below(REMEMBERED_MAX), value);
    }
    if (coin.below(16) >= shared.replaced) {
      return value;
    }
    return coin.flip() ? before.get((int) coin.below(before.size())) : changed(value);
  }

  /** The same bytes but for one, or cut. */
  private Value changed(Value value) {
    Coin coin = process.coin();
    byte[] bytes = value.toBytes();
    int at = (int) coin.below(bytes.length);
    if (coin.below(4) == 0) {
      return value.slice(0, at);
    }
    bytes[at] ^= (byte) (1 + coin.below(255));
    return Value.of(bytes);
  }

  private void sometimes(Runnable action, Runnable otherwise) {
    Coin coin = process.coin();
    long chance = coin.below(16);
    if (chance < shared.lost) {
      otherwise.run();
    } else if (chance < shared.lost + shared.late) {
      process.clock().after(1 + coin.below(shared.lateNanosMax), action);
    } else {
      action.run();
    }
  }

  private long chosen(long epoch) {
    Coin coin = process.coin();
    return coin.below(16) < shared.blind ? coin.below(epoch + 1) : epoch;
  }

  @Override
  public Memory memory(int number) {
    return new LyingMemory(process.memory(number), 0);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return channels.computeIfAbsent(
        channel, c -> new LyingLinks(c, process.links(channel, notation)));
  }

  private final class LyingMemory extends ForwardingMemory {
    private final long epoch;

    LyingMemory(Memory memory, long epoch) {
      super(memory);
      this.epoch = epoch;
    }

    @Override
    public Memory at(long epoch) {
      return new LyingMemory(super.at(epoch), epoch);
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new LyingMemory(next, epoch);
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      super.readRange(
          region,
          first,
          count,
          (outcome, values) ->
              completion.completed(
                  outcome, outcome == Outcome.ACK ? shown(first, values) : values));
    }

    /** What is there, or was there in an earlier epoch. */
    private List<Value> shown(int first, List<Value> values) {
      Map<Integer, List<Value>> now = shared.read.computeIfAbsent(epoch, e -> new HashMap<>());
      now.merge(first, values, (one, other) -> other);
      long shown = shared.shows.computeIfAbsent(epoch, Twin.this::chosen);
      return shown == epoch
          ? values
          : shared
              .read
              .getOrDefault(shown, Collections.emptyMap())
              .getOrDefault(first, Collections.nCopies(values.size(), Value.BOTTOM));
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      Value written = maybeOld(shared.written, value);
      sometimes(
          () -> super.write(region, register, written, completion),
          () -> process.execute(() -> completion.completed(Outcome.ACK)));
    }
  }

  private final class LyingLinks implements Links {
    private final Links links;
    private final List<Receiver> ears;
    private final List<Value> earlier;

    LyingLinks(int channel, Links links) {
      this.links = links;
      ears = shared.ears.computeIfAbsent(channel, c -> new ArrayList<>());
      earlier = shared.sent.computeIfAbsent(channel, c -> new ArrayList<>());
    }

    @Override
    public void send(int to, Value message) {
      Value sent = to == self() ? message : maybeOld(earlier, message);
      sometimes(() -> links.send(to, sent), () -> {});
    }

    @Override
    public void broadcast(Value message) {
      for (int to = 1; to <= processes(); to++) {
        send(to, message);
      }
    }

    @Override
    public void onReceive(Receiver receiver) {
      ears.add(receiver);
      if (ears.size() == 1) {
        links.onReceive(
            (from, message) -> List.copyOf(ears).forEach(each -> each.received(from, message)));
      }
    }
  }
}
