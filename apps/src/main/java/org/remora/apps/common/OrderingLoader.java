package org.remora.apps.common;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.remora.admin.spi.FabricKeys;
import org.remora.admin.spi.OrderingModule;

/**
 * Loads the ordering service from the class path, or else from {@code lib/ordering} beside the
 * command's jar. The other subcommands never open those libraries, and run without them.
 */
public final class OrderingLoader {
  /** It warns with a stack trace whenever a client hangs up during an answer. */
  private static final Logger GRPC =
      Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler");

  private OrderingLoader() {}

  /**
   * Loads the service. Each call may create a class loader, so a command calls it once.
   *
   * @throws BadInputException if it is not installed
   */
  public static OrderingModule load() {
    return load(OrderingModule.IMPLEMENTATION, OrderingModule.class);
  }

  /** As {@link #load()}, for the part that makes Fabric's keys. */
  public static FabricKeys keys() {
    return load(FabricKeys.IMPLEMENTATION, FabricKeys.class);
  }

  private static <T> T load(String name, Class<T> kind) {
    GRPC.setLevel(Level.SEVERE);
    ClassLoader own = OrderingLoader.class.getClassLoader();
    try {
      return create(own, name, kind);
    } catch (ClassNotFoundException notOnTheClassPath) {
      Path directory = libraries();
      try {
        return create(new URLClassLoader(jars(directory), own), name, kind);
      } catch (ClassNotFoundException | IOException | LinkageError e) {
        throw new BadInputException(
            "the ordering service is missing or incomplete in "
                + directory
                + "; unpack the archive again, or in the checkout run './remora ordering --help'");
      }
    }
  }

  private static <T> T create(ClassLoader loader, String name, Class<T> kind)
      throws ClassNotFoundException {
    Class<?> type = Class.forName(name, true, loader);
    try {
      return type.asSubclass(kind).getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot create " + type, e);
    }
  }

  private static Path libraries() {
    URL jar = OrderingLoader.class.getProtectionDomain().getCodeSource().getLocation();
    try {
      return Path.of(jar.toURI()).resolveSibling("lib").resolve("ordering");
    } catch (URISyntaxException e) {
      throw new IllegalStateException("the command is not in a file: " + jar, e);
    }
  }

  private static URL[] jars(Path directory) throws IOException {
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.jar")) {
      for (Path file : files) {
        jars.add(file.toUri().toURL());
      }
    }
    return jars.toArray(URL[]::new);
  }
}
