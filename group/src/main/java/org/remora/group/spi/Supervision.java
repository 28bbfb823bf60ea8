package org.remora.group.spi;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.group.Member;
import org.remora.group.config.Revocations;
import org.remora.group.config.SignedRights;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;

/** What the admin port shows of a member and does to it, beyond its log. Thread-safe. */
public abstract class Supervision {
  private static volatile @Nullable Function<Member, Supervision> finder;

  /**
   * The state of a typed service at one replica.
   *
   * @param version the one that the group runs
   * @param programVersion that of this member's program
   * @param upgrade what the switch to that program waits for; empty if the group runs it
   * @param timeMillis the agreed time since 1970; 0 if there is none
   * @param leadMillis by how much that is ahead of this machine's clock
   */
  public record Service(
      int version,
      int programVersion,
      String upgrade,
      long timeMillis,
      long leadMillis,
      int timers) {
    /** How {@link #upgrade} begins, unless the migration has failed. */
    public static final String WAITS = "the group runs version ";
  }

  /** For the one implementation. */
  protected Supervision() {}

  /** Called by {@link Member}, which must not have a public method for this. */
  public static void findWith(Function<Member, Supervision> ofMember) {
    finder = ofMember;
  }

  /** That of a member in its present log. It watches the event loop from now on. */
  public static Supervision of(Member member) {
    return Objects.requireNonNull(finder).apply(member);
  }

  /** How long the event loop has been blocked by now; 0 if it runs. */
  public abstract long blockedNanos();

  /** The sum of the earlier times for which it was blocked. */
  public abstract long blockedNanosBefore();

  /**
   * Why a task of {@link Member#whileLeading} does not run although the member leads; else empty.
   */
  public abstract String taskTrouble();

  /**
   * Makes a replica refuse a credential, and pass that on. Completes when it is stored.
   *
   * @throws org.remora.group.GroupException if the replica does not accept the entry
   */
  public abstract CompletableFuture<@Nullable Void> revoke(Revocations.Entry entry);

  /** The memory that the member hosts, if any. */
  public abstract Optional<Host> memory();

  /** False on the threads that closing the member waits for. */
  public abstract boolean mayWaitForClose();

  /** For a replica of the Byzantine log. */
  public abstract SignedRights signedRights();

  /** Empty for a state machine of bytes. */
  public abstract Optional<Service> service();

  /**
   * As {@link org.remora.group.Replicated#upgradeWithout}, for a member with a {@link #service}.
   */
  public abstract CompletableFuture<@Nullable Void> upgrade(ProcessSet without);
}
