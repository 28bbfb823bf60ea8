package org.remora.coordination.state;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.memory.Value;

/** Reads the version of the members from the last line of the node {@code /zookeeper/config}. */
public final class ConfigVersion {
  private static final Pattern VERSION = Pattern.compile("version=([0-9a-f]{1,15})\\z");

  private ConfigVersion() {}

  /** The version in that node's data; −1 if there is none. */
  public static long of(Value data) {
    Matcher matcher = VERSION.matcher(data.asText());
    return matcher.find() ? Long.parseLong(matcher.group(1), 16) : -1;
  }
}
