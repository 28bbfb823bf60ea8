package org.remora.byzantine.jca;

import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds JCA providers that sign in native code. They are faster than Bouncy Castle. */
public final class NativeProviders {
  /** Their class names, the fastest first. */
  private static final List<String> CLASSES =
      List.of(
          "com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider",
          "org.conscrypt.OpenSSLProvider");

  private NativeProviders() {}

  /**
   * The providers that are registered or on the class path, the fastest first. Each is loaded when
   * the stream reaches it. Test a provider before using it: its native library may be missing.
   */
  public static Stream<Provider> available() {
    return CLASSES.stream().flatMap(name -> Stream.ofNullable(find(name)));
  }

  /**
   * The registered provider of that class, or else a new one; null if the class is not available.
   */
  private static @Nullable Provider find(String className) {
    for (Provider registered : Security.getProviders()) {
      if (registered.getClass().getName().equals(className)) {
        return registered;
      }
    }
    try {
      return Class.forName(className)
          .asSubclass(Provider.class)
          .getDeclaredConstructor()
          .newInstance();
    } catch (ReflectiveOperationException | LinkageError | RuntimeException absent) {
      // Not on the class path, or not for this platform: the caller tries the next one.
      return null;
    }
  }
}
