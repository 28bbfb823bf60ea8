package org.remora.memory;

import java.util.Map;
import java.util.Optional;
import org.remora.memory.metrics.DiskMetrics;

/**
 * A running server that holds one memory and serves it to processes, over any transport. Through
 * this interface an application defines regions in the memory, checks whether the server has
 * failed, and stops it. Thread-safe.
 */
public interface Host extends AutoCloseable {
  /** The number of the memory, from 1. */
  int number();

  /** The number of this incarnation of the memory. It changes when the contents are lost. */
  long incarnation();

  /**
   * Defines a region on behalf of the host.
   *
   * @throws IllegalArgumentException if a different region has that id, or this one exceeds a limit
   */
  void define(Region region);

  /**
   * The reason why the host has stopped by itself, as if crashed. Empty while it runs, and after
   * {@link #close}.
   */
  Optional<Throwable> failure();

  /**
   * Names the disk of the journal while it does not answer, or a lost file that cannot be written
   * again; otherwise empty. For any thread.
   */
  default String hang() {
    return "";
  }

  /** Stops the host. It answers nothing afterwards. */
  @Override
  void close();

  /** The measurements of the memory's journal; empty if it has none. */
  @SuppressWarnings("exports") // only the admin port reads them
  default Optional<DiskMetrics> diskMetrics() {
    return Optional.empty();
  }

  /**
   * By kind, the events of this host's RDMA connections since its start; empty on other transports.
   * It does not wait for the event loop. The kinds:
   *
   * <ul>
   *   <li>{@code admitted}: a process has connected, for the first time or again;
   *   <li>{@code refused}: a connection was refused, or has failed to authenticate;
   *   <li>{@code superseded}: a process has connected while its last connection was still open;
   *   <li>{@code malformed}: a connection was closed for a message that no correct process sends;
   *   <li>{@code replaced}: a process has replaced its queue pair, as after an error of a card.
   * </ul>
   */
  default Map<String, Long> cardEvents() {
    return Map.of();
  }
}
