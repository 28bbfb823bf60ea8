package org.remora.tests.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Outside;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/**
 * A Kafka broker in ZooKeeper mode, with its state in three servers of the coordination service.
 * The servers are killed and restarted while topics are created and messages are sent.
 */
@Outside
class KafkaTest {
  private static final int SERVERS = 3;
  private static final long SECONDS_MAX = 180;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir private Path directory;
  private Cluster processes;

  /** The client ports of the servers, from 1; the broker's is at 0. */
  private List<Integer> ports;

  private final List<String> topics = new ArrayList<>();
  private final List<Future<RecordMetadata>> sent = new ArrayList<>();
  private final Set<String> messages = new HashSet<>();

  @BeforeEach
  void begin() {
    processes = new Cluster(directory);
  }

  @AfterEach
  void end() {
    processes.close();
  }

  @Test
  void aBrokerLosesNothingWhileServersAreKilled() throws Exception {
    ports = freePorts(1 + 3 * SERVERS);
    writeGroup();
    for (int server = 1; server <= SERVERS; server++) {
      start(server);
    }
    awaitLeader();
    startBroker();
    Map<String, Object> address = Map.of("bootstrap.servers", "127.0.0.1:" + ports.get(0));
    Map<String, Object> patient = new HashMap<>(address);
    patient.put("default.api.timeout.ms", (int) TimeUnit.SECONDS.toMillis(SECONDS_MAX));
    try (AdminClient admin = AdminClient.create(patient);
        KafkaProducer<String, String> producer =
            new KafkaProducer<>(address, new StringSerializer(), new StringSerializer())) {
      create(admin, "first");
      send(producer);
      Stat registered = registration();
      for (int round = 1; round <= 3; round++) {
        int leader = awaitLeader();
        kill(leader);
        send(producer);
        create(admin, "without-" + leader + "-" + round);
        send(producer);
        start(leader);
      }
      for (int server = 1; server <= SERVERS; server++) {
        kill(server);
      }
      send(producer);
      for (int server = 1; server <= SERVERS; server++) {
        start(server);
      }
      create(admin, "last");
      send(producer);
      for (Future<RecordMetadata> each : sent) {
        each.get(SECONDS_MAX, TimeUnit.SECONDS);
      }
      assertThat(admin.listTopics().names().get(SECONDS_MAX, TimeUnit.SECONDS))
          .containsExactlyInAnyOrderElementsOf(topics);
      // The same node, of the same session.
      assertThat(registration()).isEqualTo(registered);
    }
    assertThat(received()).containsExactlyInAnyOrderElementsOf(messages);
  }

  private static List<Integer> freePorts(int count) {
    return Stream.generate(Ports::reserve).limit(count).toList();
  }

  private void writeGroup() throws IOException {
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    Path keyFile = directory.resolve("group.key");
    Files.writeString(keyFile, HexFormat.of().formatHex(key));
    assertThat(keyFile.toFile().setReadable(false, false)).isTrue();
    assertThat(keyFile.toFile().setReadable(true, true)).isTrue();
    StringBuilder group = new StringBuilder("key-file: group.key\nlog:\n");
    group.append("  heartbeat-micros: 50000\nmemories:\n");
    for (int server = 1; server <= SERVERS; server++) {
      group.append("  - listen: tcp:127.0.0.1:" + ports.get(SERVERS + server) + "\n");
      group.append("    store: " + directory.resolve("memory-" + server) + "\n");
    }
    group.append("replicas:\n");
    for (int server = 1; server <= SERVERS; server++) {
      group.append("  - listen: tcp:127.0.0.1:" + ports.get(2 * SERVERS + server) + "\n");
      group.append("    clients: tcp:127.0.0.1:" + ports.get(server) + "\n");
      group.append("    store: " + directory.resolve("replica-" + server) + "\n");
    }
    Files.writeString(directory.resolve("group.yaml"), group);
  }

  private void java(String name, String main, String... arguments) throws IOException {
    processes.start(
        name,
        Processes.java(List.of("-Xmx512m"), main, List.of(arguments)).redirectErrorStream(true));
  }

  private void start(int server) throws IOException {
    java(
        "server-" + server,
        "org.remora.apps.Main",
        "coordination",
        "--group",
        directory.resolve("group.yaml").toString(),
        "--number",
        "" + server,
        "--with-memory");
  }

  private void kill(int server) {
    processes.kill("server-" + server);
  }

  /** Waits until a server leads; returns its number. */
  private int awaitLeader() {
    return await("a leader")
        .within(Duration.ofSeconds(SECONDS_MAX))
        .until(
            () ->
                IntStream.rangeClosed(1, SERVERS)
                    .filter(server -> status(server).contains("Mode: leader"))
                    .findFirst()
                    .orElse(0),
            leader -> leader != 0);
  }

  /** The answer to {@code srvr}; empty if the server does not run. */
  private String status(int server) {
    try (Socket socket = new Socket(LOOPBACK, ports.get(server))) {
      socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    } catch (IOException isStarting) {
      return "";
    }
  }

  private String connectString() {
    return String.join(
        ",", IntStream.rangeClosed(1, SERVERS).mapToObj(s -> "127.0.0.1:" + ports.get(s)).toList());
  }

  private void startBroker() throws IOException {
    String settings =
        """
        broker.id=0
        listeners=PLAINTEXT://127.0.0.1:%d
        log.dirs=%s
        zookeeper.connect=%s
        offsets.topic.replication.factor=1
        """
            .formatted(ports.get(0), directory.resolve("broker"), connectString());
    Path file = directory.resolve("server.properties");
    Files.writeString(file, settings);
    java("broker", "kafka.Kafka", file.toString());
  }

  private void create(AdminClient admin, String topic) throws Exception {
    try {
      admin
          .createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
          .all()
          .get(SECONDS_MAX, TimeUnit.SECONDS);
    } catch (ExecutionException refused) {
      // The broker repeats a request whose answer it has lost, and finds what the first one made.
      if (!(refused.getCause() instanceof TopicExistsException)) {
        throw refused;
      }
    }
    topics.add(topic);
  }

  /** Sends messages to all topics. */
  private void send(KafkaProducer<String, String> producer) {
    for (int i = 0; i < 100; i++) {
      for (String topic : topics) {
        String message = topic + " " + messages.size();
        messages.add(message);
        sent.add(producer.send(new ProducerRecord<>(topic, message)));
      }
    }
  }

  /** The state of the node by which the broker is registered. */
  private Stat registration() throws Exception {
    ZooKeeper client = new ZooKeeper(connectString(), 30_000, event -> {});
    try {
      return await("an answer of any server")
          .within(Duration.ofSeconds(SECONDS_MAX))
          .ignoring(KeeperException.ConnectionLossException.class)
          .untilReturns(() -> client.exists("/brokers/ids/0", false));
    } finally {
      client.close();
    }
  }

  /** All messages, as a new consumer gets them. */
  private List<String> received() {
    List<String> received = new ArrayList<>();
    Map<String, Object> settings =
        Map.of("bootstrap.servers", "127.0.0.1:" + ports.get(0), "auto.offset.reset", "earliest");
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(topics.stream().map(topic -> new TopicPartition(topic, 0)).toList());
      long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_MAX);
      while (received.size() < messages.size() && System.nanoTime() < until) {
        for (ConsumerRecord<String, String> each : consumer.poll(Duration.ofSeconds(1))) {
          received.add(each.value());
        }
      }
    }
    return received;
  }
}
