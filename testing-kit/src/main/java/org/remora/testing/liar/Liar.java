package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Coin;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/** One colluding process. It applies its trick to all that its copies send, receive and write. */
final class Liar {
  /** Limit on the messages and writes that a liar adds to those of its copies. */
  private static final int EXTRAS_MAX = 300;

  /**
   * Limit on all its messages: so many, and some more for each message between correct processes.
   * Copies that answer each other, or the answers to their own lies, would use up a run's events.
   */
  private static final int MESSAGES_FREE = 1_000;

  private static final int MESSAGES_FOR_EACH = 4;
  private static final int REMEMBERED_MAX = 32;
  private static final int VARIANTS_MAX = 24;

  final Coalition coalition;
  final ProcessContext process;
  final Tweaks tweaks;
  final @Nullable Forger forger;
  final @Nullable Reordering reordering;
  private final @Nullable Mover mover;
  private final @Nullable CertifiedEditor certified;
  private final Map<Integer, Function<Value, String>> notations = new HashMap<>();
  private final List<Integer> correct;
  private final Colluder.Trick trick;
  private final Coin coin;
  private final long whims;
  private final Map<Integer, Links> channels = new HashMap<>();
  private final List<Runnable> earlier = new ArrayList<>();
  private final List<Value> read = new ArrayList<>();

  /** Whether it also applies its trick to the messages of others, and passes them on. */
  private final boolean passesOn;

  /** The only split in which it tweaks; -1 for all. An algorithm may ignore a known liar. */
  private final int tweakedSplit;

  /** The last value that a copy wrote, and its replacement: the same for every memory. */
  private Value lastWritten = Value.BOTTOM;

  private Value lastReplacement = Value.BOTTOM;
  private long sent;
  private int extrasLeft = EXTRAS_MAX;

  Liar(
      Coalition coalition,
      ProcessContext process,
      Colluder.Trick trick,
      List<Value> values,
      List<Region> regions) {
    this.coalition = coalition;
    this.process = process;
    this.trick = trick;
    coin = process.coin();
    whims = coin.below(Long.MAX_VALUE);
    tweaks = new Tweaks(coin, process.signer(), values);
    passesOn = trick == Colluder.Trick.TWEAKS ? coin.below(8) > 0 : coin.flip();
    tweakedSplit = coin.below(8) > 0 ? -1 : (int) coin.below(coalition.network.splitCount());
    correct =
        IntStream.rangeClosed(1, process.processes())
            .filter(p -> !coalition.network.isLiar(p))
            .boxed()
            .toList();
    Forgery forgery = coalition.forgery;
    forger =
        forgery != null && trick.edits()
            ? new Forger(this, forgery, trick == Colluder.Trick.ENDLESS, values, regions)
            : null;
    Forgery own = trick == Colluder.Trick.REORDERS ? forgery : null;
    reordering = own == null ? null : new Reordering(this, own);
    mover = own == null ? null : new Mover(this, own, regions);
    certified = own == null ? null : new CertifiedEditor(this, own, values);
  }

  /** The processes that are not Byzantine. */
  List<Integer> correct() {
    return correct;
  }

  /** Puts the message of a copy on the link to a correct process. */
  void transmit(int to, int channel, Links links, Value message) {
    if (forger == null) {
      links.send(to, message);
    } else {
      forger.send(to, channel, links, message);
    }
  }

  /** Passes the message of a copy to other copies. */
  void tellCopies(Value message, Consumer<Value> link) {
    link.accept(message);
    if (forger != null && forger.repeats()) {
      link.accept(message); // or the copies would complete the rounds that it spoils
    }
  }

  /** A correct process has just sent a message to this liar. */
  void overhear(int from, int channel, Value message) {
    Links links = channels.get(channel);
    if (forger != null && links != null) {
      forger.hear(from, channel, links, message);
    }
  }

  int self() {
    return process.self();
  }

  /** Takes one extra action from the limit. Returns whether there was one. */
  boolean spends() {
    return extrasLeft-- > 0;
  }

  /** Mostly 0, otherwise 1 or 2. It is the same for all memories that a process reads at once. */
  int whim(int reader) {
    int dice = new SplittableRandom(whims + 31 * process.clock().now() + reader).nextInt(12);
    return dice < 8 ? 0 : dice < 11 ? 1 : 2;
  }

