package org.remora.byzantine.contenders;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ClientLinks;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.byzantine.view.ViewProtocol;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A simulated PBFT or Hybster group. Processes 1 to n are replicas, and the others are clients. */
public final class Group {
  private static final int EVENTS_MAX = 1_000_000;

  private final Contender contender;

  /** The simulated machine. */
  public final SimWorld world;

  /** By replica. */
  public final List<Journal> journals = new ArrayList<>();

  /** By replica. */
  private final List<ViewReplica> replicas = new ArrayList<>();

  /** Correct replicas. */
  public Group(Contender contender, SimWorld.Settings settings) {
    this(
        contender,
        settings,
        0,
        (process, journal) -> {
          throw new AssertionError("nobody lies");
        });
  }

  /**
   * Replicas of which one may lie.
   *
   * @param liar the number of the Byzantine one; 0 if there is none
   * @param start starts it, and lets it answer clients
   */
  public Group(
      Contender contender,
      SimWorld.Settings settings,
      int liar,
      BiFunction<ProcessContext, Journal, ViewReplica> start) {
    this.contender = contender;
    world = settings.build();
    for (int p = 1; p <= contender.log().processes(); p++) {
      ProcessContext process = world.process(p);
      Journal journal = new Journal();
      journals.add(journal);
      replicas.add(p == liar ? start.apply(process, journal) : join(process, journal));
    }
    world.onRestart(again -> {
      int place = again.self() - 1;
      journals.set(place, new Journal());
      replicas.set(place, join(again, journals.get(place)));
    });
  }

  private ViewReplica join(ProcessContext process, Journal journal) {
    ViewReplica replica =
        contender.join(ClientLinks.member(process, contender.log().processes()), journal, false);
    ClientLinks.serve(process, replica::answer);
    return replica;
  }

  /** The protocol at one replica. */
  public ViewProtocol protocol(int replica) {
    return replicas.get(replica - 1).protocol();
  }

  /** A client of the group. */
  public ByzantineClient client(int number) {
    ProcessContext process = world.process(contender.log().processes() + number);
    return contender.client(number, process, new ClientLinks(process));
  }

  /** Runs until an answer is there. Returns its number, or −1 if there is none. */
  public long await(CompletableFuture<Value> answer) {
    world.run(answer::isDone, EVENTS_MAX);
    return answer.getNow(Value.ofWord(-1)).word();
  }

  /** Runs for some time. The first client must not have crashed. */
  public void pass(long delays) {
    boolean[] over = {false};
    world
        .process(contender.log().processes() + 1)
        .clock()
        .after(delays * Clock.DELAY_NANOS, () -> over[0] = true);
    world.run(() -> over[0], EVENTS_MAX);
  }
}
