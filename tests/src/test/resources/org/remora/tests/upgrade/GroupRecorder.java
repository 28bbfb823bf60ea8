package org.remora.tests.upgrade;

import static org.remora.tests.upgrade.GroupDirectory.remora;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.remora.group.sparse.Deployment;
import org.remora.memory.ProcessSet;
import org.remora.ordering.network.Organization;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * Records groups of {@code remora init} with the release that is on the class path. README.md says
 * how to run it.
 *
 * <p>Each group runs twice. The first run is killed, so the second one starts by writing snapshots.
 * Its own changes are in the records after them. With the property {@code killed} the second run is
 * killed too; otherwise it stops in order.
 */
final class GroupRecorder {
  private static final int DAYS = 7_300;
  private static final int FIXED_PORTS = 9_600;
  private static final List<String> RUNS = List.of("snapshot", "records");
  private static final boolean IS_KILLED = Boolean.getBoolean("killed");

  private GroupRecorder() {}

  /**
   * Arguments: the classes of the programs, a directory, and the names of the records to write
   * there. The property {@code machines} gives the size of the Byzantine groups.
   */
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
            stop(jvms, programs, "Shop");
          }
          case "limited" -> {
            // The fourth replica never runs, and so keeps the feature service-rules off.
            Path file = init(in, "store").file();
            Files.writeString(file, Files.readString(file).replace(" service-rules", ""));
            jvms.remora("memory --group group.yaml --number 4").readLine();
            jvms.start(programs, "Shop", "group.yaml", "tea", "40").awaitExit(0);
            jvms.start(programs, "Shop", "group.yaml", "coffee", "3").awaitExit(0);
          }
          case "alarms" -> {
            init(in, "store");
            jvms.start(programs, "Alarms", "group.yaml", "0", "tea", "30").awaitExit(0);
            jvms.start(programs, "Alarms", "group.yaml", "1", "coffee", "36500").awaitExit(0);
            stop(jvms, programs, "Alarms");
          }
          case "access" -> access(jvms, init(in, "store"));
          case "large" -> large(in);
          case "inherited" -> inherited(jvms, in, programs);
          case "sparse" -> {
            remora("plan", "--nodes=4", "--degree=2", "--output=" + in.resolve("plan.json"));
            remora("plan", "deploy", in.resolve("plan.json").toString());
            jvms.start(programs, "Nodes", "plan.json", "red").awaitExit(0);
          }
          case "killed" -> killed(jvms, init(in, "store"));
          case "machines" -> machines(jvms, init(in, "store"));
          case "sequence" -> sequence(jvms, in, programs);
          case "versioned" -> {
            init(in, "store");
            jvms.start(programs, "Bank", "group.yaml", "1", "ann", "30").awaitExit(0);
            jvms.start(programs, "Bank", "group.yaml", "2", "bob", "36500").awaitExit(0);
            stop(jvms, programs, "Bank");
          }
          case "decisions" -> {
            init(in, "store");
            jvms.start(programs, "Owners", "group.yaml crash red a b c forgotten".split(" ")).awaitExit(0);
            String end = IS_KILLED ? "crash" : "stop";
            Jvm second = jvms.start(programs, "Owners", "group.yaml", end, "green", "a", "d");
            Files.writeString(in.resolve("decisions.txt"), second.awaitExit(0));
          }
          case "database" -> {
            init(in, "store");
            jvms.start(programs, "Stock", "group.yaml", "tea", "40").awaitExit(0);
            jvms.start(programs, "Stock", "group.yaml", "coffee", "3").awaitExit(0);
            stop(jvms, programs, "Stock");
          }
          case "diverged" -> {
            init(in, "store");
            jvms.start(programs, "Dice", "group.yaml", "biased").awaitExit(0);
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
      // The program Shop runs three members.
      int members = in.endsWith("typed-byzantine") ? 3 : Integer.getInteger("machines", 3);
      init.addAll(List.of("--byzantine", "--days=" + DAYS, "--members=" + members));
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

  private static void end(Jvm up, String run) throws InterruptedException {
    if (IS_KILLED || run.equals("snapshot")) {
      up.kill();
    } else {
      up.stop();
    }
  }

  /** The programs end as in a crash. */
  private static void stop(Jvms jvms, Path programs, String main) throws Exception {
    if (!IS_KILLED) {
      jvms.start(programs, "Stop", "group.yaml", main).awaitExit(0);
    }
  }

  /** Issues two credentials, and revokes one. They are tokens on the crash log. */
  private static void access(Jvms jvms, GroupDirectory group) throws Exception {
    String in = group.path().toString();
    Jvm up = jvms.remora("up .");
    up.readLine();
    group.client("put", "kept/colour", "red");
    for (String name : List.of("kept", "revoked")) {
      List<String> issue = new ArrayList<>(List.of("issue", in, name, "--role=reader", "--prefix=kept/"));
      if (in.endsWith("-byzantine")) {
        issue.add("--days=" + DAYS);
      }
      remora(issue.toArray(String[]::new));
    }
    remora("revoke", in, "revoked");
    end(up, "records");
  }

  /** The second plan of a cluster with more than 1,000 nodes, of which none has run. */
  private static void large(Path in) throws Exception {
    Path plan = in.resolve("plan.json");
    remora("plan", "--nodes=1001", "--degree=4", "--output=" + plan);
    remora("plan", "deploy", plan.toString(), "--listen=tcp:127.0.0.1:1024");
    Deployment files = new Deployment(plan);
    files.save(files.next(null, ProcessSet.of(3), "tcp:127.0.0.2:1024"));
  }

  /** A second cluster takes over the decision of a first one, and makes another. */
  private static void inherited(Jvms jvms, Path in, Path programs) throws Exception {
    String first = in.resolve("first.json").toString();
    String plan = in.resolve("plan.json").toString();
    remora("plan", "--nodes=4", "--degree=2", "--output=" + first);
    remora("plan", "deploy", first, "--listen=tcp:127.0.0.1:" + (FIXED_PORTS + 220));
    jvms.start(programs, "Sequence", "first.json", "red").awaitExit(0);
    remora("plan", "--nodes=4", "--degree=2", "--output=" + plan);
    remora("plan", "deploy", plan, "--listen=tcp:127.0.0.1:" + (FIXED_PORTS + 240));
    Jvm node = jvms.remora("node --plan first.json --number 1");
    node.readLine();
    remora("cluster", "--plan=" + first, "accept-loss", plan);
    node.stop();
    jvms.start(programs, "Sequence", "plan.json", "green").awaitExit(0);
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

  /** The members are killed when their journals overwrite outdated records. */
  private static void killed(Jvms jvms, GroupDirectory group) throws Exception {
    Files.writeString(group.file(), "log: {ring: 16, window: 4}\n", StandardOpenOption.APPEND);
    Jvm up = jvms.remora("up .");
    up.readLine();
    group.client("put", "snapshot", "größer");
    for (int i = 0; i < 500; i++) {
      group.client("put", "deleted", "x".repeat(30_000));
    }
    group.client("delete", "deleted");
    group.client("put", "records", "größer");
    up.kill();
  }

  /**
   * Adds a machine, gives machine 3 another address, and removes machine 2. The log holds addresses
   * then, so the tests cannot replace these ports.
   */
  private static void machines(Jvms jvms, GroupDirectory group) throws Exception {
    boolean byzantine = group.path().endsWith("machines-byzantine");
    int first = byzantine ? FIXED_PORTS + 100 : FIXED_PORTS;
    AtomicInteger port = new AtomicInteger(first);
    Files.writeString(
        group.file(),
        Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+")
            .matcher(Files.readString(group.file()))
            .replaceAll(any -> "" + port.getAndIncrement()));
    String member = "replica --group group.yaml --auto-memory --number ";
    String change = "client --group group.yaml --patience 120 machine ";
    Map<Integer, Jvm> members = new TreeMap<>();
    int added = byzantine ? 5 : 4;
    for (int number = 1; number < added; number++) {
      members.put(number, jvms.remora(member + number));
    }
    group.client("status", "--wait-ready");
    group.client("put", "snapshot", "größer");

    String add = change + "add 127.0.0.1 --first-port " + (first + 20);
    jvms.remora(add + " --wait 0").process().waitFor();
    members.put(added, jvms.remora(member + added));
    jvms.remora(add).awaitExit(0);

    String move = change + "move 3 127.0.0.1 --first-port " + (first + 30);
    jvms.remora(move + " --wait 0").process().waitFor();
    members.get(3).stop();
    members.put(3, jvms.remora(member + 3));
    jvms.remora(move).awaitExit(0);

    group.client("status", "--wait-ready");
    group.client("machine", "remove", "2");
    group.client("put", "records", "größer");
    group.client("status", "--wait-ready");
    Files.writeString(group.path().resolve("machines.txt"), group.client("machine", "list"));
    for (Jvm each : members.values()) {
      each.stop();
    }
    if (byzantine) {
      // The certificates of new machines last two years.
      String in = group.path().toString();
      remora("certificates", "--days=" + DAYS, in, "process-3", "memory-3", "process-5", "memory-5");
    }
  }

  /** Decides a value, a change from four nodes to five, and another value. */
  private static void sequence(Jvms jvms, Path in, Path programs) throws Exception {
    String plan = in.resolve("plan.json").toString();
    String next = in.resolve("next.json").toString();
    String listen = "--listen=tcp:127.0.0.1:" + (FIXED_PORTS + 200);
    remora("plan", "--nodes=4", "--degree=2", "--output=" + plan);
    remora("plan", "deploy", plan, listen);
    jvms.start(programs, "Sequence", "plan.json", "red").awaitExit(0);
    remora("plan", "grow", plan, "--add=5", "--output=" + next);
    Jvm nodes = jvms.remora("node --plan plan.json --number 1-4");
    nodes.readLine();
    remora("cluster", "--plan=" + plan, "--timeout=120", "change", next, listen);
    nodes.stop();
    jvms.start(programs, "Sequence", "plan.json", "green").awaitExit(0);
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
