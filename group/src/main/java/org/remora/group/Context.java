package org.remora.group;

import java.time.Instant;
import java.util.Random;
import java.util.UUID;
import org.remora.log.Origin;

/**
 * What a {@link Command.InContext} or a migration may use besides the state. Every replica gets the
 * same answers, also in a replay. Valid only during that call, on its thread.
 *
 * <p>All methods but {@link #version} and {@link #origin} throw an {@link IllegalStateException}
 * before the group has agreed on its program. {@link Replicated#submit} waits for that in a new
 * group.
 */
public interface Context {
  /**
   * The agreed time, in whole milliseconds. While the clocks are right, it is at most 3 s before
   * the call of {@code submit}. No minority of wrong or lying clocks moves it ahead, except that of
   * a replica of the crash log that restarts and stays alone for 10 s. Only {@link
   * Member#resetTime} moves it back. If most clocks are set back, it runs on ahead of them. A
   * {@link Service#machine} outside a group stays at 1970.
   */
  Instant now();

  /**
   * Random numbers for this command. They are no secret: every member can predict them, and a lying
   * replica can bias them.
   */
  Random random();

  /** A new id, which differs at each call. It is as predictable as {@link #random}. */
  UUID newId();

  /** A number that is unique for this command, and higher for each later one. */
  long position();

  /** The {@linkplain Service#version version} that the group runs; in a migration, the new one. */
  int version();

  /**
   * The sender. For a timer's command it is the sender that set the timer; for a migration, {@link
   * Origin#TRUSTED}.
   */
  Origin origin();

  /**
   * Emits an event to the {@linkplain ServiceAccess#subscribe subscribers}. It is copied now, and
   * dropped if the calling command throws. Until the group has switched to a program with this
   * class of events, the call has no effect.
   *
   * @return the position of the event: 1 for the group's first, and 1 more for each; 0 if the call
   *     has no effect. A state that keeps it lets a reader subscribe exactly after what it has read
   * @throws IllegalArgumentException if the class is not {@linkplain Service#withEvents declared},
   *     the event cannot be encoded or has more than 64 KiB, or the events of this command exceed
   *     {@link Service#withEventBytes}
   */
  default long emit(Object event) {
    throw new UnsupportedOperationException("this context has no events");
  }

  /**
   * Sets a timer, in place of any other with this key. Its command is applied once, when {@link
   * #now} has reached the time; timers fire in the order of their times, and then of their keys.
   * Timers are part of the replicated state. The command's result is dropped, and its failure is
   * logged.
   *
   * <p>If the calling command throws, its changes of timers are undone.
   *
   * @throws IllegalArgumentException if the command is not of the version that the group runs
   */
  void schedule(String key, Instant time, Command<?, ?> command);

  /** Sets a timer whose key is the text of an id. */
  default void schedule(UUID key, Instant time, Command<?, ?> command) {
    schedule(key.toString(), time, command);
  }

  /** Removes a timer, and returns whether it was set. */
  boolean cancel(String key);

  /** Removes a timer whose key is the text of an id. */
  default boolean cancel(UUID key) {
    return cancel(key.toString());
  }
}
