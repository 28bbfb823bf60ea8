package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Schema;
import org.remora.memory.Value;

/**
 * The application's part of a service's state: objects on the heap, or a database. {@link
 * ServiceCore} does all else in the same way for both. Used on the event loop.
 */
public interface ApplicationState {
  /** The object that commands and queries get. */
  Object get();

  /** Whether a failed command's changes are undone. */
  boolean canUndo();

  /**
   * Runs a step of the application's code, and returns or throws its outcome. A state that has had
   * the step before gives its outcome again, and {@linkplain Frame#redo repeats} its effects on the
   * frame.
   */
  Value transact(Frame frame, Supplier<Value> step);

  /**
   * A command has thrown a typed refusal. Throws a {@link LinkageError} if the state itself has
   * failed.
   */
  void undo(Throwable thrown);

  /**
   * Called before a command, if the state has limits.
   *
   * @param isExempt whether the command also runs when the state is full
   * @throws org.remora.group.StateLimit.FullException to refuse it
   */
  void admit(Schema.Kind kind, Value command, BooleanSupplier isExempt);

  /** Called after a command, if the state {@link #canUndo} it. It may refuse the command. */
  void checkOutcome(Call call);

  /** A command has succeeded. Its result is null unless the state {@link #canUndo} it. */
  default void succeeded(Call call, @Nullable Value result) {}

  /** A command has thrown, or else was refused after it had returned. */
  default void failed(Call call, @Nullable Throwable thrown) {}

  /** The state has changed without a command, so the commands so far do not lead to it. */
  default void forgetCommands() {}

  /**
   * A change of the program.
   *
   * @param frame the frame afterwards
   * @param first the encoded state to begin with; null for the present one
   * @param steps the migrations, in order
   * @param before the schema until now
   * @param after the schema from now on
   * @param isTrial whether it must leave no trace
   */
  record Migration(
      Frame frame,
      @Nullable Value first,
      List<Consumer<Object>> steps,
      Schema before,
      Schema after,
      boolean isTrial) {}

  /**
   * Runs a migration. If that throws, the state is unchanged.
   *
   * @return the encoded state after its steps; empty if it has none, or is not on the heap
   */
  Value migrate(Migration migration);

  /** Deletes all data, before the parts of a backup. */
  void clear();

  /** Adds a part of {@link ServiceBackup#data}. */
  void load(Value part);

  /** Clears and loads without a trace, and throws if that fails. */
  void tryLoad(Value part);

  /** The restored frame or state has changed without a command. */
  void changedSinceRestore();

  /** The encoded state with which a new group begins. */
  Value encode();

  /** Whether the state is the one that had this {@linkplain #encode encoding}. */
  boolean isStill(Value encoded);

  /**
   * Reads and checks a backup. Unless {@code mayBeginWithIt}, any thread may call this.
   *
   * @param mayBeginWithIt whether this state may become that of the backup, before it joins a group
   * @throws IOException if the file is damaged, or no backup of this service
   */
  ServiceBackup readBackup(Path file, boolean mayBeginWithIt) throws IOException;

  /** The size of a snapshot; negative if comparisons beside the log's own ones cost too much. */
  long snapshotBytes();

  /** Why the state cannot be saved; else empty. */
  String trouble();
}
