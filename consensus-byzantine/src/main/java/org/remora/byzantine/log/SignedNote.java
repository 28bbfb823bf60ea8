package org.remora.byzantine.log;

import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The proof that a log has ended, and which log succeeds it: the administrator's note, with the
 * signatures of n − f replicas. It reveals nothing else of the state, so anybody may pass it on.
 * Immutable.
 */
public final class SignedNote {
  /** The bytes of the first chunk of a final state in addition to the note. */
  private static final int HEADER_BYTES = Integer.BYTES + Statement.DIGEST_BYTES;

  private final Value encoded;
  private final Successor successor;

  private SignedNote(Value encoded, Successor successor) {
    this.encoded = encoded;
    this.successor = successor;
  }

  /** The most bytes of a note that can be proven in this way. It must fit into one chunk. */
  public static int noteBytes(ByzantineLog log) {
    return log.chunkBytes() - HEADER_BYTES;
  }

  /**
   * Makes the bytes that {@link #of} checks, from the first two parts of a final state.
   *
   * @return the bytes; they prove nothing if the source lacks the state
   */
  public static CompletableFuture<Value> from(FinalParts state) {
    return state
        .finalPart(0)
        .thenCombine(
            state.finalPart(1),
            (proof, chunk) -> new ValueWriter().putValue(proof).putValue(chunk).toValue());
  }

  /**
   * Checks a note.
   *
   * @param log the log that has ended
   * @param signer verifies signatures of that log's replicas. It signs nothing
   * @param bytes the result of {@link #encode}. Any input is safe
   * @return empty unless the bytes prove the end of that log
   */
  public static Optional<SignedNote> of(ByzantineLog log, Signer signer, Value bytes) {
    Proofs proofs = log.verifier(signer);
    try {
      ValueReader reader = new ValueReader(bytes);
      Checkpoint checkpoint = proofs.stable(reader.takeValue());
      Value chunk =
          checkpoint == null ? null : Snapshot.chunk(checkpoint, 0, reader.takeValue(), true);
      if (chunk == null) {
        return Optional.empty();
      }
      reader.end();
      // The chunk of an earlier checkpoint is certified, too, but names no successor.
      return Optional.ofNullable(RequestExecutor.successor(chunk.slice(1, chunk.length() - 1)))
          .map(successor -> new SignedNote(bytes, successor));
    } catch (MalformedValueException garbage) {
      return Optional.empty();
    }
  }

  /**
   * A short name of a log, for the files and addresses of its note and final state.
   *
   * @param group as of {@link Signer#group}, of that log's signers
   */
  public static String label(ByzantineLog log, Value group) {
    return log.number()
        + "-"
        + HexFormat.of().formatHex(log.name(group).slice(0, Long.BYTES).toBytes());
  }

  /** The note that the administrator gave to {@link ByzantineClient#end}. */
  public Value note() {
    return successor.note();
  }

  /** Whether this log, with the keys that {@code group} names, is the successor. */
  public boolean names(ByzantineLog log, Value group) {
    return successor.identity().equals(log.name(group));
  }

  /** The bytes that {@link #of} reads. */
  public Value encode() {
    return encoded;
  }
}
