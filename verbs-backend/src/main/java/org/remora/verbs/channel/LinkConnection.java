package org.remora.verbs.channel;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.Backoff;
import org.remora.memory.remote.LinkDemand;
import org.remora.memory.remote.LinkInbox;
import org.remora.memory.remote.LinkOutbox;
import org.remora.memory.remote.Protocol;
import org.remora.verbs.channel.ChannelLinks.Settings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a connection between two processes. The connection carries a handshake first, and then
 * the messages of the processes. Callers must hold the lock of the {@link ChannelLinks} that owns
 * this object.
 *
 * <pre>
 *   connecting end         accepting end
 *     HELLO            →
 *                      ←     HELLO
 *     PROOF            →     verifies it
 *     verifies it      ←     PROOF
 *   then each end sends its messages, from the first message that the peer has not received
 * </pre>
 *
 * <p>A HELLO names its sender. A PROOF authenticates its sender, and is computed from both HELLOs.
 * A HELLO of another {@link Protocol} is answered with the protocol of this end only.
 *
 * <p>Each start of a process is a {@link Run}. Two runs of the peer can be alive at once, for
 * example if the older run was only paused. Suppose that the newer run has already connected to
 * this process. In a handshake with the older run, this end then sends REPLACED in place of its
 * PROOF, and waits for the older run to close the connection.
 *
 * <p>If both HELLOs say that their senders check logs, each end sends LOG next, and the proofs
 * cover both identities. Ends whose identities differ exchange their proofs, and then disconnect.
 * They do not look at each other's runs, so a process of another log neither replaces nor refuses a
 * run.
 */
