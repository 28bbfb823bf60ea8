package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.apps.Main;

/**
 * The three replicas of a Byzantine key-value store, and one of its clients.
 *
 * @param clientFile a copy of the group file, with the ports that the replicas got
 */
record ByzantineStore(Path clientFile, int client) {
  static ByzantineStore start(Jvms jvms, Path group, int client) throws IOException {
    List<Jvms.Jvm> replicas = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      replicas.add(jvms.remora("replica --group " + group.getFileName() + " --number " + p));
    }
    String yaml = Files.readString(group);
    for (Jvms.Jvm replica : replicas) {
      yaml = yaml.replaceFirst("clients: 0", "clients: " + replica.awaitClientAddress().getPort());
    }
    return new ByzantineStore(Files.writeString(group.resolveSibling("client.yaml"), yaml), client);
  }

  /** Runs {@code remora client}, which must succeed, and returns its output. */
  String run(String... command) {
    return run(0, command);
  }

  String run(int exitCode, String... command) {
    List<String> arguments =
        new ArrayList<>(
            List.of("client", "--group=" + clientFile, "--client=" + client, "--patience=120"));
    arguments.addAll(List.of(command));
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed);
    int code = Main.run(out, out, arguments.toArray(String[]::new));
    assertThat(code).as("%s", printed).isEqualTo(exitCode);
    return printed.toString().strip();
  }
}
