package org.remora.crash.log.format;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * The format versions of everything that the log stores. All are 1, and that format has no separate
 * field for a version. So the version is stored in the unused high bits of another field, as listed
 * below. These bits hold the version minus 1, and are therefore 0 in version 1.
 *
 * <pre>
 *   entry      the first byte of its index
 *   promise    the first byte of its log index ({@link Promise#from})
 *   snapshot   the first byte of its configuration's index
 *   command    the high 3 bits of its kind. For the log's internal commands, such as a change of
 *              members, this is also the version of the payload
 * </pre>
 *
 * <p>If a replica reads a version or a kind that it does not know, it logs the problem. It ignores
 * a message of an unknown kind. At such an entry or promise it stops, because it cannot obey what
 * it cannot read.
 *
 * <p>So each new version, and each new kind of command or message, is a feature of a {@link
 * org.remora.memory.release.Release}. A replica uses it only when its {@link
 * org.remora.log.internal.FeatureTable} has it.
 */
public final class Format {
  private static final int VERSION = 1;
  private static final int KIND_BITS = 5;

  private Format() {}

  /** The exception for the first byte of a command that this release does not know. */
  static MalformedValueException unknownCommand(int code) {
    int version = 1 + (code >> KIND_BITS);
    return new MalformedValueException(
        version == VERSION
            ? "a command of unknown kind " + code + "; it was probably written by a newer release"
            : newer("a command", version));
  }

  private static String newer(String what, int version) {
    return what + " in format " + version + "; this release knows format " + VERSION;
  }

  /**
   * Checks the version of a snapshot.
   *
   * @throws MalformedValueException if it is newer
   */
  public static void checkSnapshot(Value snapshot) {
    int version = versionAt(snapshot, 0);
    if (version != VERSION) {
      throw new MalformedValueException(newer("a snapshot", version));
    }
  }

  /**
   * Describes the first content of these registers, from the log's region, that this release does
   * not know; null if there is none.
   */
  public static @Nullable String unknownIn(List<Value> registers) {
    for (int i = 0; i < registers.size(); i++) {
      Value register = registers.get(i);
      if (register.length() < Promise.BYTES) {
        continue; // empty
      }
      if (versionAt(register, 0) != VERSION) {
        return newer("an entry", versionAt(register, 0));
      }
      if (versionAt(register, Long.BYTES) != VERSION) {
        // In an entry, this is the highest byte of the proposal, which is 0 in every version.
        return newer("a promise", versionAt(register, Long.BYTES));
      }
      if (register.length() > Entry.HEADER_BYTES) {
        // An unknown command may change the members or the region, and a leader must not go on
        // after that. Such a command is always the first one of its entry.
        int code = register.byteAt(Entry.HEADER_BYTES) & 0xff;
        if (!Command.Kind.isKnown(code)) {
          return unknownCommand(code).getMessage();
        }
      }
    }
    return null;
  }

  private static int versionAt(Value value, int at) {
    return value.length() > at ? 1 + (value.byteAt(at) & 0xff) : VERSION;
  }
}
