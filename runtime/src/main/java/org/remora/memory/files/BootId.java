package org.remora.memory.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.memory.Value;
import org.remora.memory.remote.Authentication;

/** An identifier of this start of the operating system. */
public final class BootId {
  /** The length of an identifier. */
  public static final int BYTES = 16;

  private static final Value CURRENT =
      OperatingSystem.isMac()
          ? of(() -> output("/usr/sbin/sysctl", "-n", "kern.bootsessionuuid"))
          : read(FileSystems.getDefault());

  /** Opens the system's own identifier, as text. */
  interface Source {
    InputStream open() throws IOException;
  }

  private BootId() {}

  /** The identifier of the system that holds a file. */
  public static Value current(Path file) {
    FileSystem system = file.getFileSystem();
    return system.equals(FileSystems.getDefault()) ? CURRENT : read(system);
  }

  private static Value read(FileSystem system) {
    return of(() -> Files.newInputStream(system.getPath("/proc/sys/kernel/random/boot_id")));
  }

  static InputStream output(String... command) throws IOException {
    return new ProcessBuilder(command)
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start()
        .getInputStream();
  }

  static Value of(Source source) {
    String text;
    try (InputStream in = source.open()) {
      text = new String(in.readAllBytes(), UTF_8).strip();
    } catch (IOException unknown) {
      text = "";
    }
    // Without an id no restart of the system can be detected. So every JVM counts as another start:
    // a random number never occurs again.
    Value id =
        text.isEmpty()
            ? Authentication.nonce()
            : Value.of(Authentication.hmac(new byte[1], text.getBytes(UTF_8)));
    return id.slice(0, BYTES);
  }
}
