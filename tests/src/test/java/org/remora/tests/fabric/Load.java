package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.fabric.Messages.FOREVER;
import static org.remora.tests.fabric.Messages.NEWEST;
import static org.remora.tests.fabric.Messages.range;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BroadcastResponse;
import org.hyperledger.fabric.protos.orderer.DeliverResponse;

/**
 * A writer and a reader at each of some correct orderers, which continue through restarts. Records
 * each envelope that got 200 and each block that was shown.
 */
final class Load implements AutoCloseable {
  private static final long PAUSE_MILLIS = 50;

  /** The envelopes that a writer sends at once. */
  private static final int BURST = 3;

  /** Writers rest after so many more envelopes. Otherwise a slow machine would get a long chain. */
  private static final int ALLOWANCE = 60;

  private final Channel channel;
  private final List<Client> orderers;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> tasks = new ArrayList<>();
  private final Queue<Envelope> acknowledged = new ConcurrentLinkedQueue<>();
  private final Map<Client, AtomicInteger> counts = new ConcurrentHashMap<>();
  private final Map<Client, Integer> limits = new ConcurrentHashMap<>();
  private final Map<Long, BlockHeader> shown = new ConcurrentHashMap<>();

  Load(Channel channel, List<Client> orderers) {
    this.channel = channel;
    this.orderers = orderers;
    for (Client orderer : orderers) {
      counts.put(orderer, new AtomicInteger());
      repeat(() -> write(orderer));
      repeat(() -> read(orderer));
    }
  }

  private void repeat(Callable<Void> step) {
    Callable<Void> loop =
        () -> {
          while (true) {
            step.call();
            Thread.sleep(PAUSE_MILLIS);
          }
        };
    tasks.add(threads.submit(loop));
  }

  private Void write(Client orderer) throws InterruptedException {
    if (counts.get(orderer).get() >= limits.getOrDefault(orderer, 0)) {
      return null;
    }
    List<Envelope> sent = channel.transactions(BURST);
    List<BroadcastResponse> answers = orderer.broadcast(sent);
    for (int i = 0; i < answers.size(); i++) {
      BroadcastResponse answer = answers.get(i);
      if (answer.getStatus() == Status.SUCCESS) {
        acknowledged.add(sent.get(i));
        counts.get(orderer).incrementAndGet();
      } else {
        // After a 4xx, a peer's gateway gives the transaction up.
        assertThat(answer.getStatus()).as(answer.getInfo()).isEqualTo(Status.SERVICE_UNAVAILABLE);
      }
    }
    return null;
  }

  private Void read(Client orderer) throws InterruptedException {
    try (var call = orderer.follow(channel.seek(range(NEWEST, FOREVER)))) {
      for (Optional<DeliverResponse> answer = call.next();
          answer.filter(DeliverResponse::hasBlock).isPresent();
          answer = call.next()) {
        BlockHeader header = answer.get().getBlock().getHeader();
        assertThat(shown.computeIfAbsent(header.getNumber(), number -> header))
            .as("the header that was first shown under this number")
            .isEqualTo(header);
      }
    }
    return null;
  }

  /**
   * Waits until each of these orderers has accepted more envelopes, and a new block was shown. All
   * writers are busy when it returns.
   */
  void awaitProgress(List<Client> at) throws InterruptedException, ExecutionException {
    for (Client orderer : at) {
      int before = counts.get(orderer).get();
      allowMore();
      awaitCount(
          "envelopes that orderer " + (channel.orderers().indexOf(orderer) + 1) + " accepts",
          counts.get(orderer)::get,
          before + 2 * BURST);
    }
    int blocks = shown.size();
    allowMore();
    awaitCount("blocks", shown::size, blocks + 1);
    allowMore();
  }

  int acknowledged() {
    return acknowledged.size();
  }

  private void allowMore() {
    counts.forEach((orderer, count) -> limits.put(orderer, count.get() + ALLOWANCE));
  }

  private void awaitCount(String what, Callable<Integer> count, int wanted) {
    await(wanted + " " + what)
        .within(Client.TIMEOUT)
        .until(
            () -> {
              rethrowFailures();
              return count.call();
            },
            seen -> seen >= wanted);
  }

  private void rethrowFailures() throws InterruptedException, ExecutionException {
    for (Future<?> task : tasks) {
      if (task.isDone()) {
        task.get();
      }
    }
  }

  /**
   * Stops, and verifies that the orderers have one valid chain. It must hold each acknowledged
   * envelope exactly once, and each block that was shown. Returns that chain.
   */
  List<Block> verify()
      throws InterruptedException, ExecutionException, IOException, GeneralSecurityException {
    rethrowFailures();
    close();
    List<Envelope> expected = List.copyOf(acknowledged);
    Map<Long, BlockHeader> headers = Map.copyOf(shown);
    long last = channel.awaitBlocksWith(orderers.get(0), 0, expected).size() - 1L;
    for (long number : headers.keySet()) {
      last = Math.max(last, number);
    }
    List<Block> chain = channel.commonChain(orderers, last);
    headers.forEach(
        (number, header) -> assertThat(chain.get(number.intValue()).getHeader()).isEqualTo(header));
    List<ByteString> envelopes = ProtocolChecks.envelopes(chain);
    assertThat(envelopes.stream().distinct().count())
        .as("the number of distinct envelopes")
        .isEqualTo(envelopes.size());
    return chain;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
