package org.remora.bench;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A system that the benchmark measures: three replicas inside this JVM, and their client.
 * Implementations need a public constructor without parameters.
 */
public interface Subject {
  /**
   * The option that asks for a durable log. Its value is an empty directory on a disk. The subject
   * keeps its log there, and forces each command to the disk before it answers.
   */
  String DISK = "disk";

  /**
   * Starts the cluster and waits until it takes commands.
   *
   * @param directory an empty directory for what it keeps in files
   * @param options the options of its {@link Contender}
   */
  void start(Path directory, Map<String, String> options) throws Exception;

  /**
   * Submits a command. Called by one thread; {@code done} may be called by any, also within this
   * call.
   */
  void submit(byte[] command, Done done) throws Exception;

  /**
   * Makes {@link #submit} send this kind of request from now on. Called while none is outstanding.
   *
   * @return false if the subject has no such requests
   */
  default boolean select(Operation operation) throws Exception {
    return operation == Operation.WRITE;
  }

  /** The compactions and snapshots so far. */
  default Upkeep upkeep() {
    return Upkeep.UNKNOWN;
  }

  /** Whether the client must call {@link #poll} for commands to complete. */
  default boolean isPolled() {
    return false;
  }

  /** Completes the commands that are done. Called by the thread that submits. */
  default void poll() {}

  /** The digest of each replica. Empty if the subject is not a replicated log. */
  List<Digest> replicas();

  /** Called when a command was committed and applied, and its result is back at the client. */
  @FunctionalInterface
  interface Done {
    /** The command has ended; {@code failure} is null if it was done. */
    void done(@Nullable Throwable failure);
  }
}
