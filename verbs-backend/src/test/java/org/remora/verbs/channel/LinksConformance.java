package org.remora.verbs.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.remora.memory.Run;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Protocol;
import org.remora.tests.support.Seeds;

/**
 * Tests that links deliver each message once, in order and with its true sender, over every
 * transport.
 */
public abstract class LinksConformance {
  private static final ChannelLinks.Settings SETTINGS =
      new ChannelLinks.Settings(
          ChannelOptions.DEFAULT.withBuffers(256, 4, 3).withMessageBytesMax(20_000),
          1 << 20,
          5_000,
          5);

  /** Links that do not wait long for the other end to connect. */
  private static final ChannelLinks.Settings HASTY =
      new ChannelLinks.Settings(SETTINGS.channels(), SETTINGS.bytesMax(), 1_000, 5);

  private final List<ChannelLinks> opened = new ArrayList<>();
  private final List<ExecutorService> loops = new ArrayList<>();

  /** The transport under test. */
  protected abstract Transport transport();

  /** An address of this host that servers can be bound to, with port 0. */
  protected abstract InetSocketAddress anyPort();

  /** The transport itself, below its channels. */
  abstract Fabric fabric(SelectorCore selector, ChannelOptions options) throws IOException;

  @AfterEach
  final void close() throws InterruptedException {
    for (ChannelLinks links : opened) {
      links.close();
    }
    for (ExecutorService loop : loops) {
      loop.shutdownNow();
      assertThat(loop.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  private Executor loop() {
    ExecutorService loop = Executors.newSingleThreadExecutor();
    loops.add(loop);
    return task -> {
      try {
        loop.execute(task);
      } catch (java.util.concurrent.RejectedExecutionException afterTheTest) {
        // The links of a test that ends.
      }
    };
  }

  private ChannelLinks open(
      Transport transport, int self, int processes, PeerAuthentication authentication)
      throws IOException {
    return open(transport, self, processes, authentication, SETTINGS);
  }

  private ChannelLinks open(
      Transport transport,
      int self,
      int processes,
      PeerAuthentication authentication,
      ChannelLinks.Settings settings)
      throws IOException {
    ChannelLinks links =
        ChannelLinks.open(transport, self, processes, anyPort(), authentication, loop(), settings);
    opened.add(links);
    return links;
  }

  private List<ChannelLinks> group(int processes) throws IOException {
    List<ChannelLinks> all = new ArrayList<>();
    for (int p = 1; p <= processes; p++) {
      all.add(open(transport(), p, processes, PeerAuthentication.none()));
    }
    start(all);
    return all;
  }

  private static void start(List<ChannelLinks> all) {
    List<InetSocketAddress> addresses = all.stream().map(ChannelLinks::localAddress).toList();
    all.forEach(links -> links.start(addresses));
  }

  /** What one process receives on one channel, by sender. */
  private static final class Received {
    final Map<Integer, List<String>> from = new ConcurrentHashMap<>();

    Received(ChannelLinks links, int channel) {
      links
          .links(channel)
          .onReceive((sender, message) ->
              from.computeIfAbsent(sender, s -> new CopyOnWriteArrayList<>())
                  .add(message.asText()));
    }

    List<String> of(int sender) {
      return from.getOrDefault(sender, List.of());
    }
  }

  private static List<String> numbers(String prefix, int count) {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(prefix + i + "x".repeat(i % 97 * 7));
    }
    return all;
  }

  /** Everybody gets everybody's messages, one's own included, in order, once. */
  @Test
  public final void everyMessageArrivesOnce() throws Exception {
    int processes = 3;
    List<ChannelLinks> all = group(processes);
    List<Received> received = new ArrayList<>();
    for (ChannelLinks links : all) {
      received.add(new Received(links, 7));
    }
    for (ChannelLinks links : all) {
      for (String message : numbers("from " + links.self() + " ", 200)) {
        links.links(7).broadcast(Value.of(message));
      }
    }
    for (int p = 1; p <= processes; p++) {
      for (int q = 1; q <= processes; q++) {
        List<String> expected = numbers("from " + q + " ", 200);
        List<String> got =
            received.get(p - 1).from.computeIfAbsent(q, s -> new CopyOnWriteArrayList<>());
        await("all messages").until(() -> got.size() >= expected.size());
        assertThat(got).isEqualTo(expected);
      }
    }
    assertThat(all.get(0).connectedPeers()).isEqualTo(2);
  }

  /** Messages wait for a receiver, those of one channel in nobody's way. */
  @Test
  public final void messagesWaitForTheirReceiver() throws Exception {
    List<ChannelLinks> all = group(2);
    for (String message : numbers("early ", 100)) {
      all.get(0).links(1).send(2, Value.of(message));
    }
    all.get(0).links(2).send(2, Value.of("other"));
    Received other = new Received(all.get(1), 2);
    await("the message").until(() -> other.of(1).size(), seen -> seen == 1);
    Received late = new Received(all.get(1), 1);
    await("all messages").until(() -> late.of(1).size(), seen -> seen == 100);
    assertThat(late.of(1)).isEqualTo(numbers("early ", 100));
  }

  /** However many channels a flooder names: what waits for a receiver is bounded over all. */
  @Test
  public final void whatNobodyReceivesIsBoundedOverAllChannels() throws Exception {
    List<ChannelLinks> all = group(2);
    Received last = new Received(all.get(1), 1);
    for (int channel = 10; channel < 410; channel++) {
      all.get(0).links(channel).send(2, Value.of("x".repeat(10_000)));
      if (channel % 40 == 9) { // before the sender has too much under way
        int received = last.of(1).size() + 1;
        all.get(0).links(1).send(2, Value.of("so far"));
        await("all messages").until(() -> last.of(1).size(), seen -> seen == received);
      }
    }
    AtomicInteger kept = new AtomicInteger();
    for (int channel = 10; channel < 410; channel++) {
      all.get(1).links(channel).onReceive((from, message) -> kept.incrementAndGet());
    }
    all.get(1).links(1).send(2, Value.of("behind them"));
    await("the message").until(() -> last.of(2).size(), seen -> seen == 1);
    assertThat(kept.get()).isBetween(90, (int) (SETTINGS.bytesMax() / 10_000));
    // There is room again.
    all.get(0).links(5).send(2, Value.of("late"));
    Received late = new Received(all.get(1), 5);
    await("the message").until(() -> late.of(1).size(), seen -> seen == 1);
  }

  /** Connections that break, again and again, lose nothing and repeat nothing. */
  @Test
  public final void brokenConnectionsLoseNothing() throws Exception {
    long seed = Seeds.SEED;
    SplittableRandom random = new SplittableRandom(seed);
    AtomicInteger cuts = new AtomicInteger();
    Transport brittle =
        options ->
            SelectorCore.open(
                options,
                selector ->
                    new HostileFabric(
                        selector,
                        fabric(selector, options),
                        (sender, buffer, bytes) -> {
                          sender.send(buffer, bytes);
                          if (cuts.get() < 40 && sender.frames > 6 && random.nextInt(20) == 0) {
                            cuts.incrementAndGet();
                            sender.cut();
                          }
                        }));
    List<ChannelLinks> all = new ArrayList<>();
    all.add(open(transport(), 1, 2, PeerAuthentication.none()));
    all.add(open(brittle, 2, 2, PeerAuthentication.none()));
    start(all);
    Received one = new Received(all.get(0), 1);
    Received two = new Received(all.get(1), 1);
    List<String> messages = numbers("message ", 600);
    for (String message : messages) {
      all.get(0).links(1).send(2, Value.of(message));
      all.get(1).links(1).send(1, Value.of(message));
      // Some messages meet an idle connection, and others a backlog.
      if (message.length() % 10 == 0) {
        await(message).until(() -> two.of(1).contains(message));
      }
    }
    await("all messages")
        .until(() -> one.of(2).size() >= messages.size() && two.of(1).size() >= messages.size());
    assertThat(one.of(2)).as("seed %d", seed).isEqualTo(messages);
    assertThat(two.of(1)).as("seed %d", seed).isEqualTo(messages);
    assertThat(cuts.get()).isPositive();
  }

  /** A process that starts again takes its predecessor's place. */
  @Test
  public final void aProcessThatStartsAgainIsHeard() throws Exception {
    List<ChannelLinks> all = group(2);
    Received before = new Received(all.get(0), 1);
    all.get(1).links(1).send(1, Value.of("one"));
    await("the first message").until(() -> before.of(2).size(), seen -> seen == 1);
    all.get(1).close();
    ChannelLinks again = open(transport(), 2, 2, PeerAuthentication.none());
    Received after = new Received(again, 1);
    again.start(List.of(all.get(0).localAddress(), again.localAddress()));
    again.links(1).send(1, Value.of("two"));
    await("the second message").until(() -> before.of(2).size(), seen -> seen == 2);
    assertThat(before.of(2)).containsExactly("one", "two");
    all.get(0).links(1).send(2, Value.of("three"));
    await("the message").until(() -> after.of(1).size(), seen -> seen == 1);
    assertThat(after.of(1)).containsExactly("three");
  }

  /** An earlier run that was only paused wakes, and still has its connection and messages. */
  @Test
  public final void anEarlierRunIsRefusedAndEnds() throws Exception {
    ChannelLinks one = open(transport(), 1, 2, PeerAuthentication.none());
    ChannelLinks older = open(transport(), 2, 2, PeerAuthentication.none());
    ChannelLinks newer = open(transport(), 2, 2, PeerAuthentication.none());
    List<InetSocketAddress> addresses = List.of(one.localAddress(), older.localAddress());
    AtomicInteger ended = new AtomicInteger();
    Received received = new Received(one, 1);
    Received answers = new Received(older, 1);
    one.start(addresses);
    // The larger session does not count where the epochs differ.
    older.start(addresses, new Run(5, 9), ended::incrementAndGet);
    older.links(1).send(1, Value.of("older"));
    await("the first message").until(() -> received.of(2).size(), seen -> seen == 1);
    newer.start(addresses, new Run(6, 2), () -> ended.addAndGet(100));
    newer.links(1).send(1, Value.of("newer"));
    await("the second message").until(() -> received.of(2).size(), seen -> seen == 2);
    older.links(1).send(1, Value.of("late"));
    one.links(1).send(2, Value.of("for the newer"));
    await("the end of a run").until(() -> ended.get(), seen -> seen > 0);
    newer.links(1).send(1, Value.of("newest"));
    await("the third message").until(() -> received.of(2).size(), seen -> seen == 3);
    assertThat(received.of(2)).containsExactly("older", "newer", "newest");
    assertThat(answers.of(1)).isEmpty();
    assertThat(older.connectedPeers()).isZero();
    assertThat(ended).hasValue(1);
  }

  /** The address that the others know leads to the earlier run, which does not know its fate. */
  @Test
  public final void answersToTheNewestRunDoNotReachAnEarlierOne() throws Exception {
    ChannelLinks older = open(transport(), 1, 2, PeerAuthentication.none());
    ChannelLinks newer = open(transport(), 1, 2, PeerAuthentication.none(), HASTY);
    ChannelLinks echo = open(transport(), 2, 2, PeerAuthentication.none(), HASTY);
    List<InetSocketAddress> addresses = List.of(older.localAddress(), echo.localAddress());
    AtomicInteger ended = new AtomicInteger();
    echo.links(1).onReceive((from, message) -> echo.links(1).send(from, message));
    Received toOlder = new Received(older, 1);
    Received toNewer = new Received(newer, 1);
    older.start(addresses, new Run(5, 9), ended::incrementAndGet);
    echo.start(addresses);
    older.links(1).send(2, Value.of("older"));
    await("the message to the older run").until(() -> toOlder.of(2).size(), seen -> seen == 1);
    newer.start(addresses, new Run(6, 2), () -> ended.addAndGet(100));
    newer.links(1).send(2, Value.of("newer"));
    // It may get the answer to the older one before: that has not acknowledged it yet.
    await("the message to the newer run")
        .until(() -> toNewer.of(2), seen -> seen.contains("newer"));
    // Without its connection to the newer run, the process tries the address that it knows.
    newer.close();
    echo.links(1).send(1, Value.of("for the newer"));
    await("the end of a run").until(() -> ended.get(), seen -> seen > 0);
    assertThat(toOlder.of(2)).containsExactly("older");
    assertThat(toNewer.of(2)).endsWith("newer");
    assertThat(ended).hasValue(1);
  }

  private static LinkMessage.Hello hello(int from, int to, long session, Value nonce) {
    return new LinkMessage.Hello(Protocol.CURRENT, from, to, new Run(1, session), false, nonce);
  }

  @Test
  public final void aGreetingNamesTheRun() {
    Run run = new Run(5, -7);
    LinkMessage.Hello hello = LinkMessage.Hello.of(1, 2, run, true);
    assertThat(LinkMessage.decode(hello.encode().toBytes())).isEqualTo(hello);
    assertThat(LinkMessage.Hello.of(1, 2, run, true)).isNotEqualTo(hello);
  }

  /** The first greeting was recorded from release 0.5.0. */
  @Test
  public final void anotherProtocolIsAnsweredWithThisOne() throws Exception {
    Value first =
        Value.of(
            HexFormat.of()
                .parseHex(
                    "010000000100000002000000000000000700000020524d524152"
                        + "554e31000001a3185c50004c4f47315ec16d17b3ba48a5c22a7ace"));
    assertThat(LinkMessage.decode(first.toBytes()))
        .isEqualTo(new LinkMessage.OtherProtocol(Protocol.FIRST));
    Value later =
        new LinkMessage.Hello(new Protocol(99, "9.9.9"), 1, 2, new Run(1, 1), false, Value.EMPTY)
            .encode();
    List<ChannelLinks> all = group(2);
    try (RdmaSelector selector = transport().openSelector(SETTINGS.channels())) {
      for (Value greeting : List.of(first, later)) {
        RdmaChannel channel = selector.openChannel();
        channel.connect(all.get(1).localAddress());
        ChannelKit.until(channel::finishConnect, selector);
        ByteBuffer rest = greeting.asBuffer();
        ChannelKit.until(() -> channel.write(rest), selector);
        List<LinkMessage> answers = new ArrayList<>();
        ChannelKit.until(
            () -> {
              try (ReceivedMessage message = channel.read()) {
                return message != null && answers.add(LinkMessage.decode(message.toBytes()));
              }
            },
            selector);
        assertThat(answers).containsExactly(new LinkMessage.OtherProtocol(Protocol.CURRENT));
        channel.close();
      }
    }
  }

  /** A signer whose signatures need the signer's key; the key of one process is its own. */
  private static Signer signer(int self, Map<Integer, String> keys) {
    return new Signer() {
      @Override
      public Value sign(Value message) {
        return Value.of(keys.get(self) + message.hashCode());
      }

      @Override
      public boolean verify(int process, Value message, Value signature) {
        return signature.equals(Value.of(keys.get(process) + message.hashCode()));
      }
    };
  }

  /** Only who proves it is a peer: an impostor is not heard, and keeps nobody out. */
  @Test
  public final void anImpostorIsNotHeard() throws Exception {
    Map<Integer, String> keys = Map.of(1, "red", 2, "green", 3, "blue");
    Map<Integer, String> stolen = Map.of(1, "red", 2, "green", 3, "guessed");
    List<ChannelLinks> all = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      all.add(open(transport(), p, 3, PeerAuthentication.signed(signer(p, keys))));
    }
    ChannelLinks impostor = open(transport(), 3, 3, PeerAuthentication.signed(signer(3, stolen)));
    List<InetSocketAddress> addresses = all.stream().map(ChannelLinks::localAddress).toList();
    all.get(0).start(addresses);
    all.get(1).start(addresses);
    impostor.start(addresses);
    Received one = new Received(all.get(0), 1);
    impostor.links(1).send(1, Value.of("it is me"));
    Thread.sleep(100);
    assertThat(impostor.connectedPeers()).isZero();
    assertThat(one.of(3)).isEmpty();
    all.get(2).start(addresses);
    all.get(2).links(1).send(1, Value.of("true"));
    all.get(1).links(1).send(1, Value.of("too"));
    await("both messages").until(() -> one.of(3).size() == 1 && one.of(2).size() == 1);
    assertThat(one.of(3)).containsExactly("true");
  }

  /** Whatever a stranger says to the links, they go on. */
  @Test
  public final void strangersHarmNobody() throws Exception {
    List<ChannelLinks> all = group(2);
    Received two = new Received(all.get(1), 1);
    Value nonce = Value.of(new byte[LinkMessage.NONCE_BYTES]);
    Value proof = new LinkMessage.Proof(Value.EMPTY, 0, 1).encode();
    Value hello3 = hello(3, 2, 5, nonce).encode();
    Value hello1 = LinkMessage.Hello.of(1, 2, all.get(0).currentRun(), false).encode();
    Value earlier1 = hello(1, 2, 5, nonce).encode();
    all.get(0).links(1).send(2, Value.of("first"));
    await("the first message").until(() -> two.of(1).size(), seen -> seen == 1);
    List<List<Value>> speeches =
        List.of(
            List.of(Value.EMPTY),
            List.of(Value.of("no message of ours at all")),
            List.of(proof),
            List.of(hello3),
            List.of(hello(1, 1, 5, nonce).encode()),
            List.of(hello(2, 2, 5, nonce).encode()),
            List.of(hello(1, 2, 5, Value.of("short")).encode()),
            List.of(hello1, hello1),
            List.of(hello1, new LinkMessage.Ack(0).encode()),
            List.of(hello1, new LinkMessage.Proof(Value.of("wrong"), 0, 1).encode()),
            List.of(hello1, new LinkMessage.Proof(Value.EMPTY, 1 << 30, 1).encode()),
            List.of(hello1, new LinkMessage.Proof(Value.EMPTY, -1, 1).encode()),
            List.of(hello1, proof, data(3)),
            List.of(hello1, proof, new LinkMessage.Ack(1 << 20).encode()),
            List.of(hello1, proof, hello1),
            List.of(earlier1, proof, proof),
            List.of(hello1, new LinkMessage.Replaced(Value.of("wrong"), 9).encode()),
            List.of(new LinkMessage.Replaced(Value.EMPTY, 9).encode()),
            List.of(hello1, proof, Value.of(new byte[] {9})));
    try (RdmaSelector strangers = transport().openSelector(SETTINGS.channels());
        RdmaSelector tiny = transport().openSelector(SETTINGS.channels().withMessageBytesMax(10))) {
      for (List<Value> speech : speeches) {
        assertDropped(speech, strangers, all.get(1));
      }
      assertDropped(List.of(hello1), tiny, all.get(1));
    }
    // The true process 1 is heard again. It had been thrown out by whom nobody asked for a proof.
    all.get(0).links(1).send(2, Value.of("still here"));
    await("the second message").until(() -> two.of(1).size(), seen -> seen == 2);
    assertThat(two.of(1)).containsExactly("first", "still here");
  }

  private static Value data(long sequence) {
    ByteBuffer encoded = new LinkMessage.Data(0, sequence, 1, Value.of("x")).encode();
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return Value.of(bytes);
  }

  private static void assertDropped(List<Value> speech, RdmaSelector selector, ChannelLinks links)
      throws IOException {
    RdmaChannel channel = selector.openChannel();
    channel.connect(links.localAddress());
    ChannelKit.until(channel::finishConnect, selector);
    for (Value message : speech) {
      ByteBuffer rest = message.asBuffer();
      ChannelKit.until(
          () -> {
            try {
              return channel.write(rest);
            } catch (IOException dropped) {
              return true;
            }
          },
          selector);
    }
    ChannelKit.until(
        () -> {
          try (ReceivedMessage message = channel.read()) {
            return message == null && channel.ending() != null;
          }
        },
        selector);
    channel.close();
  }

  @Test
  public final void aMessageThatIsTooLongOrForNoProcessIsRejected() throws Exception {
    List<ChannelLinks> all = group(2);
    Value large = Value.of(new byte[10_000]);
    assertThatThrownBy(() -> all.get(0).links(1).send(2, Value.of(new byte[20_000])))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> all.get(0).links(1).send(3, large))
        .isInstanceOf(IndexOutOfBoundsException.class);
  }

