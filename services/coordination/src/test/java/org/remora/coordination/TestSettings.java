package org.remora.coordination;

import org.remora.coordination.server.ServerSettings;

/** Gives the tests of the server's parts the settings in the form that those parts take. */
public final class TestSettings {
  private TestSettings() {}

  public static ServerSettings of(CoordinationSettings settings) {
    return settings.forServer();
  }
}