final class LinkConnection {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelLinks.class);

  /** The arguments of {@link ChannelLinks#checkLog}. */
  record Logs(LongSupplier own, BiConsumer<Integer, Long> met) {}

  /** A message for the process, and the receive buffer that it occupies until then. */
  record Delivery(LinkMessage.Data data, int from, ReceivedMessage lent) {}

  final RdmaChannel channel;
  private final ChannelLinks links;
  private final boolean connecting;

  /** The number of the peer; 0 at the accepting end until the peer's HELLO has arrived. */
  int peer;

  /** The deadline of the handshake, in terms of {@link System#nanoTime}. */
  final long deadlineNanos;

  private LinkMessage.@Nullable Hello own;
  private LinkMessage.@Nullable Hello theirs;
  private LinkMessage.@Nullable Log ownLog;
  private LinkMessage.@Nullable Log theirLog;
  private boolean proved;

  /** Whether this end has refused the protocol, the run or the log of the peer. */
  private boolean refused;

  private @Nullable ByteBuffer rest;

  /** Messages other than DATA. They are written first. */
  private final Queue<ByteBuffer> small = new ArrayDeque<>();

  LinkConnection(ChannelLinks links, RdmaChannel channel, int peer, long deadlineNanos) {
    this.links = links;
    this.channel = channel;
    this.peer = peer;
    this.deadlineNanos = deadlineNanos;
    connecting = peer != 0;
  }

  /** The run of the peer; valid once it is authenticated. */
  Run run() {
    return theirs == null ? Run.NONE : theirs.run();
  }

  /** Serves this connection when it is ready; returns the reason to drop it, or null. */
  @Nullable String serve(List<Delivery> deliveries) throws IOException {
    if (!channel.isOpen()) {
      return null;
    }
    if (!channel.isConnected()) {
      if (channel.finishConnect()) {
        channel.key().interestOps(RdmaSelectionKey.OP_READ);
        connected();
        await(flushSmall());
      }
      return null;
    }
    for (ReceivedMessage next = channel.read(); next != null; next = channel.read()) {
      LinkMessage message = LinkMessage.decode(next.toBytes());
      boolean keeps = false;
      String problem = null;
      if (message == null) {
        problem = "the peer sent a malformed message";
      } else if (!proved) {
        problem = greeting(message);
      } else if (message instanceof LinkMessage.Data data) {
        if (!links.outboxOf(peer).acknowledged(data.received())) {
          problem = "the peer acknowledged messages that were never sent";
        } else {
          LinkInbox.Arrival arrival =
              links.inboxOf(peer).arrived(data.sequence(), data.payload().length());
          if (arrival == LinkInbox.Arrival.NEXT) {
            deliveries.add(new Delivery(data, peer, next));
            keeps = true;
          } else if (arrival == LinkInbox.Arrival.GAP) {
            problem = "the peer skipped sequence numbers";
          }
        }
      } else if (!(message instanceof LinkMessage.Ack ack)
          || !links.outboxOf(peer).acknowledged(ack.received())) {
        problem = "the peer sent an unexpected message or an invalid acknowledgement";
      }
      if (!keeps) {
        next.close();
      }
      if (problem != null) {
        return problem;
      }
    }
    Ending ending = channel.ending();
    if (ending != null) {
      return ending.reason();
    }
    if (proved) {
      links.flushTo(peer);
    } else {
      await(flushSmall());
    }
    return null;
  }

  /** Sets the interest: always in messages, and in writing unless everything was written. */
  void await(boolean all) {
    RdmaSelectionKey key = channel.key();
    int interest =
        all ? RdmaSelectionKey.OP_READ : RdmaSelectionKey.OP_READ | RdmaSelectionKey.OP_WRITE;
    if (key.interestOps() != interest) {
      key.interestOps(interest);
    }
  }

  /** Called when the channel is connected. The connecting end sends first. */
  void connected() throws IOException {
    if (connecting) {
      sayHello();
    }
  }

  private void sayHello() throws IOException {
    LinkMessage.Hello hello =
        LinkMessage.Hello.of(links.self(), peer, links.currentRun(), links.logs != null);
    own = hello;
    put(hello.encode());
  }

  private void sayProof() throws IOException {
    Value proof = links.prove(transcript(connecting));
    long received = links.inboxOf(peer).receivedOf(run().session());
    put(new LinkMessage.Proof(proof, received, links.outboxOf(peer).first()).encode());
  }

  /** Refuses the run of the peer if a newer one was admitted; returns whether it did. */
  private boolean refuses() throws IOException {
    LinkInbox inbox = links.inboxOf(peer);
    if (!Objects.equals(ownLog, theirLog) || !inbox.refuses(run())) {
      return false;
    }
    Run newest = inbox.run();
    refused = true;
    Value proof = links.prove(Authentication.refusal(transcript(connecting), newest.epoch()));
    put(new LinkMessage.Replaced(proof, newest.epoch()).encode());
    return true;
  }

  private Value transcript(boolean ofConnecting) {
    LinkMessage.Hello here = Objects.requireNonNull(own);
    LinkMessage.Hello there = Objects.requireNonNull(theirs);
    Value hellos =
        LinkMessage.transcript(ofConnecting, connecting ? here : there, connecting ? there : here);
    if (ownLog == null || theirLog == null) {
      return hellos;
    }
    return new ValueWriter()
        .putBytes(hellos)
        .putBytes((connecting ? ownLog : theirLog).encode())
        .putBytes((connecting ? theirLog : ownLog).encode())
        .toValue();
  }

  /** Whether the authenticated peer has named another identity than this end. */
  private boolean isOfOtherLog() {
    Logs logs = links.logs;
    if (logs == null || ownLog == null || theirLog == null) {
      return false;
    }
    long here = ownLog.identity();
    long there = theirLog.identity();
    if (connecting) {
      // Only this end knows that the peer is at the address of that process. Otherwise a process
      // of another group could make a member look foreign.
      logs.met().accept(peer, there);
    } else if (!LogIdentity.admits(here, there)
        && !LogIdentity.admits(there, here)
        && links.throttle.isDue(peer)) {
      LOG.warn(
          "process {} refuses process {}: it belongs to {}, but this process to {}",
          links.self(),
          peer,
          LogIdentity.describe(there),
          LogIdentity.describe(here));
    }
    return here != there;
  }

  private void put(Value message) throws IOException {
    if (channel.messageBytesMax() < links.settings().channels().messageBytesMax()) {
      throw new IOException("the peer's limit on the message size is lower than ours");
    }
    small.add(message.asBuffer());
    flushSmall();
  }

  /** Writes the pending messages other than DATA; returns whether all were written. */
  boolean flushSmall() throws IOException {
    while (!small.isEmpty()) {
      if (!channel.write(small.element())) {
        return false;
      }
      small.remove();
    }
    return true;
  }

  /**
   * Handles one message of the handshake.
   *
   * @return the problem with it, or null
   */
  @Nullable String greeting(LinkMessage message) throws IOException {
    if (refused) {
      return "the peer kept sending after its handshake was rejected";
    }
    boolean awaitsLog = ownLog != null && theirLog == null;
    boolean awaitsProof = theirs != null && !awaitsLog;
    return switch (message) {
      case LinkMessage.OtherProtocol(Protocol other) when theirs == null && !other.isSpoken() ->
          take(other);
      case LinkMessage.Hello hello when theirs == null -> take(hello);
      case LinkMessage.Log log when awaitsLog -> take(log);
      case LinkMessage.Replaced replaced when awaitsProof -> take(replaced);
      case LinkMessage.Proof proof when awaitsProof -> take(proof);
      default -> "the peer sent an unexpected message during the handshake";
    };
  }

  private @Nullable String take(Protocol other) throws IOException {
    if (links.throttle.isDue("protocol of " + peer)) {
      LOG.warn(
          "process {} has no link to {}: {}",
          links.self(),
          connecting ? "process " + peer : "a process that connects",
          other.mismatch());
    }
    if (connecting) {
      return "the peer speaks another protocol";
    }
    refused = true; // This end stays, so that its answer arrives.
    put(new LinkMessage.OtherProtocol(Protocol.CURRENT).encode());
    return null;
  }

  private @Nullable String take(LinkMessage.Hello hello) throws IOException {
    boolean mine = hello.to() == links.self() && hello.from() != links.self();
    boolean known = hello.from() >= 1 && hello.from() <= links.processes();
    if (!mine || !known || (connecting && hello.from() != peer)) {
      return "received an unexpected HELLO from process " + hello.from() + " to " + hello.to();
    }
    theirs = hello;
    if (!connecting) {
      peer = hello.from();
      sayHello();
    }
    Logs logs = links.logs;
    if (logs != null && hello.checksLog()) {
      LinkMessage.Log log = new LinkMessage.Log(logs.own().getAsLong());
      ownLog = log;
      put(log.encode());
    } else if (connecting && !refuses()) {
      sayProof();
    }
    return null;
  }

  private @Nullable String take(LinkMessage.Log log) throws IOException {
    theirLog = log;
    if (connecting && !refuses()) {
      sayProof();
    }
    return null;
  }

  private String take(LinkMessage.Replaced replaced) {
    Value refusal = Authentication.refusal(transcript(!connecting), replaced.epoch());
    if (!links.verify(peer, refusal, replaced.proof())) {
      return "the peer failed to authenticate as process " + peer;
    }
    links.refusedBy(peer);
    return "the peer refuses this process: a newer instance of this process has connected";
  }

  private @Nullable String take(LinkMessage.Proof proof) throws IOException {
    if (!links.verify(peer, transcript(!connecting), proof.proof())) {
      return "the peer failed to authenticate as process " + peer;
    }
    if (refuses()) {
      return null;
    }
    if (!connecting) {
      sayProof();
    }
    if (isOfOtherLog()) {
      refused = true; // the accepting end stays, so that its proof arrives
      return connecting ? "the peer belongs to another log" : null;
    }
    proved = true;
    if (channel instanceof ChannelCore core) {
      core.trusted = true;
    }
    return links.proved(this, proof) ? null : "the peer acknowledged messages that were never sent";
  }

  /** Writes all pending messages; returns whether all were written. */
  boolean flush(LinkOutbox outbox, long received) throws IOException {
    if (!flushSmall()) {
      return false;
    }
    while (true) {
      ByteBuffer next = rest;
      if (next == null) {
        LinkOutbox.Message message = outbox.poll();
        if (message == null) {
          return true;
        }
        next =
            new LinkMessage.Data(received, message.number(), message.channel(), message.payload())
                .encode();
      }
      rest = next;
      if (!channel.write(next)) {
        return false;
      }
      rest = null;
    }
  }

  /** Sends an ACK after everything flushed so far; returns whether it was written. */
  boolean acknowledge(long received) throws IOException {
    small.add(new LinkMessage.Ack(received).encode().asBuffer());
    return flushSmall();
  }

  /** The state that {@link ChannelLinks} keep for one other process. */
  static final class LinkPeer {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelLinks.class);

    /**
     * Messages received from a peer between two ACKs to it. DATA carries an acknowledgement as
     * well.
     */
    private static final int ACKNOWLEDGE_EVERY = 32;

    /**
     * An ACK is due earlier if these messages take more than this part of {@link
     * Settings#bytesMax}. Otherwise large messages to a live peer that sends nothing itself could
     * reach the limit, and all further ones would be dropped.
     */
    private static final int ACKNOWLEDGED_PART = 8;

    private static final int RETRY_DOUBLINGS_MAX = 6;

    final LinkOutbox outbox;
    final LinkInbox inbox;
    final Backoff backoff;

    /** Null for a standing link. */
    @Nullable LinkDemand demand;

    /** When the connection was made, or has last brought a message. */
    long heardAt;

    volatile @Nullable LinkConnection connection;

    /** The connection attempt in progress, if this end makes the connection. */
    @Nullable LinkConnection attempt;

    /** When the last connection ended; before the first, when the links were opened. */
    volatile long lostAt = System.nanoTime();

    /** The earliest time of the next connection attempt. */
    long retryAt = lostAt;

    /** Whether this end makes no connections to the peer. */
    boolean isDisconnected;

    /** Whether the links' thread has to close the connections to a former address. */
    boolean hasMoved;

    LinkPeer(int self, int number, Settings settings) {
      outbox = new LinkOutbox(self, number, settings.bytesMax(), LOG::warn);
      inbox = new LinkInbox(ACKNOWLEDGE_EVERY, settings.bytesMax() / ACKNOWLEDGED_PART + 1);
      long retryNanos = TimeUnit.MILLISECONDS.toNanos(settings.retryMillis());
      backoff =
          new Backoff(
              retryNanos, retryNanos << RETRY_DOUBLINGS_MAX, new SplittableRandom()::nextLong);
    }
  }
}