  private ChannelLinks openOfLog(int self, AtomicLong log, Map<Integer, Long> met)
      throws IOException {
    ChannelLinks links =
        open(transport(), self, 2, PeerAuthentication.ofGroup(self, Value.of("k".repeat(16))));
    links.checkLog(log::get, met::put);
    return links;
  }

  /** The other process has the same key, the same number and a newer run. */
  @Test
  public final void aProcessOfAnotherLogReplacesNoRun() throws Exception {
    Map<Integer, Long> metByOne = new ConcurrentHashMap<>();
    Map<Integer, Long> metByForeign = new ConcurrentHashMap<>();
    ChannelLinks one = openOfLog(1, new AtomicLong(7), metByOne);
    ChannelLinks two = openOfLog(2, new AtomicLong(7), new ConcurrentHashMap<>());
    ChannelLinks foreign = openOfLog(2, new AtomicLong(8), metByForeign);
    List<InetSocketAddress> addresses = List.of(one.localAddress(), two.localAddress());
    AtomicInteger replaced = new AtomicInteger();
    Received received = new Received(one, 1);
    one.start(addresses, new Run(1, 1), replaced::incrementAndGet);
    two.start(addresses, new Run(1, 2), replaced::incrementAndGet);
    await("a connected peer").until(() -> one.connectedPeers(), seen -> seen == 1);

    foreign.start(addresses, new Run(2, 3), replaced::incrementAndGet);
    foreign.links(1).send(1, Value.of("foreign"));
    await("the handshake").until(() -> metByForeign.containsKey(1));
    two.links(1).send(1, Value.of("own"));

    await("a message").until(() -> !received.of(2).isEmpty());
    assertThat(received.of(2)).containsExactly("own");
    assertThat(metByForeign).containsEntry(1, 7L);
    assertThat(metByOne).doesNotContainValue(8L);
    assertThat(foreign.connectedPeers()).isZero();
    assertThat(replaced).hasValue(0);
  }