  void open(int channel, Function<Value, String> notation) {
    if (!channels.containsKey(channel)) {
      Links links = process.links(channel, notation);
      channels.put(channel, links);
      notations.put(channel, notation);
      if (forger != null) {
        forger.open(channel, links, notation);
      }
      links.onReceive((from, message) -> coalition.received(this, from, channel, message));
    }
  }

  /** A message in the program's notation. */
  Supplier<String> text(int channel, Value message) {
    return () -> Outlet.quote(notations.getOrDefault(channel, Value::toString), message);
  }

  boolean isCertified(Value message) {
    return certified != null && certified.isCertified(message);
  }

  private boolean isTweaking() {
    return trick == Colluder.Trick.TWEAKS
        && (tweakedSplit < 0 || tweakedSplit == coalition.network.index());
  }

  /** Sends the message of a copy to the processes from {@code first} to {@code last}. */
  void send(Copy copy, int first, int last, int channel, Value original) {
    if (reordering != null && reordering.suppresses(copy, original)) {
      return;
    }
    Value message =
        certified == null
            ? original
            : certified.edit(original, Objects.requireNonNull(notations.get(channel)));
    if (forger != null) {
      forger.learn(channel, message);
    }
    if (isTweaking() && coin.below(4) > 0) {
      sendVariants(copy, first, last, channel, message);
    }
    deliver(copy, first, last, channel, message);
    if (trick == Colluder.Trick.REPEATS) {
      for (int times = 1; times < process.processes() && spends(); times++) {
        deliver(copy, first, last, channel, message);
      }
      if (earlier.size() < REMEMBERED_MAX) {
        earlier.add(() -> deliver(copy, 1, process.processes(), channel, message));
      }
    }
  }

  /** Sends the message of a correct process to all, or variants of it. */
  void passOn(Copy copy, int channel, int from, Value message) {
    if (mover != null) {
      mover.seen(message);
    }
    if (certified != null) {
      certified.learn(message);
    }
    if (passesOn && !coalition.network.isLiar(from)) {
      if (isTweaking()) {
        sendVariants(copy, 1, process.processes(), channel, message);
      } else if (trick == Colluder.Trick.REPEATS && spends()) {
        deliver(copy, 1, process.processes(), channel, message);
      }
    }
  }

  /** Sends each variant to about half of the receivers, so that they learn different things. */
  private void sendVariants(Copy copy, int first, int last, int channel, Value message) {
    if (extrasLeft <= 0) {
      return;
    }
    Set<Value> tried = new HashSet<>(List.of(message));
    for (long left = coin.below(8) == 0 ? 1 : VARIANTS_MAX; left > 0; left--) {
      Value variant = tweaks.of(message);
      if (!tried.add(variant) || !spends()) {
        continue;
      }
      for (int to = first; to <= last; to++) {
        if (first == last || coin.flip()) {
          deliver(copy, to, to, channel, variant);
        }
      }
    }
  }

  private void deliver(Copy copy, int first, int last, int channel, Value message) {
    Links links = Objects.requireNonNull(channels.get(channel));
    long allowed = MESSAGES_FREE + MESSAGES_FOR_EACH * coalition.network.correctMessages();
    for (int to = first; to <= last && sent < allowed; to++) {
      sent++;
      coalition.send(copy, to, channel, links, message);
    }
  }

  /** Sends some earlier messages again, to the processes that are on their side now. */
  void repeatEarlier() {
    for (Runnable again : earlier) {
      if (coin.flip() && spends()) {
        again.run();
      }
    }
  }

  /** Keeps the content of a register, to write it elsewhere. */
  void remember(Value value) {
    if (forger != null) {
      forger.read(value);
    } else if (mover != null) {
      mover.seen(value);
    }
    if (value.length() > 0 && read.size() < REMEMBERED_MAX && !read.contains(value)) {
      read.add(value);
    }
  }

  /** The value to write in place of that of a copy. */
  Value written(Region region, int register, Value value) {
    if (forger != null) {
      return forger.written(region, register, value);
    } else if (mover != null && certified != null) {
      mover.written(region, register, value);
      return certified.edit(value, region.notation());
    }
    if (!value.equals(lastWritten)) {
      lastWritten = value;
      boolean copies = (trick == Colluder.Trick.REPEATS || isTweaking()) && passesOn;
      lastReplacement =
          copies && !read.isEmpty() && coin.flip()
              ? read.get((int) coin.below(read.size()))
              : value;
      if (isTweaking() && coin.flip()) {
        lastReplacement = tweaks.of(lastReplacement);
      }
    }
    return lastReplacement;
  }
}
