package org.remora.apps.coordination;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.URIParameter;
import java.util.Map;
import java.util.TreeMap;
import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosKey;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.kerberos.KeyTab;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import javax.security.auth.login.LoginContext;
import javax.security.auth.login.LoginException;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;

/**
 * The SASL logins of a JAAS file, in the format that ZooKeeper servers use. Its section has either
 * users with passwords, or a {@code Krb5LoginModule} with the server's keytab:
 *
 * <pre>{@code
 * Server {
 *   org.apache.zookeeper.server.auth.DigestLoginModule required
 *   user_alice="secret" user_bob="other";
 * };
 * }</pre>
 *
 * @param users passwords by name
 * @param kerberos the server's principal and keys; null without Kerberos
 */
record JaasFile(Map<String, String> users, @Nullable Subject kerberos) {
  static final JaasFile NONE = new JaasFile(Map.of(), null);
  static final String SECTION = "Server";

  private static final String DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule";
  private static final String KERBEROS = "com.sun.security.auth.module.Krb5LoginModule";
  private static final String USER = "user_";

  /**
   * Reads a section of a file. With Kerberos it logs in, which may ask the KDC.
   *
   * @throws BadInputException if it cannot be read, has no such section, or the login fails
   */
  static JaasFile read(Path file, String section) {
    Configuration configuration = parse(file);
    AppConfigurationEntry[] entries = configuration.getAppConfigurationEntry(section);
    Map<String, String> users = new TreeMap<>();
    for (AppConfigurationEntry entry : entries == null ? new AppConfigurationEntry[0] : entries) {
      String module = entry.getLoginModuleName();
      if (module.equals(KERBEROS) && entries.length == 1) {
        return new JaasFile(Map.of(), logIn(file, section, configuration));
      }
      if (!module.equals(DIGEST)) {
        throw new BadInputException(
            "%s: %s is not supported here; use either %s or %s alone"
                .formatted(file, module, DIGEST, KERBEROS));
      }
      for (Map.Entry<String, ?> option : entry.getOptions().entrySet()) {
        if (option.getKey().startsWith(USER)) {
          users.put(option.getKey().substring(USER.length()), String.valueOf(option.getValue()));
        }
      }
    }
    if (users.isEmpty()) {
      throw new BadInputException(file + " has no section " + section + " that lists users");
    }
    return new JaasFile(users, null);
  }

  private static Configuration parse(Path file) {
    if (!Files.isReadable(file)) {
      throw new BadInputException(file + " does not exist or is not readable");
    }
    try {
      return Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()));
    } catch (NoSuchAlgorithmException e) {
      // The parser's message is in the innermost cause.
      Throwable why = e;
      while (why.getCause() != null) {
        why = why.getCause();
      }
      throw new BadInputException(file + ": " + why.getMessage());
    }
  }

  private static Subject logIn(Path file, String section, Configuration configuration) {
    Subject subject = new Subject();
    String advice = "; it needs useKeyTab=true, storeKey=true, and a keyTab that has the principal";
    try {
      new LoginContext(section, subject, null, configuration).login();
    } catch (LoginException e) {
      String why = String.valueOf(e.getMessage()).lines().findFirst().orElse("").strip();
      throw new BadInputException(file + ": the Kerberos login failed: " + why + advice);
    }
    // A login that only accepts clients succeeds even without keys.
    boolean hasKeys = !subject.getPrivateCredentials(KerberosKey.class).isEmpty();
    for (KerberosPrincipal principal : subject.getPrincipals(KerberosPrincipal.class)) {
      for (KeyTab keys : subject.getPrivateCredentials(KeyTab.class)) {
        hasKeys |= keys.getKeys(principal).length > 0;
      }
    }
    if (!hasKeys) {
      throw new BadInputException(file + ": the Kerberos login has no keys" + advice);
    }
    return subject;
  }

  /** Leaves the passwords and keys out. */
  @Override
  public String toString() {
    return "JaasFile" + users.keySet();
  }
}
