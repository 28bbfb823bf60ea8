package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.apps.Main;

/** Runs {@code remora up} in this JVM, which is several times cheaper than in a new one. */
final class Up {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final FutureTask<Integer> code;
  private final Thread thread;

  Up(Path directory) {
    code =
        new FutureTask<>(
            () -> Main.run(new PrintWriter(out), new PrintWriter(err), "up", directory.toString()));
    thread = Thread.ofPlatform().name("up").start(code);
  }

  Up awaitReady() {
    await("the line with 'ready'").until(() -> code.isDone() || out.toString().endsWith("\n"));
    assertThat(out.toString()).as("%s", err).startsWith("ready");
    return this;
  }

  /** The first port for clients that the command has named. */
  InetSocketAddress clientAddress() {
    Matcher port = Pattern.compile("127\\.0\\.0\\.1:(\\d+)").matcher(out.toString());
    assertThat(port.find()).as("%s", out).isTrue();
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port.group(1)));
  }

  /** Stops the members in order. */
  void stop() throws Exception {
    thread.interrupt();
    assertThat(code.get()).as("%s", err).isZero();
  }
}
