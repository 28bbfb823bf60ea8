package org.remora.apps.init;

import static org.remora.apps.group.Hosting.say;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.remora.admin.AdminException;
import org.remora.admin.ServiceHost;
import org.remora.apps.coordination.CoordinationService;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.group.Servers;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.ServerRights;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.store.StoreClient;

/** The learners that {@code remora up} runs: those whose files and keys are on this machine. */
final class LocalLearners {
  private static final Duration START_MAX = Duration.ofMinutes(1);
  private static final long POLL_MILLIS = 10;

  private final Group file;
  private final List<LearnerFile> local = new ArrayList<>();
  private final List<ServiceHost> running = new ArrayList<>();
  private final Map<String, String> clients = new LinkedHashMap<>();
  private boolean hasAdministrator;

  /** Starts nothing yet. */
  LocalLearners(Group file) {
    this.file = file;
  }

  /** Reads the learners' files, and returns the addresses at which they will listen. */
  List<InetSocketAddress> read(Path groupFile) {
    List<InetSocketAddress> addresses = new ArrayList<>();
    ByzantineGroup keys = LearnerFile.areUsedBy(file) ? ByzantineGroup.of(file) : null;
    if (keys == null) {
      return addresses;
    }
    hasAdministrator = Files.exists(keys.keyFile("client-" + keys.log().administrator()));
    for (LearnerFile learner : LearnerFile.all(groupFile)) {
      if (Files.exists(keys.keyFile("client-" + learner.client()))) {
        local.add(learner);
        addresses.add(learner.clients());
        Optional.ofNullable(learner.admin()).ifPresent(addresses::add);
      }
    }
    return addresses;
  }

  /** Starts the learners, once the replicas serve. A new one may assert all logins. */
  void start(PrintWriter err) throws IOException, InterruptedException {
    if (hasAdministrator && !local.isEmpty()) {
      try {
        for (String name : Servers.allowLogins(file, local, START_MAX)) {
          say(err, "learner " + name + " may now assert " + String.join(" ", Servers.LOGINS));
        }
      } catch (AdminException e) {
        throw new IOException("cannot set the rights of the learners: " + e.getMessage(), e);
      }
    }
    for (LearnerFile learner : local) {
      try {
        start(learner, err);
      } catch (ExecutionException | TimeoutException | ClosedReplicaException e) {
        throw new IOException("learner " + learner.name() + " cannot start: " + e.getMessage(), e);
      }
    }
  }

  private void start(LearnerFile learner, PrintWriter err)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    CoordinationService service = service(err);
    ServiceHost host = service.start(file, learner);
    running.add(host);
    Log log = host.awaitReady(START_MAX).log();
    clients.put(learner.name(), StoreClient.authority(service.address()));
    Value rights = log.read(ServerRights.QUESTION).get(START_MAX.toSeconds(), TimeUnit.SECONDS);
    if (List.of().equals(ServerRights.parse(rights).get(log.origin()))) {
      say(err, "learner " + learner.name() + " may open no session; see 'remora client allow'");
      return;
    }
    long since = System.nanoTime();
    while (service.obstacle().isPresent() && System.nanoTime() - since < START_MAX.toNanos()) {
      Thread.sleep(POLL_MILLIS); // The replicas have not appended their clocks yet.
    }
  }

  /** A server with the default settings. */
  static CoordinationService service(PrintWriter err) {
    return new CoordinationService(CoordinationSettings.DEFAULT, line -> say(err, line));
  }

  /** The addresses for clients, by the names of the learners. */
  Map<String, String> clients() {
    return clients;
  }

  /** Reports each learner that has stopped, once. The group goes on without it. */
  void check(PrintWriter err) {
    for (ServiceHost host : List.copyOf(running)) {
      if (host.failure().isPresent()) {
        say(err, host.failure().get());
        running.remove(host);
      }
    }
  }

  void close() {
    running.forEach(ServiceHost::close);
  }
}