  @Test
  public final void aProcessIsAdmittedOnceItHasLearnedTheLog() throws Exception {
    AtomicLong log = new AtomicLong();
    Map<Integer, Long> met = new ConcurrentHashMap<>();
    ChannelLinks one = openOfLog(1, new AtomicLong(7), new ConcurrentHashMap<>());
    ChannelLinks two = openOfLog(2, log, met);
    Received received = new Received(two, 1);
    start(List.of(one, two));
    one.links(1).send(2, Value.of("kept"));
    await("the handshake").until(() -> met.containsKey(1));
    assertThat(one.connectedPeers() + two.connectedPeers()).isZero();
    log.set(met.get(1));
    await("the kept message").until(() -> received.of(1).equals(List.of("kept")));
  }

  /** Each end connects once. */
  @Test
  public final void aProcessThatNamesNoLogIsAdmitted() throws Exception {
    for (int checking = 0; checking < 2; checking++) {
      List<ChannelLinks> all = new ArrayList<>();
      for (int p = 1; p <= 2; p++) {
        all.add(open(transport(), p, 2, PeerAuthentication.ofGroup(p, Value.of("k".repeat(16)))));
      }
      all.get(checking).checkLog(() -> 7, (process, log) -> {});
      start(all);
      await("all connections")
          .until(() -> all.stream().allMatch(links -> links.connectedPeers() == 1));
    }
  }

