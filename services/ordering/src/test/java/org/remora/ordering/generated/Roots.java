package org.remora.ordering.generated;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Random;
import java.util.Set;
import org.remora.tests.support.Seeds;

/** Unusual root certificates for the tests of other packages. */
public final class Roots {
  private Roots() {}

  /** A root in PEM with a deviation that {@link Holder} offers, such as {@code name=BMP}. */
  public static synchronized ByteString with(String deviation)
      throws GeneralSecurityException, IOException {
    Choices choices = new Choices(new Random(Seeds.SEED), Set.of(deviation), 0);
    return new Holder(choices, deviation, null, null).pem;
  }
}
