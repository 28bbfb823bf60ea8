package org.remora.group.spi;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.Member;
import org.remora.group.MemberStarter;

/**
 * Runs a member with its admin port, and starts it again in each successor of its group. It is
 * found by {@link java.util.ServiceLoader}, because the port's module depends on this one.
 */
public interface HostProvider {
  /**
   * Starts a host. It returns when the member runs, or has to wait for other members. No thread of
   * the host keeps the JVM running.
   *
   * @throws IOException as {@link MemberStarter#start(StateMachine)}, or if the port cannot be used
   */
  Host start(MemberStarter starter, Listener listener) throws IOException;

  /** The host calls these methods in this order, once for each log, on its own thread. */
  interface Listener {
    /** The state machine for the next log. */
    StateMachine machine();

    /** The member and its port run. */
    void started(Member member);

    /** What the running service waits for before it takes requests. Any thread asks. */
    Optional<String> waitsFor();

    /** The member is about to be closed. */
    void stopping();
  }

  /** A running host. Thread-safe. */
  interface Host {
    /** Completes when all is released. It fails if a part has stopped by itself. */
    CompletableFuture<@Nullable Void> ended();

    /** The reason for people, if {@link #ended} has failed. */
    Optional<String> failure();

    /** Begins to stop, as by {@link Member#abort} or {@link Member#close}. It does not wait. */
    void stop(boolean aborts);
  }
}