  /** Few large messages fill the room of their sender, unless a live receiver acknowledges them. */
  @Test
  public final void aLiveProcessThatSendsNothingLosesNothing() throws Exception {
    ChannelLinks.Settings small = new ChannelLinks.Settings(SETTINGS.channels(), 200_000, 5_000, 5);
    List<ChannelLinks> all = new ArrayList<>();
    for (int p = 1; p <= 2; p++) {
      all.add(open(transport(), p, 2, PeerAuthentication.none(), small));
    }
    start(all);
    Received received = new Received(all.get(1), 1);
    for (int i = 1; i <= 60; i++) {
      all.get(0).links(1).send(2, Value.of("x".repeat(10_000)));
      int sent = i;
      await("all messages").until(() -> received.of(1).size(), seen -> seen == sent);
    }
  }

  /** What is proved is bound to both names, both random numbers and the side. */
  @Test
  public final void transcriptsDiffer() {
    LinkMessage.Hello one = hello(1, 2, 5, Value.of(new byte[LinkMessage.NONCE_BYTES]));
    LinkMessage.Hello two = hello(2, 1, 6, Value.of(new byte[LinkMessage.NONCE_BYTES]));
    byte[] other = new byte[LinkMessage.NONCE_BYTES];
    other[31] = 1;
    assertThat(
            List.of(
                LinkMessage.transcript(true, one, two),
                LinkMessage.transcript(false, one, two),
                LinkMessage.transcript(true, two, one),
                LinkMessage.transcript(true, hello(1, 2, 5, Value.of(other)), two),
                LinkMessage.transcript(true, one, hello(2, 1, 6, Value.of(other))),
                LinkMessage.transcript(true, hello(3, 2, 5, one.nonce()), two),
                Authentication.refusal(LinkMessage.transcript(true, one, two), 1),
                Authentication.refusal(LinkMessage.transcript(true, one, two), 2)))
        .doesNotHaveDuplicates();
  }
}
