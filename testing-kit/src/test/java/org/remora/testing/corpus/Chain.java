package org.remora.testing.corpus;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Behaviours;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * A chain in the manner of Streamlet. A block is named by its whole path of epochs and values, such
 * as "/1:v1/2:v2". A message is a letter for its type and then a block.
 */
final class Chain implements Program {
  enum Flaw {
    /** A process votes for several proposals of one epoch. */
    VOTES_TWICE,
    NONE
  }

  private static final String PROPOSE = "P";
  private static final String VOTE = "V";
  private static final String GENESIS = "";
  private static final long EPOCH_NANOS = 6 * Clock.DELAY_NANOS;
  private static final int FLAWED_EPOCHS = 14;

  private final Flaw flaw;
  private final int since;

  /** Each final block, with the first correct process that finalized it. */
  private final Map<String, Integer> finals = new TreeMap<>();

  private Set<Integer> liars = Set.of();

  Chain(Flaw flaw, int since) {
    this.flaw = flaw;
    this.since = since;
  }

  static Trial trial(Flaw flaw) {
    return trial(flaw, 1);
  }

  /** The trial of a flaw in code that runs from epoch {@code since} on. */
  static Trial trial(Flaw flaw, int since) {
    return Trial.of(() -> new Chain(flaw, since))
        .worlds(
            Worlds.of(4, 0)
                .byzantine(n -> (n - 1) / 3, Behaviours.all())
                .adversarial(60)
                .troubledLinksAtAnyTime()
                .unstable(lastEpoch(since) * EPOCH_NANOS))
        .require(Requirement.of("one chain", run -> ((Chain) run.program()).fork()));
  }

  @Override
  public List<Region> regions(int n, int m) {
    return List.of();
  }

  @Override
  public List<Integer> channels() {
    return List.of(1);
  }

  @Override
  public void define(Plan plan, Machine machine) {
    liars = plan.byzantine().keySet();
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    new Node(process, input.asText(), decide).start();
  }

  private @Nullable String fork() {
    for (String a : finals.keySet()) {
      for (String b : finals.keySet()) {
        if (!a.startsWith(b) && !b.startsWith(a)) {
          return "p" + finals.get(a) + " has " + a + ", p" + finals.get(b) + " has " + b;
        }
      }
    }
    return null;
  }

  private static int lastEpoch(int since) {
    return since + FLAWED_EPOCHS - 1;
  }

  private static String parent(String block) {
    return block.substring(0, Math.max(0, block.lastIndexOf('/')));
  }

  private static long height(String block) {
    return block.chars().filter(c -> c == '/').count();
  }

  private static int epochOf(String block) {
    return block.isEmpty()
        ? 0
        : Integer.parseInt(block.substring(block.lastIndexOf('/') + 1, block.lastIndexOf(':')));
  }

  private static boolean followsAtOnce(String block) {
    return epochOf(block) == epochOf(parent(block)) + 1;
  }

  private final class Node {
    private final ProcessContext process;
    private final String input;
    private final Consumer<Value> done;
    private final Links links;

    /** The voters of each block. Sorted, so that a parent comes before its children. */
    private final Map<String, Set<Integer>> votes = new TreeMap<>();

    private final Set<String> notarized = new HashSet<>(List.of(GENESIS));
    private String tip = GENESIS;
    private int epoch;
    private int votedEpoch;

    Node(ProcessContext process, String input, Consumer<Value> done) {
      this.process = process;
      this.input = input;
      this.done = done;
      links = process.links(1, Value::asText);
    }

    void start() {
      links.onReceive(this::receive);
      nextEpoch();
    }

    private int leader() {
      return (epoch - 1) % process.processes() + 1;
    }

    private void nextEpoch() {
      if (++epoch > lastEpoch(since)) {
        done.accept(Value.of("done"));
        return;
      }
      if (leader() == process.self()) {
        links.broadcast(Value.of(PROPOSE + tip + "/" + epoch + ":" + input));
      }
      process.clock().after(EPOCH_NANOS, this::nextEpoch);
    }

    private void receive(int from, Value message) {
      String text = message.asText();
      if (!text.startsWith("/", 1)) {
        return;
      }
      String block = text.substring(1);
      int blockEpoch;
      try {
        blockEpoch = epochOf(block);
      } catch (NumberFormatException | IndexOutOfBoundsException garbage) {
        return;
      }
      if (text.startsWith(PROPOSE) && from == leader() && blockEpoch == epoch) {
        onProposal(block);
      } else if (text.startsWith(VOTE) && !notarized.contains(block)) {
        onVote(from, block);
      }
    }

    private void onProposal(String block) {
      boolean mayVote = votedEpoch < epoch || (flaw == Flaw.VOTES_TWICE && epoch >= since);
      String parent = parent(block);
      if (mayVote
          && notarized.contains(parent)
          && epochOf(parent) < epoch
          && height(block) > height(tip)) {
        votedEpoch = epoch;
        links.broadcast(Value.of(VOTE + block));
      }
    }

    private void onVote(int from, String block) {
      votes.computeIfAbsent(block, any -> new HashSet<>()).add(from);
      int quorum = (2 * process.processes() + 2) / 3;
      if (votes.get(block).size() < quorum) {
        return;
      }
      for (String each : List.copyOf(votes.keySet())) {
        if (votes.get(each).size() >= quorum && notarized.contains(parent(each))) {
          notarize(each);
        }
      }
    }

    /** Of three notarized blocks in consecutive epochs, the middle one is final. */
    private void notarize(String block) {
      notarized.add(block);
      votes.remove(block);
      if (height(block) > height(tip)) {
        tip = block;
      }
      String middle = parent(block);
      if (followsAtOnce(block) && followsAtOnce(middle) && !liars.contains(process.self())) {
        finals.putIfAbsent(middle, process.self());
      }
    }
  }
}
