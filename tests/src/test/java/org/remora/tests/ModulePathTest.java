package org.remora.tests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** The copies of Jackson and Netty in our jars can read only what our descriptors require. */
@Integration
@Slow
class ModulePathTest {
  private static final String NEEDED =
      ".*/(remora-(admin|group|migrate|memory-model|runtime|log|consensus-crash|socket-backend)"
          + "|jackson-core|micrometer|prometheus|slf4j-api|snakeyaml-engine|jspecify"
          + "|HdrHistogram)-[^/]*jar";

  private static final String PROGRAM =
      """
      package app;
      import java.net.*;
      import org.remora.admin.*;
      import org.remora.group.*;
      public class Main {
        static class State { long n; }
        record Add() implements Command<State, Long> {
          public Long applyTo(State s) { return ++s.n; }
        }
        public static void main(String[] args) throws Exception {
          try (var group = TestGroup.of(1, Service.of(State::new, Add.class)).start();
              var admin = AdminServer.of(group.any()).open("/metrics")
                  .listen(new InetSocketAddress("127.0.0.1", 0)).start()) {
            System.out.println("added " + group.any().submit(new Add()).get());
            URI.create("http://127.0.0.1:" + admin.address().getPort() + "/metrics")
                .toURL().openStream().transferTo(System.out);
          }
        }
      }
      """;

  @Test
  void aModuleRunsATypedServiceWithItsAdminPort(@TempDir Path directory) throws Exception {
    String modules =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(entry -> entry.matches(NEEDED))
            .collect(joining(File.pathSeparator));
    assertThat(modules).as("the jars, which 'verify' builds").contains("remora-admin");
    Path descriptor = directory.resolve("module-info.java");
    Files.writeString(descriptor, "module app { requires org.remora.admin; opens app; }");
    Path main = Files.writeString(directory.resolve("Main.java"), PROGRAM);
    Path classes = directory.resolve("classes");
    String[] javac = {"-p", modules, "-cp", "", "-d", "" + classes, "" + descriptor, "" + main};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, javac)).isZero();

    List<String> options = List.of("-cp", "", "-p", classes + File.pathSeparator + modules, "-m");
    Process program = Processes.start(Processes.java(options, "app/app.Main", List.of()));
    try {
      assertThat(new String(program.getInputStream().readAllBytes(), UTF_8))
          .contains("added 1", "remora_log_applied{");
      assertThat(program.waitFor()).isZero();
    } finally {
      Processes.kill(program);
    }
  }
}
