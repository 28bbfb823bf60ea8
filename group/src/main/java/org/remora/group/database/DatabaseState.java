package org.remora.group.database;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.remora.group.Database;
import org.remora.group.StateLimit;
import org.remora.group.codec.Schema;
import org.remora.group.service.ApplicationState;
import org.remora.group.service.Call;
import org.remora.group.service.Frame;
import org.remora.group.service.ServiceBackup;
import org.remora.group.service.ServiceCore;
import org.remora.memory.Value;

/** A service's state in a database. Each step is one transaction of the {@link DatabaseMachine}. */
final class DatabaseState implements ApplicationState {
  private final Database database;
  private final DatabaseMachine machine;
  private final ServiceCore core;
  private final Value encoded;

  /** The size before the present command; negative if its growth is not limited. */
  private long bytesBefore = -1;

  DatabaseState(Database database, DatabaseMachine machine, ServiceCore core, Value encoded) {
    this.database = database;
    this.machine = machine;
    this.core = core;
    this.encoded = encoded;
  }

  @Override
  public Object get() {
    return database;
  }

  @Override
  public boolean canUndo() {
    return true;
  }

  @Override
  public Value transact(Frame frame, Supplier<Value> step) {
    return machine.transactCommand(frame, step);
  }

  @Override
  public void undo(Throwable thrown) {
    machine.undo(thrown);
  }

  @Override
  public void admit(Schema.Kind kind, Value command, BooleanSupplier isExempt) {
    boolean isLimited = core.limit.bytes().isPresent() && !isExempt.getAsBoolean();
    bytesBefore = isLimited ? machine.orStop(database::bytes) : -1;
    if (isLimited && bytesBefore < 0) {
      // The other replicas may refuse this command.
      throw new LinkageError(
          "upgrade this member: the group has a 'state-limit', but this program lacks"
              + " Database.bytes");
    }
  }

  @Override
  public void checkOutcome(Call call) {
    machine.checkTransaction();
    if (bytesBefore < 0) {
      return;
    }
    long bytes = machine.orStop(database::bytes);
    core.limit.setSize(bytesBefore);
    if (!core.limit.admits(bytes - bytesBefore)) {
      throw new StateLimit.FullException(
          bytesBefore + " bytes. Delete data, or raise 'state-limit'");
    }
    core.limit.setSize(bytes);
  }

  @Override
  public Value migrate(Migration migration) {
    Supplier<Value> steps =
        () -> {
          migration.steps().forEach(step -> step.accept(database));
          machine.checkTransaction();
          return Value.EMPTY;
        };
    if (migration.steps().isEmpty()) {
      return Value.EMPTY;
    }
    if (migration.isTrial()) {
      machine.tryOut(steps);
    } else {
      var _ = machine.transact(migration.frame(), steps);
    }
    return Value.EMPTY;
  }

  @Override
  public void clear() {
    change(() -> machine.runOrStop(machine::clearInTransaction));
  }

  @Override
  public void load(Value part) {
    change(() -> database.load(part.toBytes()));
  }

  private void change(DatabaseMachine.Work work) {
    var _ = machine.transact(null, () -> unchecked(work));
  }

  private static Value unchecked(DatabaseMachine.Work work) {
    try {
      return work.call();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException(e); // The database says whether it has failed.
    }
  }

  @Override
  public void tryLoad(Value part) {
    DatabaseMachine.Work work =
        () -> {
          database.clear();
          database.load(part.toBytes());
        };
    machine.tryOut(() -> unchecked(work));
  }

  @Override
  public void changedSinceRestore() {
    machine.renewHead();
  }

  /** Every new database is empty, so a constant stands for it. */
  @Override
  public Value encode() {
    return encoded;
  }

  @Override
  public boolean isStill(Value first) {
    return machine.isEmpty();
  }

  @Override
  public ServiceBackup readBackup(Path file, boolean mayBeginWithIt) throws IOException {
    return DatabaseBackup.read(file, core);
  }

  @Override
  public long snapshotBytes() {
    return -1;
  }

  @Override
  public String trouble() {
    return "";
  }
}
