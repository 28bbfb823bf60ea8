package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BroadcastResponse;
import org.hyperledger.fabric.protos.orderer.SeekInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.tests.fabric.Seating.Seat;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * The manual's changes of machines for the ordering service, under load. Each machine is a process
 * with a loopback address and a folder of its own, and has only the files that the commands list.
 */
@Integration
@Timeout(900)
@Slow
class OrdererMachinesTest {
  private static final String CHANNEL = "demo";
  private static final Pattern STEPS =
      Pattern.compile("  copy: (.*)\\R  run:  remora (.* --number (\\d+) .*)");

  private record Ran(int code, String text) {}

  @TempDir private Path directory;
  private Path home;
  private Cluster cluster;
  private String network;
  private int used;
  private Identity user;

  /** By number. */
  private final SortedMap<Integer, Seat> seats = new TreeMap<>();

  /** By host. */
  private final Map<String, Client> clients = new ConcurrentHashMap<>();

  private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
  private final Set<ByteString> accepted = ConcurrentHashMap.newKeySet();

  // The part of the chain that is verified.
  private ChainVerifier verifier;
  private final List<Block> chain = new ArrayList<>();
  private Config config;

  @AfterEach
  void stop() {
    load.shutdownNow();
    clients.values().forEach(Client::close);
    cluster.close();
  }

  @Test
  void onTheCrashLog() throws Exception {
    start(3, "--tls");
    kill(2);
    change(manual("machine replace"));
    follow();
    change(manual("machine move"));
    follow();
    change(manual("machine add"));
    follow();

    SortedMap<Integer, Seat> all = new TreeMap<>(seats);
    assertThat(update(all.headMap(2)).getStatus()).isEqualTo(Status.SUCCESS);
    await("the refusal").until(() -> client("status --json").text().contains("1:demo"));
    assertThat(client("machine remove 1").text()).contains("without orderer 1");
    follow();

    succeed(manual("machine remove"));
    forget(4);
    follow();
    finish();
  }

  @Test
  void aConsortiumOnTheByzantineLog() throws Exception {
    start(4, "--byzantine --consortium");
    kill(2);
    change(manual("machine replace"));
    // The channel still lists the old orderer 2, so it needs all the others.
    assertThat(client("machine replace 1 " + nextHost()).text()).contains("without orderer 1");
    follow();
    change(manual("machine move"));
    follow();

    // The new organisation can read the channel only after the update.
    String add = manual("machine add").replaceAll("\\w[.]example", nextHost());
    install(add);
    follow();
    assertThat(succeed(add + " --wait 120")).contains(" is ready.");

    succeed(manual("machine remove"));
    forget(4);
    follow();
    for (Seat seat : seats.values()) {
      cluster.restart(seat.host());
    }
    finish();
  }

  private void start(int size, String options) throws Exception {
    home = directory.resolve("chain");
    cluster = new Cluster(directory);
    int unique = Ports.reserve();
    network = "127." + (unique >> 8) + "." + (unique & 255) + ".";
    List<String> hosts = Stream.generate(this::nextHost).limit(size).toList();
    Ran init =
        remora(
            "init %s --service ordering %s --hosts %s"
                .formatted(home, options, String.join(",", hosts)));
    Matcher steps = STEPS.matcher(init.text());
    for (String host : hosts) {
      assertThat(steps.find()).as(init.text()).isTrue();
      install(host, steps);
    }
    succeed("status --wait-ready");
    user =
        Identity.read(
            "OrgMSP", home.resolve("crypto/peerOrganizations/org.test/users/User1@org.test/msp"));
    chain.add(Block.parseFrom(Files.readAllBytes(home.resolve("demo.block"))));
    verifier = new ChainVerifier(chain.get(0), new HashSet<>());
    config = Messages.config(chain.get(0));
    var _ = load.scheduleWithFixedDelay(this::transact, 0, 100, TimeUnit.MILLISECONDS);
    goesOn();
  }

