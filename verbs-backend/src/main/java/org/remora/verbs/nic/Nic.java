package org.remora.verbs.nic;

import com.ibm.disni.util.NativeAffinity;
import com.ibm.disni.verbs.impl.NatObject;
import com.ibm.disni.verbs.impl.NativeDispatcher;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the network cards through the native libraries, which it loads once per JVM.
 * Thread-safe.
 *
 * <p>There are two native libraries, both in this module's jar: our own, and {@code libdisni} for
 * the Java RDMA library DiSNI. This class loads DiSNI's classes and patches them to use the bundled
 * {@code libdisni}. If other code has loaded those classes earlier, they cannot be patched. DiSNI
 * then looks for {@code libdisni} only on {@code java.library.path}.
 *
 * <p>With the system property {@value #LIBDISNI_PROPERTY} set to {@code system}, DiSNI always loads
 * the {@code libdisni} on {@code java.library.path}. Calls that DiSNI lacks still go through our
 * own library.
 */
public final class Nic {
  /** Selects the libdisni to load: {@code bundled}, the default, or {@code system}. */
  public static final String LIBDISNI_PROPERTY = "remora.verbs.libdisni";

  private static @Nullable Nic opened;
  private static @Nullable String failure;

  private final NativeDispatcher disni;
  private final int sendBytes;
  private final int receiveBytes;
  private final int completionBytes;

  private Nic(NativeDispatcher disni) {
    this.disni = disni;
    sendBytes = disni._getIbvSendWRSize();
    receiveBytes = disni._getIbvRecvWRSize();
    completionBytes = disni._getIbvWCSize();
  }

  /**
   * Loads the libraries at the first call.
   *
   * @throws VerbsUnavailableException if they cannot be loaded; its message gives the reason
   */
  public static synchronized Nic open() throws IOException {
    if (failure != null) {
      throw new VerbsUnavailableException(failure, null);
    }
    Nic known = opened;
    if (known == null) {
      try {
        known = new Nic(load());
      } catch (LinkageError | IOException e) {
        String reason = reason(e);
        failure = reason;
        throw new VerbsUnavailableException(reason, e);
      }
      opened = known;
    }
    return known;
  }

  /** Whether {@link #open} succeeds. */
  public static boolean isAvailable() {
    try {
      open();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  NativeDispatcher disni() {
    return disni;
  }

  /** The size of a send work request. */
  int sendBytes() {
    return sendBytes;
  }

  int receiveBytes() {
    return receiveBytes;
  }

  int completionBytes() {
    return completionBytes;
  }

  /** A direct buffer in native byte order, for a C structure. */
  static ByteBuffer structure(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.nativeOrder());
  }

  private static String reason(Throwable e) {
    String said = String.valueOf(e.getMessage());
    if (e instanceof FileNotFoundException) {
      return said;
    }
    if (said.contains("libibverbs") || said.contains("librdmacm")) {
      return "the system's RDMA libraries are missing (Debian: libibverbs1 librdmacm1"
          + " ibverbs-providers): "
          + said;
    }
    return "the native libraries cannot be loaded: " + said;
  }

  private static NativeDispatcher load() throws IOException {
    Path directory = Files.createTempDirectory("remora-verbs"); // readable by this user alone
    Path own = directory.resolve("libremora-verbs.so");
    Path disni = directory.resolve("libdisni.so");
    try {
      extract(own);
      Natives.load(own.toString());
      String whose = "";
      if ("system".equals(System.getProperty(LIBDISNI_PROPERTY, "bundled"))) {
        whose =
            "the property "
                + LIBDISNI_PROPERTY
                + " is set to 'system', but java.library.path has no compatible libdisni: ";
      } else {
        extract(disni);
        if (!define(disni)) {
          whose =
              "classes of DiSNI were loaded before this backend could patch them."
                  + " Start this backend before your code loads any class of com.ibm.disni,"
                  + " or put a libdisni on java.library.path: ";
        }
      }
      try {
        return dispatcher();
      } catch (LinkageError e) {
        throw new IOException(whose + e.getMessage(), e);
      }
    } finally {
      // A loaded library no longer needs its file.
      Files.deleteIfExists(own);
      Files.deleteIfExists(disni);
      Files.delete(directory);
    }
  }

  private static void extract(Path file) throws IOException {
    String platform =
        System.getProperty("os.name", "").toLowerCase(java.util.Locale.ROOT)
            + "-"
            + ("amd64".equals(System.getProperty("os.arch"))
                ? "x86_64"
                : System.getProperty("os.arch"));
    String resource = "/META-INF/native/" + platform + "/" + file.getFileName();
    try (InputStream in = Nic.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new FileNotFoundException(
            "this build has no native libraries for "
                + platform
                + ": they are built on Linux where gcc, libibverbs-dev and librdmacm-dev are"
                + " installed");
      }
      Files.copy(in, file);
    }
  }

  /**
   * Defines the two DiSNI classes that load its library, patched to load {@code library}.
   *
   * @return false if one of them was loaded before; that one loads the library that the JVM finds
   */
  private static boolean define(Path library) throws IOException {
    boolean all = true;
    try {
      for (Class<?> neighbour : new Class<?>[] {NatObject.class, com.ibm.disni.util.MemBuf.class}) {
        String name = neighbour == NatObject.class ? "NativeDispatcher" : "NativeAffinity";
        try (InputStream in = neighbour.getResourceAsStream(name + ".class")) {
          if (in == null) {
            throw new IOException("the DiSNI jar lacks " + name);
          }
          byte[] patched =
              ClassPatch.replace(
                  in.readAllBytes(), Map.of("loadLibrary", "load", "disni", library.toString()));
          MethodHandles.Lookup lookup =
              MethodHandles.privateLookupIn(neighbour, MethodHandles.lookup());
          Class<?> defined;
          try {
            defined = lookup.defineClass(patched);
          } catch (LinkageError e) {
            all = false;
            continue;
          }
          lookup.ensureInitialized(defined);
        }
      }
    } catch (IllegalAccessException e) {
      throw new IOException(
          "cannot patch the DiSNI library: its packages are not open to this" + " Java module", e);
    }
    return all;
  }

  private static NativeDispatcher dispatcher() throws IOException {
    try {
      // The constructor checks that the library has the version that DiSNI expects.
      NativeDispatcher made =
          (NativeDispatcher)
              MethodHandles.privateLookupIn(NatObject.class, MethodHandles.lookup())
                  .findConstructor(NativeDispatcher.class, MethodType.methodType(void.class))
                  .invoke();
      NativeAffinity.getAffinity(); // checks that its natives are found, too
      return made;
    } catch (IOException | RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IOException(e);
    }
  }
}
