package org.remora.memory.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A release of Remora, as a member announces it to the others.
 *
 * <p>A feature is a kind of message or a format that a release has added. A replica uses it only
 * from the entry on at which its log has switched it on. No code compares versions.
 *
 * @param version the number, for people
 * @param features the names of the features that the release supports
 */
public record Release(String version, List<String> features) {
  /** The most bytes of a version, or of a feature's name. */
  public static final int NAME_BYTES_MAX = 64;

  private static final int FEATURES_MAX = 256;
  private static final Pattern NAME = Pattern.compile("[!-~]{1," + NAME_BYTES_MAX + "}");

  /**
   * The feature that bounds the crash log's kept results in bytes, and gives typed services a state
   * limit and databases a frame.
   */
  public static final String LIMITS = "limits";

  /**
   * The feature that changes what typed services replicate: no class of an exception is stored, one
   * command cannot overflow the kept events, new fields need a version, and the agreed time can be
   * set back.
   */
  public static final String SERVICE_RULES = "service-rules";

  /**
   * The feature that undoes the failed commands of typed services, keeps the order of their hash
   * tables and measures their objects. It also bounds the results of each session of the crash log.
   */
  public static final String UNDO = "undo";

  /**
   * The features that every running replica supports. A log switches them on before its next
   * command, without asking for that support. Stored entries may precede them.
   */
  public static final List<String> BASE = List.of(LIMITS, SERVICE_RULES, UNDO);

  /** This release. A name stays in its list for ever, because logs have recorded it. */
  public static final Release CURRENT = new Release(readVersion(), BASE);

  /** Copies the list. */
  public Release {
    features = List.copyOf(features);
  }

  private static String readVersion() {
    try (InputStream in = Release.class.getResourceAsStream("version.txt")) {
      // A tool that repackages jars may drop resources. That must not keep a member from starting.
      return in == null ? "unknown" : new String(in.readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read Remora's version from its jar", e);
    }
  }

  /** Writes what {@link #decodeFrom} reads. */
  public ValueWriter encodeTo(ValueWriter out) {
    out.putValue(Value.of(version)).putInt(features.size());
    features.forEach(feature -> out.putValue(Value.of(feature)));
    return out;
  }

  /**
   * Reads a release. Any input is safe.
   *
   * @throws MalformedValueException if the bytes encode none
   */
  public static Release decodeFrom(ValueReader in) {
    String version = takeName(in);
    List<String> features = new ArrayList<>();
    for (int left = takeCount(in); left > 0; left--) {
      features.add(takeName(in));
    }
    return new Release(version, features);
  }

  /**
   * Reads the length of a list of features.
   *
   * @throws MalformedValueException if no release has so many
   */
  public static int takeCount(ValueReader in) {
    int count = in.takeInt();
    if (count < 0 || count > FEATURES_MAX) {
      throw new MalformedValueException("a list of features has the length " + count);
    }
    return count;
  }

  /**
   * Reads a version or the name of a feature. It is safe to log.
   *
   * @throws MalformedValueException if it is not a short word of printable ASCII
   */
  public static String takeName(ValueReader in) {
    Value bytes = in.takeValue();
    String name = bytes.isBottom() || bytes.length() > NAME_BYTES_MAX ? "" : bytes.asText();
    if (!NAME.matcher(name).matches()) {
      throw new MalformedValueException("a version or the name of a feature is malformed");
    }
    return name;
  }
}
