package org.remora.apps.common;

import org.remora.byzantine.log.Liar;

/** Parses the option that says in which way a replica lies, in tests of the Byzantine log. */
public final class LiarConverter extends ConstantConverter<Liar> {
  /** Creates the converter. */
  public LiarConverter() {
    super(Liar.class, "liar");
  }
}
