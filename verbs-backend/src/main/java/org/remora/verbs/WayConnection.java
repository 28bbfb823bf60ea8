package org.remora.verbs;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.Authentication;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.ReceiveRequest;

/**
 * Sets up and holds one RDMA connection from a process to a memory host. Events of the RDMA
 * connection manager (rdma_cm) advance the setup step by step, so no thread waits for a host that
 * does not answer. A closed connection is never reused; the next connection is a new object.
 */
final class WayConnection {
  private static final int STEP_MILLIS_MAX = 5_000;
  private static final int SENDS = 128;
  static final int INLINE = 128;

  /** So many answers to notices can arrive at once. Further ones wait in the host's card. */
  private static final int ANSWERS = 16;

  /** The event that is awaited next. */
  private enum Step {
    ADDRESS,
    ROUTE,
    ACCEPTANCE,
    /** The host's proof, which it sends after it has verified that of the process. */
    PROOF,
    /** Only the end of the connection. */
    ESTABLISHED
  }

  private final Connections connections;
  private final int owner;
  private final int generation;
  private final Tuning tuning;
  private final Handshake.Hello hello;
  private final int member;
  private final PeerAuthentication authentication;
  private Handshake.@Nullable Challenge challenge;
  private final long id;
  private Step step = Step.ADDRESS;
  private @Nullable QueuePair control;
  private @Nullable QueuePair data;
  private @Nullable Mailbox mailbox;
  private @Nullable ReceiveRequest answer;
  private int inlineMax;

  /** The identity in this end's proof; null if it checks no logs. */
  private @Nullable Long named;

  /** The identity in the host's proof; null likewise. */
  private @Nullable Long hostLog;

  /** The host refuses this run of the process, because it has admitted a newer one. */
  static final class ReplacedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The epoch of the newer run. */
    final long epoch;

