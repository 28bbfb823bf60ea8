package org.remora.ordering.chain;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.hyperledger.fabric.protos.common.Block;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.memory.files.IoErrors;
import org.remora.memory.hash.Sha256;

/**
 * A backup as the state before a log's first entry. So no command of a liar can come before it. The
 * log's identity covers the file's name, and the name is the hash of its bytes. Therefore all
 * orderers of a log begin with the same state.
 *
 * <p>The blocks since the last snapshot follow the state, because perhaps no ledger has stored
 * them.
 */
public final class Beginning {
  /** No part of a state is empty. */
  static final Value BLOCKS_FOLLOW = Value.EMPTY;

  private static final int HASH_BYTES = 16;

  private Beginning() {}

  /** The name that a backup needs. */
  public static String nameOf(Path backup) throws IOException {
    MessageDigest digest = Sha256.create();
    try (InputStream in = Files.newInputStream(backup);
        OutputStream out = new DigestOutputStream(OutputStream.nullOutputStream(), digest)) {
      in.transferTo(out);
    }
    return HexFormat.of().formatHex(digest.digest(), 0, HASH_BYTES) + ".backup";
  }

  /**
   * Gives a backup to a machine.
   *
   * @throws IOException if the file is missing, damaged, of another service, or wrongly named
   */
  public static void restore(Path backup, StateMachine machine) throws IOException {
    try {
      StateFile file = StateFile.open(backup);
      file.check();
      String name = nameOf(backup);
      if (!backup.endsWith(name)) {
        throw new IOException("its name must be " + name + ", also in the group file");
      }
      try (StateFile.Parts parts = file.parts()) {
        List<Value> state = new ArrayList<>();
        while (parts.hasNext()) {
          Value part = parts.next();
          if (part.equals(BLOCKS_FOLLOW)) {
            break;
          }
          state.add(part);
        }
        machine.restore(state.iterator());
        while (parts.hasNext()) {
          ByteBuffer part = parts.next().asBuffer();
          ((Machine) machine).repeat(part.getLong(), Block.parseFrom(part));
        }
      }
    } catch (IOException e) {
      throw unusable(backup, IoErrors.cause(e, "no such file"), e);
    } catch (UncheckedIOException | IllegalArgumentException e) {
      throw unusable(backup, String.valueOf(e.getMessage()), e);
    }
  }

  static Value encode(long serial, Block block) {
    return Value.of(
        ByteBuffer.allocate(Long.BYTES + block.getSerializedSize())
            .putLong(serial)
            .put(block.toByteArray())
            .array());
  }

  private static IOException unusable(Path backup, String why, Exception cause) {
    return new IOException("cannot begin with the backup " + backup + ": " + why, cause);
  }
}
