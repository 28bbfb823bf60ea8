package org.remora.apps.common;

import org.remora.memory.release.Release;
import picocli.CommandLine.IVersionProvider;

/** Supplies the text of {@code --version}. */
public final class Version implements IVersionProvider {

  @Override
  public String[] getVersion() {
    return new String[] {"remora " + Release.CURRENT.version()};
  }
}
