package org.remora.checking;

import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.crash.Consensus;
import org.remora.memory.Value;

/**
 * The configuration of one run of consensus.
 *
 * @param algorithm the algorithm
 * @param backend where the algorithm runs
 * @param processes the number of processes
 * @param memories the number of memories
 * @param proposals the proposals of processes 1, 2, …; a process without an element in this list
 *     proposes nothing
 * @param priorities the priorities of these proposals; 0 for a proposal without an element in this
 *     list
 * @param byzantine the Byzantine processes and their behaviours
 * @param processCrashes the crash times of processes, in thousandths of a message delay in the
 *     simulator, and in microseconds on the other backends
 * @param memoryCrashes the crash times of memories, in the same unit
 * @param seed the seed of all random choices
 */
public record AgreePlan(
    AgreeAlgorithm algorithm,
    Backend backend,
    int processes,
    int memories,
    List<Value> proposals,
    List<Integer> priorities,
    NavigableMap<Integer, AgreeBehaviour> byzantine,
    NavigableMap<Integer, Long> processCrashes,
    NavigableMap<Integer, Long> memoryCrashes,
    long seed) {
  /** Copies the collections. */
  public AgreePlan {
    proposals = List.copyOf(proposals);
    priorities = List.copyOf(priorities);
    byzantine = Collections.unmodifiableNavigableMap(new TreeMap<>(byzantine));
    processCrashes = Collections.unmodifiableNavigableMap(new TreeMap<>(processCrashes));
    memoryCrashes = Collections.unmodifiableNavigableMap(new TreeMap<>(memoryCrashes));
  }

  /** Where an algorithm runs. */
  public enum Backend {
    /** The simulator, in virtual time. */
    SIM,
    /** Threads of this JVM, in real time. */
    LOCAL,
    /** Processes of this JVM, and memories behind sockets on loopback, in real time. */
    SOCKET,
    /** Processes of this JVM, and memories behind an RDMA card, in real time. */
    VERBS
  }

  /** The proposal of process {@code number}; ⊥ if it has none. */
  public Value proposal(int number) {
    return number <= proposals.size() ? proposals.get(number - 1) : Value.BOTTOM;
  }

  /** The priority of the proposal of process {@code number}. */
  int priority(int number) {
    return number <= priorities.size() ? priorities.get(number - 1) : 0;
  }

  /** Makes process {@code number} propose, or only ask for the decision if it has no proposal. */
  public CompletableFuture<Value> propose(int number, Consensus part) {
    Value proposal = proposal(number);
    if (proposal.isBottom()) {
      return part.decision();
    }
    return part instanceof ByzantineConsensus byzantinePart
        ? byzantinePart.propose(proposal, priority(number))
        : part.propose(proposal);
  }

  /** Explains which bound on faulty processes this plan exceeds; empty if it exceeds none. */
  public String brokenProcessBound() {
    NavigableMap<Integer, Object> faulty = new TreeMap<>(byzantine);
    faulty.putAll(processCrashes);
    int crashes = faulty.size();
    boolean majority = algorithm.countsProcesses() && !algorithm.mixesAgents();
    boolean isPbft = algorithm instanceof PbftAlgorithm;
    String consequence;
    if (processes < crashes + 1) {
      consequence = "no process is left to decide";
    } else if (isPbft && processes < 3 * crashes + 1) {
      consequence = "two quorums need not share a correct process";
    } else if (majority && processes < 2 * crashes + 1) {
      consequence = "the remaining processes are not a majority";
    } else {
      return "";
    }
    return String.format(
        "%s needs n >= %s processes to tolerate f faults: if %d of %d processes %s, %s",
        algorithm.commandName(),
        isPbft ? "3f+1" : majority ? "2f+1" : "f+1",
        crashes,
        processes,
        byzantine.isEmpty() ? "crash" : "are faulty",
        consequence);
  }
}
