package org.remora.apps;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.remora.apps.common.ExitCode;

/**
 * Loads the classes that members and clients need, for the class data archive of {@code
 * bin/remora}. It runs a store on loopback ports, with its files in the temporary directory, which
 * the caller deletes.
 */
final class TypicalRun {
  private TypicalRun() {}

  public static void main(String[] args) throws IOException {
    Path folder = Files.createTempDirectory("group");
    String group = folder.resolve("group.yaml").toString();
    run("init", folder.toString(), "--tls");
    for (String number : List.of("1", "2", "3")) {
      new Thread(() -> run("replica", "--group", group, "--number", number, "--with-memory"))
          .start();
    }
    run("client", "--group", group, "--patience", "60", "put", "colour", "red");
    run("client", "--group", group, "get", "colour");
    System.exit(ExitCode.HOLDS);
  }

  private static void run(String... args) {
    PrintWriter out = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    int code = Main.run(out, out, args);
    if (code != ExitCode.HOLDS) {
      Runtime.getRuntime().halt(code);
    }
  }
}
