package org.remora.admin.embedded;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.group.MemberStarter;
import org.remora.group.spi.HostProvider;
import org.remora.memory.platform.Platform;

/** Runs the members of {@link MemberStarter#start} in a {@link ServiceHost}. */
public final class EmbeddedHosts implements HostProvider {
  /** For the service loader. */
  public EmbeddedHosts() {}

  @Override
  public Host start(MemberStarter starter, Listener listener) throws IOException {
    // The threads of the host and of the port are daemons if their creator is one.
    CompletableFuture<ServiceHost> started = new CompletableFuture<>();
    Runnable start =
        () -> {
          try {
            started.complete(ServiceHost.start(starter, new EmbeddedService(listener)));
          } catch (IOException | RuntimeException | Error e) {
            started.completeExceptionally(e);
          }
        };
    Platform platform = Platform.current();
    platform.startThread("remora-start-" + starter.number(), true, start);
    try {
      return new Running(platform.join(started), platform);
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private record Running(ServiceHost host, Platform platform) implements Host {
    @Override
    public CompletableFuture<@Nullable Void> ended() {
      return host.ended();
    }

    @Override
    public Optional<String> failure() {
      return host.failure();
    }

    @Override
    public void stop(boolean aborts) {
      if (!host.ended().isDone()) {
        platform.startThread("remora-stop", false, aborts ? host::abort : host::close);
      }
    }
  }
}
