package org.remora.coordination.server;

import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.remora.memory.Value;

/**
 * A SASL login by DIGEST-MD5: the client proves that it knows a user's password, without sending
 * it. Not thread-safe.
 */
final class SaslLogin {
  private static final String MECHANISM = "DIGEST-MD5";

  // ZooKeeper's clients expect these values.
  private static final String PROTOCOL = "zookeeper";
  private static final String REALM = "zk-sasl-md5";

  private final Map<String, String> users;
  private final SaslServer server;

  /**
   * Starts a login.
   *
   * @param users passwords by user name
   */
  SaslLogin(Map<String, String> users) throws SaslException {
    this.users = users;
    SaslServer found = Sasl.createSaslServer(MECHANISM, PROTOCOL, REALM, null, this::answer);
    if (found == null) {
      throw new SaslException("this JVM does not have " + MECHANISM);
    }
    server = found;
  }

  /** Answers the questions of the mechanism: first the name, then the password of that user. */
  private void answer(Callback[] questions) throws UnsupportedCallbackException {
    String name = "";
    for (Callback question : questions) {
      if (question instanceof RealmCallback realm) {
        realm.setText(realm.getDefaultText());
      } else if (question instanceof NameCallback asked) {
        name = String.valueOf(asked.getDefaultName());
        asked.setName(name);
      } else if (question instanceof PasswordCallback asked) {
        String password = users.get(name);
        if (password != null) {
          asked.setPassword(password.toCharArray()); // without a password the login fails
        }
      } else if (question instanceof AuthorizeCallback asked) {
        // The client acts as the user that it has authenticated as, whatever other name it asks
        // for.
        asked.setAuthorized(true);
        asked.setAuthorizedID(asked.getAuthenticationID());
      } else {
        throw new UnsupportedCallbackException(question);
      }
    }
  }

  /**
   * Takes the client's next message.
   *
   * @return the answer; ⊥ if there is none
   * @throws SaslException if the login fails
   */
  Value respond(Value message) throws SaslException {
    byte[] answer = server.evaluateResponse(message.isBottom() ? new byte[0] : message.toBytes());
    return answer == null ? Value.BOTTOM : Value.of(answer);
  }

  /** Whether the login has succeeded. */
  boolean isComplete() {
    return server.isComplete();
  }

  /** The user, once the login is complete. */
  String user() {
    return server.getAuthorizationID();
  }
}
