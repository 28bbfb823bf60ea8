package org.remora.byzantine.log.state;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.machine.Applier;
import org.remora.log.internal.FieldHashes;
import org.remora.log.internal.OutcomeHash;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/** Records what a {@link CheckedMachine} does in each entry, unless its replay is stable. */
public final class MachineChecks {
  private final Config config;
  private final Applier applier;
  private final @Nullable CheckedMachine machine;

  /** For each request of the current entry, the hash of its command's outcome; else 0. */
  private int[] hashes = new int[16];

  private int parts;
  private boolean hasCommand;
  private Value outcomes = Value.EMPTY;
  private boolean wantsState;
  private boolean hasTried;
  private boolean hasSucceeded;

  MachineChecks(Config config, Applier applier) {
    this.config = config;
    this.applier = applier;
    machine = applier.checked == null || applier.checked.hasStableReplay() ? null : applier.checked;
  }

  /** Whether outcomes are recorded. */
  public boolean exist() {
    return machine != null;
  }

  /** Gives the machine the replicas, before anything is applied or restored. */
  void amongLiars() {
    if (applier.checked != null) {
      applier.checked.amongLiars(config.replicas());
    }
  }

  void nextPart() {
    if (machine != null) {
      hashes = parts < hashes.length ? hashes : Arrays.copyOf(hashes, 2 * parts);
      hashes[parts++] = 0;
    }
  }

  void beginCommand() {
    if (machine != null) {
      hasCommand = true;
      hasTried = true;
      hashes[parts - 1] = OutcomeHash.FAILED; // unless it ends
    }
  }

  void endCommand(Value result) {
    if (machine != null) {
      hasSucceeded = true;
      hashes[parts - 1] = applier.outcome(result.isBottom() ? Value.EMPTY : result);
    }
  }

  void endEntry() {
    if (machine != null) {
      int count = hasCommand ? parts : 0;
      ValueWriter all = new ValueWriter(count * Integer.BYTES);
      for (int part = 0; part < count; part++) {
        all.putInt(hashes[part]);
      }
      outcomes = all.toValue();
      parts = 0;
      hasCommand = false;
    }
    wantsState = applier.checked != null && applier.checked.takeSnapshotRequest();
  }

  /** Four bytes for each request of the last entry; empty if it has applied no command. */
  public Value outcomes() {
    return outcomes;
  }

  /** Whether this run has applied commands, and the machine has refused them all. */
  public boolean hasRefusedAll() {
    return hasTried && !hasSucceeded;
  }

  /** Whether the machine has asked for a checkpoint after the last entry. */
  public boolean wantsState() {
    return wantsState;
  }

  /** Names the first command of an entry whose outcomes differ. {@code other} may be any bytes. */
  public String describe(Value encoded, Value own, Value other) {
    Entry entry = Entry.decode(encoded);
    int place = own.asBuffer().mismatch(other.asBuffer()) / Integer.BYTES;
    for (Request request : entry == null ? List.<Request>of() : entry.requests()) {
      for (Request part : Batch.parts(request, config)) {
        if (place-- == 0 && machine != null && !part.command().isBottom()) {
          Operation signed =
              part.client() > config.processes() ? Operation.decode(part.command()) : null;
          return machine.describe(signed == null ? part.command() : signed.content());
        }
      }
    }
    return "a command";
  }

  /** The encoded hashes of a state's fields. For any thread. */
  public Value fields(Snapshot state) {
    if (machine == null) {
      return Value.EMPTY;
    }
    Snapshot.Reader all = state.parts();
    if (RequestExecutor.successor(all.next()) != null) {
      all.next(); // The table of requests is the second part then.
    }
    return FieldHashes.encode(
        machine.fieldHashes(applier.canPause() ? all.inPieces() : all), FieldHashes.BYTES_MAX);
  }
}