    private ReplacedException(long epoch) {
      super("the memory host refuses this process: a newer instance of this process has connected");
      this.epoch = epoch;
    }
  }

  /**
   * Starts to connect.
   *
   * @param from the address of the process's card
   * @param hello the greeting to the host
   * @param member the group member that the host must prove to be
   * @param owner names the connection in the numbers of work requests
   * @param generation marks the work requests of its messages
   */
  WayConnection(
      Connections connections,
      InetAddress from,
      InetSocketAddress host,
      Handshake.Hello hello,
      int member,
      PeerAuthentication authentication,
      int owner,
      int generation,
      Tuning tuning)
      throws IOException {
    this.connections = connections;
    this.hello = hello;
    this.member = member;
    this.authentication = authentication;
    this.owner = owner;
    this.generation = generation;
    this.tuning = tuning;
    id = connections.resolveAddress(from, host, STEP_MILLIS_MAX);
  }

  /**
   * Takes the next step after an event.
   *
   * @param log the identity of the process's log; null if it checks none
   * @throws IOException if the event ends the connection, or the step fails
   */
  void advance(
      ConnectionEvent event, ProtectionDomain domain, CompletionQueue queue, @Nullable Long log)
      throws IOException {
    ConnectionEvent.Type type = event.type();
    if (type == ConnectionEvent.Type.TIMEWAIT_EXIT || type == ConnectionEvent.Type.ADDRESS_CHANGE) {
      return;
    }
    if (step == Step.ADDRESS && type == ConnectionEvent.Type.ADDRESS_RESOLVED) {
      step = Step.ROUTE;
      connections.resolveRoute(id, STEP_MILLIS_MAX);
      return;
    }
    if (step == Step.ROUTE && type == ConnectionEvent.Type.ROUTE_RESOLVED) {
      step = Step.ACCEPTANCE;
      QueuePair pair = QueuePair.ofConnection(id, domain, queue, Mailbox.SLOTS, Mailbox.SLOTS, 0);
      control = pair;
      Mailbox made = new Mailbox(domain, pair, owner, generation, false);
      mailbox = made;
      made.postAll();
      renewData(domain, queue);
      connections.connect(id, pair, hello.encode());
      return;
    }
    if (step == Step.ACCEPTANCE && type == ConnectionEvent.Type.ESTABLISHED) {
      step = Step.PROOF;
      challenge = Handshake.challenge(event.privateData());
      if (challenge == null) {
        throw new IOException("the peer is not a memory host");
      }
      named = log;
      ByteBuffer out = Handshake.putLog(ByteBuffer.allocate(HostMessages.BYTES_MAX), named);
      Handshake.put(out, Handshake.PROVE, authentication.prove(transcript(true)));
      mailbox().send(out.flip());
      return;
    }
    if (type == ConnectionEvent.Type.REJECTED) {
      String why = Handshake.refusal(event.privateData(), hello);
      if (why != null) {
        throw new IOException(why);
      }
    }
    throw new IOException(
        step == Step.PROOF && type == ConnectionEvent.Type.DISCONNECTED
            ? "the host did not accept the authentication of process " + hello.process()
            : "the RDMA connection manager reported " + type + " with status " + event.status());
  }

  /**
   * Creates the queue pair for reads and writes, in place of the previous one. After this, no
   * answer to an earlier request is written to this side's memory. A reset would not do: Intel's
   * E810 cannot connect a queue pair twice.
   */
  void renewData(ProtectionDomain domain, CompletionQueue queue) throws IOException {
    if (data != null) {
      data.close();
    }
    // The last read may add one request for its stamps.
    QueuePair made = QueuePair.createWithInline(domain, queue, SENDS + 1, ANSWERS, INLINE);
    data = made;
    inlineMax = made.inlineMax();
  }

  /** Lets the connected {@link #data()} receive answers to notices, marked with a generation. */
  void expectAnswers(int ofData) throws IOException {
    answer = new ReceiveRequest(WorkId.of(WorkId.STORED, owner, ofData, 0), 0, 0, 0);
    for (int i = 0; i < ANSWERS; i++) {
      expectAnswer();
    }
  }

  /** Makes room for one more answer. */
  void expectAnswer() throws IOException {
    data().receive(Objects.requireNonNull(answer));
  }

  private Value transcript(boolean ofProcess) throws IOException {
    QueuePair pair = Objects.requireNonNull(control);
    return Handshake.withLog(
        Handshake.transcript(
            ofProcess, hello, Objects.requireNonNull(challenge), pair.number(), pair.peerNumber()),
        named);
  }

  /**
   * Handles the host's first message. The connection is established only if it holds a valid proof,
   * and the host admits the process's log.
   *
   * @throws ReplacedException if the host proves that it refuses this run of the process
   * @throws IOException if the proof is invalid
   * @throws java.nio.BufferUnderflowException if the message is too short
   * @throws IllegalArgumentException if it is a message of another kind
   */
  void proven(ByteBuffer message) throws IOException {
    Long theirs = Handshake.takeLog(message);
    boolean refused = message.get(message.position()) == Handshake.REPLACED;
    long epoch = refused ? message.position(message.position() + 1).getLong() : 0;
    Value proof = Handshake.take(message, Handshake.PROVEN);
    Value transcript = Handshake.withLog(transcript(false), theirs);
    if (step != Step.PROOF
        || (theirs == null) != (named == null)
        || !authentication.verify(
            member, refused ? Authentication.refusal(transcript, epoch) : transcript, proof)) {
      throw new IOException("the host failed to authenticate as memory " + hello.memory());
    }
    if (refused) {
      throw new ReplacedException(epoch);
    }
    hostLog = theirs;
    if (theirs == null || named == null || LogIdentity.admits(theirs, named)) {
      step = Step.ESTABLISHED;
    }
  }

  @Nullable Long named() {
    return named;
  }

  @Nullable Long hostLog() {
    return hostLog;
  }

  /** Identifies this run of the host; once established. */
  long incarnation() {
    return Objects.requireNonNull(challenge).incarnation();
  }

  /** The number of the memory. */
  int memory() {
    return hello.memory();
  }

  long id() {
    return id;
  }

  boolean isEstablished() {
    return step == Step.ESTABLISHED;
  }

  int generation() {
    return generation;
  }

  /** Connects {@link #data()} to the host's queue pair, which answers so many reads at once. */
  void connectData(int pairNumber, int hostSequence, int sequence, int reads) throws IOException {
    int timeout = tuning.prepare(data());
    data().restart(id, Access.NONE, pairNumber, hostSequence, sequence, timeout, reads);
  }

  /**
   * The time without a completion after which a queue pair counts as stuck. The card's retries end
   * far earlier.
   */
  long stillSecondsMax() {
    return 30 + TimeUnit.NANOSECONDS.toSeconds(32 * tuning.resendNanos());
  }

  /** The most one-sided operations that may be posted at once. */
  static int sendsMax() {
    return SENDS;
  }

  /** The queue pair for reads and writes; once established. */
  QueuePair data() {
    return Objects.requireNonNull(data);
  }

  /** The messages of this connection; once accepted. */
  Mailbox mailbox() {
    return Objects.requireNonNull(mailbox);
  }

  /** The most bytes of inline data that a write may carry. */
  int inlineMax() {
    return inlineMax;
  }

  /**
   * Releases everything. After this, nothing is sent, and no answer to an earlier request is
   * written to this side's memory.
   *
   * @throws IOException if the kernel refuses: then neither is guaranteed
   */
  void close() throws IOException {
    if (data != null) {
      data.close();
    }
    connections.destroy(id, control);
    if (mailbox != null) {
      mailbox.close();
    }
  }
}
