package org.remora.byzantine.log.memory;

import java.util.Arrays;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The highest signed wish of each replica, in a log whose memories may lie. Those of f + 1 replicas
 * <em>prove</em> an epoch: every correct replica that sees them wishes for it, too.
 *
 * <p>A replica sends a wish to the memories only once it has that proof on its disk. Otherwise
 * liars could add their wishes at one correct memory, which then leaves the epoch alone. Every
 * quorum would need the lying memory, which can ignore one replica for good. The others cannot
 * follow the word of that replica and one memory, because these two may be the liars.
 *
 * <p>Epoch 1 needs no proof. With trusted memories nothing is signed.
 */
public final class SignedWishes extends ReplicaPart {
  private final Signatures signer;
  private final Disk disk;

  /** By replica, from 0. */
  private final long[] epochs;

  private final Value[] signatures;

  /** The highest epoch whose proof is on the disk. */
  private long kept = 1;

  /** The highest epoch whose proof was given to the disk, and the number of its record. */
  private long written = 1;

  private long record;

  /** Knows no wish yet. */
  public SignedWishes(Context context, Disk disk) {
    super(context);
    this.disk = disk;
    signer = proofs.signatures();
    epochs = new long[config.processes()];
    signatures = new Value[epochs.length];
    Arrays.fill(signatures, Value.EMPTY);
  }

  boolean areNeeded() {
    return !config.trustsMemories() && rules.holds(Rule.PROVES_WISHES);
  }

  /** Takes the wishes that an earlier run has stored. */
  void recover() {
    if (rules.holds(Rule.KEEPS_WISHES)) {
      add(new ValueReader(disk.wishes()));
    }
  }

  /** Adds this replica's wish. Returns all wishes, for {@link #add} at the others. */
  Value sign(long epoch) {
    if (!areNeeded()) {
      return Value.EMPTY;
    }
    int own = self - 1;
    if (epoch > Math.max(1, epochs[own])) {
      epochs[own] = epoch;
      signatures[own] = signer.sign(Statement.Kind.WISH, 0, epoch, Value.EMPTY);
    }
    return encode();
  }

  private Value encode() {
    ValueWriter writer = new ValueWriter();
    for (int i = 0; i < epochs.length; i++) {
      writer.putLong(epochs[i]).putValue(signatures[i]);
    }
    return writer.toValue();
  }

  /**
   * Takes the wishes that are higher than the known ones. False if no correct replica sends these
   * bytes.
   */
  boolean add(ValueReader reader) {
    if (!areNeeded() || reader.isAtEnd()) {
      return true;
    }
    try {
      for (int i = 0; i < epochs.length; i++) {
        long epoch = reader.takeLong();
        Value signature = reader.takeValue();
        if (epoch > epochs[i]) {
          if (signature.isBottom()
              || (rules.holds(Rule.VERIFIES_WISHES)
                  && !signer.verify(
                      i + 1, Statement.Kind.WISH, 0, epoch, Value.EMPTY, signature))) {
            return false;
          }
          epochs[i] = epoch;
          signatures[i] = signature;
        }
      }
      return true;
    } catch (MalformedValueException garbage) {
      return false;
    }
  }

  /** The highest epoch that f + 1 replicas have signed wishes for, or for later ones. */
  long proven() {
    return EpochVotes.highestOf(config.faults() + 1, epochs);
  }

  /** Goes on writing the newest proof. Returns whether {@link #kept} has grown. */
  boolean store() {
    long before = kept;
    while (areNeeded() && disk.has(record)) {
      kept = written;
      if (proven() <= written) {
        break;
      }
      written = proven();
      record = disk.keepWishes(encode());
    }
    return kept > before;
  }

  /** The highest epoch whose proof this replica can show also after a restart. */
  long kept() {
    return kept;
  }
}
