package org.remora.group.service;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.memory.hash.Sha256;

/**
 * The bytes of a large typed state in a backup, in pieces. They go through the log before their
 * proposal, as the rows of a database do, and each replica collects them in a file. Inside the
 * proposal they would be on each heap several times.
 */
final class LargeBackup implements StateFile.Parts {
  /** A smaller backup goes inside its proposal, which needs no feature of the log. */
  static final long BYTES_MIN = 8 << 20;

  /** Stands for the collected bytes in a proposal. No encoded state begins so. */
  static final Value COLLECTED = Value.of("collected");

  private final StateFile.Parts parts;
  private final InputStream state;
  private final Value prefix;
  private Value next;

  private LargeBackup(StateFile file) throws IOException {
    parts = file.parts();
    try {
      Value head = Snapshots.head(parts, 0);
      Value first = Frame.stateOf(head);
      prefix = head.slice(0, head.length() - first.length());
      state = new PartsInput(first, parts);
      next = Value.of(state.readNBytes(Spool.PART_BYTES));
    } catch (RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  /** Checks the whole file, and keeps only its frame. For any thread. */
  static ServiceBackup read(Path path, ServiceCore core) throws IOException {
    StateFile file = StateFile.open(path);
    file.check();
    try (LargeBackup all = new LargeBackup(file)) {
      MessageDigest digest = Sha256.create();
      digest.update(all.prefix.asBuffer());
      all.forEachRemaining(part -> digest.update(part.asBuffer()));
      Value snapshot = Frame.join(Frame.of(core.founding(all.prefix)).prefix(), COLLECTED);
      Frame present = core.frame;
      // A group that never takes a backup again may have no room for a second state.
      if (!present.begun || present.admits(ProposalVotes.Kind.RESTORE)) {
        tryOut(path, core.program);
      }
      return new ServiceBackup(Value.of(digest.digest()), snapshot, () -> new LargeBackup(file));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (RuntimeException e) {
      throw Snapshots.unusable(path, e);
    }
  }

  /**
   * In the log, a state that cannot be read or migrated would stop all replicas, or make them
   * differ.
   */
  private static void tryOut(Path path, Program program) throws IOException {
    ServiceMachine trial = new ServiceMachine(program);
    trial.core.join(); // Otherwise it reads the file in one piece.
    trial.restore(path);
    if (!trial.core.upgrades.canRun(Proposal.of(program, Value.EMPTY, Value.EMPTY))) {
      throw new IOException(trial.core.upgrades.failure);
    }
  }

  @Override
  public boolean hasNext() {
    return next.length() > 0;
  }

  @Override
  public Value next() {
    Value part = next;
    try {
      next = Value.of(state.readNBytes(Spool.PART_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return part;
  }

  @Override
  public void close() throws IOException {
    parts.close();
  }
}
