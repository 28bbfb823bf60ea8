package org.remora.tests.upgrade;

import static org.remora.tests.upgrade.GroupDirectory.remora;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.remora.ordering.network.Organization;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * Records groups of {@code remora init} with the release that is on the class path. README.md says
 * how to run it.
 *
 * <p>Each group runs twice. The first run is killed, so the second one starts by writing snapshots.
 * Its own changes are in the records after them.
 */
final class GroupRecorder {
  private static final int DAYS = 7_300;
  private static final List<String> RUNS = List.of("snapshot", "records");

  private GroupRecorder() {}

  /** Arguments: the compiled programs, a directory, and the names of the records to write there. */
  public static void main(String[] args) throws Exception {
    prolongFabricCertificates();
    Path programs = Path.of(args[0]).toAbsolutePath();
    for (String name : List.of(args).subList(2, args.length)) {
      Path in = Files.createDirectories(Path.of(args[1], name).toAbsolutePath());
      try (Jvms jvms = new Jvms(in)) {
        switch (name.split("-")[0]) {
          case "store" -> store(jvms, init(in, "store"));
          case "coordination" -> coordination(jvms, init(in, "coordination"));
          case "ordering" -> ordering(jvms, init(in, "ordering"));
          case "typed" -> {
            init(in, "store");
            jvms.start(programs, "Shop", "group.yaml", "tea", "40").awaitExit(0);
            jvms.start(programs, "Shop", "group.yaml", "coffee", "3").awaitExit(0);
          }
          case "sparse" -> {
            remora("plan", "--nodes=4", "--degree=2", "--output=" + in.resolve("plan.json"));
            remora("plan", "deploy", in.resolve("plan.json").toString());
            jvms.start(programs, "Nodes", "plan.json", "red").awaitExit(0);
          }
          default -> throw new IllegalArgumentException("no such record: " + name);
        }
      }
    }
  }

  /** {@code --days} does not apply to them. */
  private static void prolongFabricCertificates() throws ReflectiveOperationException {
    Field lifetime = Organization.class.getDeclaredField("LIFETIME");
    Field seconds = Duration.class.getDeclaredField("seconds");
    Field.setAccessible(new Field[] {lifetime, seconds}, true);
    seconds.set(lifetime.get(null), Duration.ofDays(DAYS).toSeconds());
  }

  private static GroupDirectory init(Path in, String service) throws Exception {
    List<String> init = new ArrayList<>(List.of("init", in.toString(), "--service=" + service));
    if (in.toString().endsWith("-byzantine")) {
      init.addAll(List.of("--byzantine", "--days=" + DAYS));
    } else if (in.endsWith("store-crash")) {
      init.addAll(List.of("--tls", "--days=" + DAYS));
    }
    remora(init.toArray(String[]::new));
    GroupDirectory group = new GroupDirectory(in);
    // A Byzantine snapshot has the state of a checkpoint. The store keeps all default sizes,
    // because they are part of the log's identity.
    if (!in.endsWith("store-byzantine")) {
      String yaml = Files.readString(group.file());
      Files.writeString(
          group.file(), yaml.replace("byzantine:\n", "byzantine:\n  checkpoint-entries: 16\n"));
    }
    return group;
  }

  private static void end(Jvm up, String run) {
    if (run.equals("snapshot")) {
      up.kill();
    } else {
      up.stop();
    }
  }

  private static void store(Jvms jvms, GroupDirectory group) throws Exception {
    for (String run : RUNS) {
      Jvm up = jvms.remora("up .");
      up.readLine();
      group.client("put", run, "red");
      group.client("cas", run, "red", "größer");
      if (run.equals("snapshot") && group.path().endsWith("store-byzantine")) {
        // A checkpoint is due after 4 MiB.
        for (int i = 0; i < 75; i++) {
          group.client("put", "deleted", "x".repeat(60_000));
        }
      }
      group.client("put", "deleted", "soon");
      group.client("delete", "deleted");
      if (run.equals("records")) {
        group.backup("recorded.backup");
      }
      end(up, run);
    }
  }

  /** One session lasts through both runs, and stays open. */
  private static void coordination(Jvms jvms, GroupDirectory group) throws Exception {
    String session = ZooClient.NEW_SESSION;
    List<String> nodes = new ArrayList<>();
    for (String run : RUNS) {
      Jvm up = jvms.remora("up .");
      try (ZooClient client = ZooClient.await(up.awaitClientAddress(), session)) {
        session = client.session();
        client.login("user:secret");
        Recorder.change(client, "/" + run);
        nodes.addAll(client.dump("/" + run));
      }
      if (run.equals("records")) {
        group.backup("recorded.backup");
      }
      end(up, run);
    }
    Files.write(group.path().resolve("nodes.txt"), nodes);
    Files.writeString(group.path().resolve("session.txt"), session);
  }

  private static void ordering(Jvms jvms, GroupDirectory group) throws Exception {
    for (String run : RUNS) {
      Jvm up = jvms.remora("up .");
      up.readLine();
      int envelopes = run.equals("snapshot") ? 18 : 3;
      Files.write(
          group.path().resolve("blocks.txt"),
          DemoChannel.extend(group.path(), group.clientPorts(), envelopes));
      end(up, run);
    }
  }
}
