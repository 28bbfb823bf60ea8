package org.remora.crash.hybrid;

import java.math.BigInteger;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Plan;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * One process's place in the tree that carries the messages of a {@link SequenceProcess}. The tree
 * ignores the plan's graph, in which few live processes are not connected. Safety does not depend
 * on it.
 *
 * <p>The processes have shuffled positions, from 0. The parent of position x is the first process
 * that answers, from position (x − 1) / 16 up to x − 1, and then down to 0. A parent always has a
 * lower position, so there is no cycle. Once the network is timely, only the lowest live process
 * has no parent: it is the root. If one process in k lives, each tries about k others, and a relay
 * still has about 16 children.
 *
 * <p>Time is counted in ticks, one for each timeout of the plan.
 */
final class RelayTree {
  /** Parent and child send each other their state at least so often. */
  static final int TICKS_PER_BEAT = 5;

  private static final int FAN_OUT = 16;

  /**
   * A process is suspected after this silence; or after the short one if it is new or disconnected.
   */
  private static final int SILENT_TICKS = 2 * TICKS_PER_BEAT + 2;

  private static final int SHORT_TICKS = 2;
  private static final int PROBES_PER_TICK_MAX = 16;

  /** A process with another parent asks for its first choice so often. */
  private static final int TICKS_PER_RETURN = 20 * TICKS_PER_BEAT;

  /** Steps of this part of the cluster spread each run of numbers, such as a rack, evenly. */
  private static final double GOLDEN_RATIO = 0.618_033_988_75;

  final Map<Integer, Child> children = new TreeMap<>();

  private final Links links;
  private final long timeoutNanos;
  private final int size;
  private final long step;
  private final long inverse;
  private final long offset;
  private final int position;

  /** 0 at position 0. A suspected parent stays until another process answers. */
  private int parent;

  private boolean hasAnswered;
  private boolean isSuspected;
  private int quiet;
  private int ticks;

  /** The number of probes since the parent's last message. */
  private long probed;

  /** The live processes of a subtree, and the nodes whose memories these reach. */
  record Census(NodeSet processes, NodeSet voters) {
    static final Census EMPTY = new Census(NodeSet.EMPTY, NodeSet.EMPTY);

    Census plus(Census other) {
      return new Census(processes.union(other.processes), voters.union(other.voters));
    }
  }

  /** The last reports of a child. */
  static final class Child {
    Census census = Census.EMPTY;
    @Nullable Proposal proposal;

    /** The highest {@link Vote#tag} for which its whole subtree has voted. */
    long tag;

    private int quiet;
  }

  RelayTree(int self, Plan plan, Links links) {
    this.links = links;
    timeoutNanos = plan.timeoutNanos();
    size = plan.graph().processes();
    BigInteger modulus = BigInteger.valueOf(size);
    BigInteger stride = BigInteger.valueOf((long) (size * GOLDEN_RATIO));
    while (!stride.gcd(modulus).equals(BigInteger.ONE)) {
      stride = stride.add(BigInteger.ONE);
    }
    step = stride.longValue();
    inverse = stride.modInverse(modulus).longValue();
    offset = Math.floorMod(SequenceProcess.mix(plan.coin()), size);
    position = positionOf(self);
    parent = position == 0 ? 0 : candidate(0);
  }

  private int positionOf(int process) {
    return Math.floorMod((process - 1 - offset) * inverse, size);
  }

  /** The possible parent with this rank, from 0 to below the own position. */
  private int candidate(int rank) {
    int upwards = (position - 1) / FAN_OUT + rank;
    return 1
        + Math.floorMod((upwards < position ? upwards : position - 1 - rank) * step + offset, size);
  }

  private int rankOf(int process) {
    int upwards = positionOf(process) - (position - 1) / FAN_OUT;
    return upwards >= 0 ? upwards : position - 1 - positionOf(process);
  }

  int parent() {
    return parent;
  }

  /** Whether the parent has shown that it knows this child. */
  boolean isAttached() {
    return hasAnswered && !isSuspected;
  }

  boolean isRoot() {
    return parent == 0 || isSuspected;
  }

  /**
   * Notes a sign of life of a possible parent.
   *
   * @param asParent whether the message is one for children
   * @return whether that process needs a full report, because it is the parent from now on, or
   *     again
   */
  boolean heardFromAbove(int from, boolean asParent) {
    if (positionOf(from) >= position || (!isSuspected && rankOf(from) > rankOf(parent))) {
      return false;
    }
    boolean isNew = isSuspected || from != parent;
    hasAnswered = asParent || (hasAnswered && !isNew);
    parent = from;
    isSuspected = false;
    quiet = 0;
    probed = 0;
    return isNew;
  }

  /** Notes a report, and takes its sender as a child. */
  Child heardFromBelow(int from) {
    Child child = children.computeIfAbsent(from, any -> new Child());
    child.quiet = 0;
    return child;
  }

  /** Looks for a parent if need be, and forgets silent children. Returns whether there were any. */
  boolean tick(Value probe) {
    ticks = (ticks + 1) % TICKS_PER_RETURN;
    if (parent != 0) {
      isSuspected =
          isSuspected || isSilent(parent, ++quiet) || (!hasAnswered && quiet > SHORT_TICKS);
      if (isSuspected) {
        // The pace doubles during the first search. After it, the root goes on slowly.
        long due = Math.min(Math.min(probed + 2, position - probed), PROBES_PER_TICK_MAX);
        for (long left = Math.max(1, due); left > 0; left--) {
          links.send(candidate((int) (probed++ % position)), probe);
        }
      } else if (ticks == 0 && rankOf(parent) > 0) {
        links.send(candidate(0), probe);
      }
    }
    return children.entrySet().removeIf(each -> isSilent(each.getKey(), ++each.getValue().quiet));
  }

  /** Whether this tick is one of a beat. The processes have theirs at different ticks. */
  boolean beats() {
    return (ticks + position) % TICKS_PER_BEAT == 0;
  }

  private boolean isSilent(int process, int quietTicks) {
    return quietTicks > SILENT_TICKS
        || (quietTicks > SHORT_TICKS
            && links.unreachableNanos(process) > SHORT_TICKS * timeoutNanos);
  }
}
