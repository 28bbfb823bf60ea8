package org.remora.group;

import java.io.IOException;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.group.member.Resources;
import org.remora.group.member.Wrappers;
import org.remora.log.Log;
import org.remora.memory.release.Release;
import org.remora.socket.SocketGuest;
import org.slf4j.LoggerFactory;

/** Starts a learner of a Byzantine group. Made by {@link Group#learner}. Not thread-safe. */
public final class LearnerStarter {
  private final GroupFile group;
  private final ByzantineGroup byzantine;
  private final int client;
  private boolean callerRuns;

  LearnerStarter(GroupFile group, int client) {
    ByzantineGroup part = group.byzantine();
    if (part == null) {
      throw new GroupException(
          group + " has no section 'byzantine', and only a Byzantine group has learners");
    }
    this.group = group;
    byzantine = part;
    this.client = client;
  }

  /** The group of the learner. */
  public Group group() {
    return group;
  }

  /** As {@link MemberStarter#in}. */
  public LearnerStarter in(Group successor) {
    return callerRuns ? successor.learner(client).callerRuns() : successor.learner(client);
  }

  /** As {@link MemberStarter#callerRuns}. */
  public LearnerStarter callerRuns() {
    callerRuns = true;
    return this;
  }

  /**
   * Starts the learner with a typed service; otherwise as {@link #start(StateMachine)}.
   *
   * @throws IllegalArgumentException as {@link Service#machine}, before anything is started
   */
  public <S> Replicated<S> start(Service<S> service) throws IOException {
    return new Replicated<>(start(service.machine()), service);
  }

  /**
   * Starts the learner, and returns without waiting for the replicas. The member listens on no
   * address, stores nothing and never leads. Its number is that of the client plus the number of
   * replicas. It stops with a {@linkplain Member#failure failure} if the log gets a successor.
   *
   * @param machine in its initial state
   * @throws IOException if the system has no file descriptor left
   * @throws GroupException if the client's key or certificate cannot be used, or if the group's
   *     transport is RDMA and a replica lacks the address {@code learners}
   */
  public Member start(StateMachine machine) throws IOException {
    Wrappers.check(machine);
    LoggerFactory.getLogger(Member.class)
        .info("learner {} runs Remora {}", client, Release.CURRENT.version());
    SocketGuest guest = Starts.guest(group, byzantine.ofLearner(client), callerRuns);
    Resources held = new Resources(group.replicas().size() + client, "learner " + client);
    held.add(guest);
    held.watch(() -> guest.failure().map(Throwable::toString));
    try {
      StateLimit.amongLiars(machine, byzantine.log().replicas());
      Log log = byzantine.learn(client, guest, machine, held::watch);
      MemberParts parts = new MemberParts(group, guest, log, null, held, machine);
      parts.start(null, Runtime.getRuntime().maxMemory());
      return new Member(parts);
    } catch (RuntimeException e) {
      held.close(true);
      throw e;
    }
  }
}
