package org.remora.group.config;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.group.GroupException;
import org.remora.socket.Endpoint;

/**
 * A source of settings, such as the command line or a YAML file. Each kind reports errors in its
 * own format.
 */
public interface SettingSource {
  /** Whether it has a value for a key. */
  boolean has(String key);

  /**
   * Parses the value of a key, which must exist.
   *
   * @throws GroupException if {@code parser} throws an {@link IllegalArgumentException}
   */
  <T> T value(String key, Function<String, T> parser);

  /** As above, but a source that has already converted the value to this type returns that. */
  default <T> T value(String key, Class<T> type, Function<String, T> parser) {
    return value(key, parser);
  }

  /** The file that the value of a key names. The key must exist. */
  Path path(String key);

  /** The address at a key, which must exist. */
  Endpoint endpoint(String key);

  /** The options of a command line, by their names without dashes. */
  final class Options implements SettingSource {
    private final Map<String, Object> options = new LinkedHashMap<>();

    /** Adds an option; null if it was not given. */
    public Options with(String key, @Nullable Object value) {
      if (value != null) {
        options.put(key, value);
      }
      return this;
    }

    @Override
    public boolean has(String key) {
      return options.containsKey(key);
    }

    @Override
    public <T> T value(String key, Function<String, T> parser) {
      String text = options.getOrDefault(key, "").toString();
      try {
        return parser.apply(text);
      } catch (NumberFormatException e) {
        throw new GroupException("--" + key + ": must be a number, not " + text);
      } catch (IllegalArgumentException e) {
        throw new GroupException("--" + key + ": " + e.getMessage());
      }
    }

    @Override
    public <T> T value(String key, Class<T> type, Function<String, T> parser) {
      Object value = options.get(key);
      return type.isInstance(value) ? type.cast(value) : value(key, parser);
    }

    @Override
    public Path path(String key) {
      return value(key, Path.class, Path::of);
    }

    @Override
    public Endpoint endpoint(String key) {
      return value(key, Endpoint::parse);
    }
  }
}
