package org.remora.apps.qualify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.Security;
import org.remora.socket.SocketProcess;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/**
 * Keeps the machines in step, over authenticated TCP links. All machines take the same steps, and
 * each gets the results of all. A step may last any time, because machines send heartbeats.
 */
final class Meeting implements AutoCloseable {
  static final ObjectMapper JSON =
      JsonMapper.builder().disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY).build();

  private static final int HEARTBEAT = -1;

  /** The last message. It says how many results the sender has sent, because links may reorder. */
  private static final int LEAVES = -2;

  private static final long HEARTBEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long POLL_MILLIS = 100;

  /** A step has failed. All machines throw this together, so they remain in step. */
  static final class StepException extends Exception {
    private static final long serialVersionUID = 1L;

    StepException(String message) {
      super(message);
    }
  }

  /** A machine is missing, so no further step is possible. */
  static final class AbsentException extends IOException {
    private static final long serialVersionUID = 1L;

    AbsentException(String message) {
      super(message);
    }
  }

  /** A step without a result. */
  interface Action {
    void run() throws Exception;
  }

  /** The messages of one machine. Guarded by the meeting. */
  private static final class Peer {
    final Map<Integer, byte[]> results = new HashMap<>();
    long heard = System.nanoTime();
    int leftAfter = Integer.MAX_VALUE;
    boolean hasCome;
    boolean hasRestarted;
  }

  private final List<Endpoint> addresses;
  private final List<Peer> peers;
  private final int waitSeconds;
  private final Node node;
  private final Links links;
  private int step;

  Meeting(int self, List<Endpoint> addresses, Security security, int waitSeconds)
      throws IOException {
    this.addresses = addresses;
    this.waitSeconds = waitSeconds;
    node = SocketProcess.of(self, new SocketProcess.Group(addresses, List.of()), security).start();
    peers = Stream.generate(Peer::new).limit(addresses.size()).toList();
    links = node.links(0, Value::toString);
    node.execute(() -> {
      links.onReceive(this::received);
      beat();
    });
  }

  private void beat() {
    send(HEARTBEAT, new byte[0]);
    node.clock().after(HEARTBEAT_NANOS, this::beat);
  }

  private void send(int kind, byte[] body) {
    Value message =
        Value.of(ByteBuffer.allocate(Integer.BYTES + body.length).putInt(kind).put(body).array());
    node.execute(() -> links.broadcast(message));
  }

  private synchronized void received(int from, Value message) {
    Peer peer = peers.get(from - 1);
    peer.heard = System.nanoTime();
    byte[] bytes = message.toBytes();
    int kind = bytes.length < 2 * Integer.BYTES ? HEARTBEAT : ByteBuffer.wrap(bytes).getInt();
    if (kind == LEAVES) {
      peer.leftAfter = ByteBuffer.wrap(bytes).getInt(Integer.BYTES);
    } else if (kind == 0 && peer.hasCome) {
      peer.hasRestarted = true;
    } else if (kind >= 0 && kind <= step) {
      // No machine is more than one step ahead, because it needs this machine's result.
      peer.hasCome = true;
      peer.results.put(kind, Arrays.copyOfRange(bytes, Integer.BYTES, bytes.length));
    }
    notifyAll();
  }

  /** Runs a step on all machines at once. Returns their results, in the order of their numbers. */
  <T> List<T> all(Class<T> type, Callable<T> work)
      throws IOException, InterruptedException, StepException {
    List<T> results = new ArrayList<>();
    for (JsonNode result : exchange(work)) {
      results.add(JSON.treeToValue(result, type));
    }
    return results;
  }

  /** Runs a step without a result on all machines at once. */
  void all(Action work) throws IOException, InterruptedException, StepException {
    exchange(() -> {
      work.run();
      return true;
    });
  }

  /** Runs a step on one machine while the others wait. */
  <T> T one(int machine, Class<T> type, Callable<T> work)
      throws IOException, InterruptedException, StepException {
    Callable<?> idle = () -> true;
    return JSON.treeToValue(exchange(machine == node.self() ? work : idle).get(machine - 1), type);
  }

  /** Whether a machine has ended the step that this machine is working on. */
  synchronized boolean hasEnded(int machine) throws AbsentException {
    return has(machine, step);
  }

  private List<JsonNode> exchange(Callable<?> work)
      throws IOException, InterruptedException, StepException {
    Map<String, Object> own;
    try {
      own = Map.of("result", work.call());
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      own = Map.of("failure", Objects.toString(e.getMessage(), e.toString()));
    }
    List<JsonNode> results = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (byte[] bytes : gather(JSON.writeValueAsBytes(own))) {
      JsonNode answer = JSON.readTree(bytes);
      results.add(answer.path("result"));
      if (answer.has("failure")) {
        failures.add("machine " + results.size() + ": " + answer.path("failure").asString());
      }
    }
    if (!failures.isEmpty()) {
      throw new StepException(String.join("; ", failures));
    }
    return results;
  }

  private synchronized List<byte[]> gather(byte[] own)
      throws AbsentException, InterruptedException {
    int current = step++;
    send(current, own);
    List<byte[]> all = new ArrayList<>();
    for (int machine = 1; machine <= peers.size(); machine++) {
      while (!has(machine, current)) {
        wait(POLL_MILLIS);
      }
      all.add(Objects.requireNonNull(peers.get(machine - 1).results.remove(current)));
    }
    return all;
  }

  private boolean has(int machine, int wanted) throws AbsentException {
    Peer peer = peers.get(machine - 1);
    String why;
    if (peer.results.containsKey(wanted)) {
      return true;
    } else if (peer.hasRestarted || peer.leftAfter <= wanted) {
      why = "was stopped; start 'remora qualify' again on all machines";
    } else if (System.nanoTime() - peer.heard < TimeUnit.SECONDS.toNanos(waitSeconds)) {
      return false;
    } else if (peer.hasCome) {
      why = "has been silent for " + waitSeconds + " s";
    } else {
      why =
          "did not show up within "
              + waitSeconds
              + " s; run 'remora qualify --number "
              + machine
              + "' there with the same group file, keys and --port, and check the firewall";
    }
    throw new AbsentException(
        "machine " + machine + " (" + addresses.get(machine - 1) + ") " + why);
  }

  /** Waits a little for the others to leave. Closing at once could drop this machine's result. */
  private synchronized void leave() throws InterruptedException {
    send(LEAVES, ByteBuffer.allocate(Integer.BYTES).putInt(step).array());
    long end = System.nanoTime() + LEAVE_NANOS;
    while (peers.stream().anyMatch(peer -> peer.hasCome && peer.leftAfter == Integer.MAX_VALUE)
        && System.nanoTime() - end < 0) {
      wait(POLL_MILLIS);
    }
  }

  @Override
  public void close() {
    try {
      leave();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      node.close();
    }
  }
}