  /** Sends a transaction to each orderer. Those that are away or change refuse it. */
  private void transact() {
    try {
      for (Client client : clients.values()) {
        Envelope envelope = Messages.transaction(user, CHANNEL, 100);
        if (client.broadcast(List.of(envelope)).stream()
            .anyMatch(answer -> answer.getStatus() == Status.SUCCESS)) {
          accepted.add(envelope.toByteString());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The action of the first command in the manual that has these words. */
  private static String manual(String words) throws IOException {
    String prefix = "remora client --group chain/group.yaml ";
    return Files.readAllLines(Path.of("../docs/ordering/change-machines.md")).stream()
        .filter(line -> line.startsWith(prefix) && line.contains(words))
        .findFirst()
        .orElseThrow()
        .substring(prefix.length());
  }

  private String nextHost() {
    return network + ++used;
  }

  private static Ran remora(String line) {
    StringWriter text = new StringWriter();
    PrintWriter both = new PrintWriter(text);
    return new Ran(Main.run(both, both, line.split(" ", -1)), text.toString());
  }

  private Ran client(String action) {
    return remora("client --patience 120 --group " + home + "/group.yaml " + action);
  }

  private String succeed(String action) {
    Ran ran = client(action);
    assertThat(ran.code()).as(() -> action + ": " + ran.text() + cluster.logs()).isZero();
    return ran.text();
  }

  /** Runs a change with a new host, does what it prints, and runs it again. */
  private void change(String action) throws Exception {
    String line = action.replaceAll("\\w[.]example", nextHost());
    install(line);
    assertThat(succeed(line + " --wait 120")).contains(" is ready.");
    goesOn();
  }

  private void install(String change) throws Exception {
    String host = change.substring(change.lastIndexOf(' ') + 1);
    Ran first = client(change + " --wait 0");
    Matcher steps = STEPS.matcher(first.text());
    assertThat(steps.find()).as(() -> first.text() + cluster.logs()).isTrue();
    assertThat(first.text()).contains("endpoint:  " + host + ":7050");
    Seat old = seats.get(Integer.valueOf(steps.group(3)));
    if (old != null) {
      boolean movesData = first.text().contains("  move: ");
      if (movesData) {
        kill(old.number()); // The manual says to stop it before its data moves.
      }
      forget(old.number());
      if (movesData) {
        Files.move(directory.resolve(old.host()), directory.resolve(host));
      }
    }
    install(host, steps);
    if (old != null) {
      assertThat(seats.get(old.number()).signer().equals(old.signer()))
          .as("it keeps its signing key")
          .isEqualTo(change.contains("move"));
    }
  }

  private void install(String host, Matcher steps) throws Exception {
    Path own = directory.resolve(host);
    for (String name : steps.group(1).split(" ", -1)) {
      try (Stream<Path> files = Files.walk(home.resolve(name))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path target = own.resolve(home.relativize(file));
          Files.createDirectories(target.getParent());
          Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
    Seat seat = Seat.read(home, Integer.parseInt(steps.group(3)), host);
    seats.put(seat.number(), seat);
    clients.put(host, new Client(host, Seating.PORT, seat.tls().resolve("ca.crt")));
    List<String> arguments = List.of((steps.group(2) + " --until-input-ends").split(" ", -1));
    cluster.start(
        host,
        Processes.java(List.of("-Xmx256m"), Main.class.getName(), arguments)
            .directory(own.toFile())
            .redirectErrorStream(true));
  }

  private void kill(int number) {
    cluster.kill(seats.get(number).host());
  }

  /** Waits until a machine has stopped by itself. */
  private void forget(int number) {
    String host = seats.remove(number).host();
    await("the stop of " + host).showing(cluster::logs).until(() -> !cluster.runs(host));
    clients.remove(host).close();
  }

  /** Updates the channel, so that it lists the present machines. */
  private void follow() throws Exception {
    BroadcastResponse answer = update(seats);
    assertThat(answer.getStatus()).as(answer.getInfo()).isEqualTo(Status.SUCCESS);
  }

  /** Sends an update to orderer 1, as a client does until it gets no 503. */
  private BroadcastResponse update(SortedMap<Integer, Seat> listed) throws Exception {
    long sequence = config.getSequence();
    Envelope update = Seating.update(home, CHANNEL, config, listed.values());
    BroadcastResponse answer =
        await("an answer to the update")
            .within(Client.TIMEOUT)
            .showing(cluster::logs)
            .until(
                () -> first().broadcast(List.of(update)),
                all -> !all.isEmpty() && all.get(0).getStatus() != Status.SERVICE_UNAVAILABLE)
            .get(0);
    if (answer.getStatus() == Status.SUCCESS) {
      goesOn();
      assertThat(config.getSequence()).isEqualTo(sequence + 1);
    }
    return answer;
  }

  private Client first() {
    return clients.get(seats.get(1).host());
  }

  /** Waits for further transactions, and verifies that the chain has all that were accepted. */
  private void goesOn() throws Exception {
    int goal = accepted.size() + 5;
    await("transactions")
        .within(Client.TIMEOUT)
        .showing(cluster::logs)
        .until(() -> accepted.size() >= goal);
    Set<ByteString> missing = new HashSet<>(accepted);
    chain.forEach(block -> block.getData().getDataList().forEach(missing::remove));
    while (!missing.isEmpty()) {
      Block block = block(first(), chain.size());
      verifier.accept(block);
      chain.add(block);
      block.getData().getDataList().forEach(missing::remove);
      config = Messages.isConfig(block) ? Messages.config(block) : config;
    }
  }

  private Block block(Client orderer, long number) {
    SeekInfo seek = Messages.range(Messages.at(number), Messages.at(number)).build();
    Envelope request =
        Messages.envelope(
            user, HeaderType.DELIVER_SEEK_INFO, CHANNEL, seek.toByteString(), header -> {});
    return await("block " + number)
        .within(Client.TIMEOUT)
        .showing(cluster::logs)
        .until(() -> orderer.deliver(request).blocks(), blocks -> !blocks.isEmpty())
        .get(0);
  }

  /** Every orderer has the whole chain. */
  private void finish() throws Exception {
    goesOn();
    assertThat(succeed("status --wait-ready")).isNotEmpty();
    for (Client orderer : clients.values()) {
      for (int number : List.of(1, chain.size() - 1)) {
        assertThat(block(orderer, number).getHeader()).isEqualTo(chain.get(number).getHeader());
      }
    }
  }
}
