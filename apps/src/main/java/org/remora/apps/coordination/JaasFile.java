package org.remora.apps.coordination;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.URIParameter;
import java.util.Map;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.remora.apps.common.BadInputException;

/**
 * Reads users and passwords from a JAAS file, in the format that ZooKeeper servers use:
 *
 * <pre>{@code
 * Server {
 *   org.apache.zookeeper.server.auth.DigestLoginModule required
 *   user_alice="secret" user_bob="other";
 * };
 * }</pre>
 */
final class JaasFile {
  private static final String SECTION = "Server";
  private static final String MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";
  private static final String USER = "user_";

  private JaasFile() {}

  /**
   * Reads a file.
   *
   * @throws BadInputException if it cannot be read, or has no such section
   */
  static Map<String, String> read(Path file) {
    if (!Files.isReadable(file)) {
      throw new BadInputException(file + " does not exist or is not readable");
    }
    AppConfigurationEntry[] entries;
    try {
      entries =
          Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()))
              .getAppConfigurationEntry(SECTION);
    } catch (NoSuchAlgorithmException e) {
      // The parser's message is in the innermost cause.
      Throwable why = e;
      while (why.getCause() != null) {
        why = why.getCause();
      }
      throw new BadInputException(file + ": " + why.getMessage());
    }
    Map<String, String> users = new TreeMap<>();
    for (AppConfigurationEntry entry : entries == null ? new AppConfigurationEntry[0] : entries) {
      if (!entry.getLoginModuleName().equals(MODULE)) {
        throw new BadInputException(
            file + ": " + entry.getLoginModuleName() + " is not supported; use " + MODULE);
      }
      entry
          .getOptions()
          .forEach(
              (name, password) -> {
                if (name.startsWith(USER)) {
                  users.put(name.substring(USER.length()), String.valueOf(password));
                }
              });
    }
    if (users.isEmpty()) {
      throw new BadInputException(file + " has no section " + SECTION + " that lists users");
    }
    return users;
  }
}
