package org.remora.tests.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.Command;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.TestGroup;
import org.remora.tests.support.Integration;

/**
 * The recipe of docs/log/outbox.md as it is printed, with a mail service that does what it asks.
 */
@Integration
class OutboxTest {
  private static final int MAILS = 30;

  private final List<String> delivered = new ArrayList<>();
  private long highestFence;
  private long highestId;
  private int calls;

  /** Each seventh answer is lost after the delivery. */
  private synchronized void deliver(long fence, long id, String mail) throws IOException {
    if (fence < highestFence) {
      throw new IOException("a former leader");
    }
    highestFence = fence;
    if (id > highestId) {
      highestId = id;
      delivered.add(mail);
    }
    if (++calls % 7 == 0) {
      throw new IOException("no answer");
    }
  }

  private synchronized List<String> delivered() {
    return List.copyOf(delivered);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @SuppressWarnings("unchecked") // The recipe's classes are compiled here.
  void eachMailArrivesOnceThroughKillsAndRestarts(boolean byzantine, @TempDir Path classes)
      throws Exception {
    String page = Files.readString(Path.of("../docs/log/outbox.md"));
    Path source =
        Files.writeString(classes.resolve("Outbox.java"), page.split("```(java)?", -1)[1]);
    String classPath = System.getProperty("java.class.path");
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-cp", classPath, source.toString()))
        .isZero();
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
      Class<?> outbox = loader.loadClass("Outbox");
      Class<?> type = loader.loadClass("Outbox$Mailer");
      Object mailer =
          Proxy.newProxyInstance(
              loader,
              new Class<?>[] {type},
              (proxy, method, given) -> {
                deliver((Long) given[0], (Long) given[1], (String) given[2]);
                return null;
              });
      Method sendFrom = outbox.getMethod("sendFrom", Replicated.class, type);
      var post = loader.loadClass("Outbox$Post").getConstructor(String.class);
      var builder = TestGroup.of(3, (Service<Object>) outbox.getField("SERVICE").get(null));
      try (var group = (byzantine ? builder.byzantine() : builder).start()) {
        for (int member = 1; member <= 3; member++) {
          sendFrom.invoke(null, group.member(member), mailer);
        }
        List<String> posted = new ArrayList<>();
        for (int i = 1; i <= MAILS; i++) {
          posted.add("mail " + i);
          group.any().submit((Command<Object, ?>) post.newInstance("mail " + i)).get();
          if (i % 10 == 0) {
            int sent = i - 5;
            group.await("a delivery", () -> delivered().size() >= sent);
            sendFrom.invoke(null, group.restart(group.leader().number()), mailer);
          }
        }
        group.await("all deliveries", () -> delivered().size() >= MAILS);
        assertThat(delivered()).isEqualTo(posted);
      }
    }
  }
}
