package org.remora.verbs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.LegalChange;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.remote.Authentication;
import org.remora.verbs.access.LocalRegions;
import org.remora.verbs.access.Registrations;
import org.remora.verbs.access.Revocation;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.RegisteredMemory;

/**
 * A memory host's end of the connection from one process. Once authenticated, the process gets its
 * own protection domain, a queue pair for reads and writes, and a key to each region that it has
 * rights to. Used only on the host's event loop.
 */
final class HostPeer implements AutoCloseable {
  private final Connections connections;
  private final Card card;
  private final CompletionQueue queue;
  private final HostedRegions regions;
  private final HostJournal journal;
  private final @Nullable NoticeServer notices;
  private final Handshake.Hello hello;
  private final Handshake.Challenge challenge;
  private final ProtectionDomain domain;
  private final Registrations registrar;
  private final QueuePair control;
  private final ByteBuffer out = ByteBuffer.allocate(HostMessages.BYTES_MAX);

  /** The registration of a region for this process, and its number. */
  private record Key(RegisteredMemory memory, int number) {}

  /** The process that the peer claims to be. */
  final int process;

  final long id;
  final int generation;
  final Mailbox mailbox;

  /** For reads and writes; null until the peer is authenticated. */
  private @Nullable QueuePair data;

  /** The owner of that queue pair if the host takes notices; else null. */
  private NoticeServer.@Nullable Sender sender;

  /** Ends this connection; for any thread. */
  private final Consumer<Exception> drop;

  /** How many notices of the process may be unanswered; 0 if the host takes none. */
  private int window;

  /** A message in a receive buffer of the mailbox. */
  record Received(int slot, int bytes) {}

  /** The messages that wait for the {@link OpenPace}, in order. */
  final ArrayDeque<Received> inbox = new ArrayDeque<>();

  /** The regions registered for the process, each with the rights that it has. */
  private final Map<Integer, Key> keys = new HashMap<>();

  /** The process's shares of regions with a fence, registered for writing. */
  private final Map<Integer, RegisteredMemory> shares = new HashMap<>();

  private int registrations;

  /** The regions that the process polls without the card; null if it may not. */
  private @Nullable LocalRegions shown;

  /** The geometries last sent to the process, by region. */
  private final Map<Integer, Geometry> told = new HashMap<>();

  /** Ends the connection unless it is authenticated in time. */
  private Clock.@Nullable Timer patience;

  /**
   * Whether the process has asked for its queue pair for reads and writes. No region is described
   * to it before.
   */
  private boolean opened;

  /**
   * Whether the host has refused the run or the log of the process. Nothing more is read from it.
   */
  private boolean refused;

  /**
   * Whether the process took its messages too slowly, so that the definition of a region timed out.
   */
  private boolean slow;

  /**
   * Creates the peer for a connection request.
   *
   * @param incarnation identifies this run of the memory
   * @param generation marks its work requests
   */
  HostPeer(
      Connections connections,
      Card card,
      CompletionQueue queue,
      HostedRegions regions,
      HostJournal journal,
      @Nullable NoticeServer notices,
      BiConsumer<HostPeer, Exception> drop,
      Function<ProtectionDomain, Registrations> registrars,
      Handshake.Hello hello,
      long incarnation,
      long id,
      int generation)
      throws IOException {
    this.connections = connections;
    this.card = card;
    this.queue = queue;
    this.regions = regions;
    this.journal = journal;
    this.notices = notices;
    this.drop = why -> drop.accept(this, why);
    this.hello = hello;
    this.process = hello.process();
    this.id = id;
    this.generation = generation;
    challenge = new Handshake.Challenge(incarnation, Authentication.nonce());
    domain = ProtectionDomain.of(card);
    registrar = registrars.apply(domain);
    QueuePair made = null;
    try {
      made = QueuePair.create(domain, queue, Mailbox.SLOTS, Mailbox.SLOTS, 0);
      mailbox = new Mailbox(domain, made, process, generation, true);
    } catch (IOException e) {
      // Otherwise, repeated connection attempts would exhaust the card for good.
      if (made != null) {
        made.close();
      }
      domain.close();
      throw e;
    }
    control = made;
  }

  /** Accepts the connection. So far the process can only use it to authenticate. */
  void accept(Clock.Timer untilProven) throws IOException {
    patience = untilProven;
    connections.prepare(id, control, Access.NONE);
    mailbox.postAll();
    connections.accept(id, control, challenge.encode());
  }

  /** Whether the peer is authenticated. */
  boolean isProven() {
    return data != null;
  }

  /** The run that the process claims to be. */
  Run run() {
    return hello.run();
  }

  /** Whether the host has refused the run of the process. */
  boolean isRefused() {
    return refused;
  }

  /**
   * Refuses the run of the process. The connection stays until the process ends it, or its time
   * limit does: the process could miss the message if the host ended it now.
   *
   * @param epoch that of the newer run
   * @param proof the host's proof over {@link Authentication#refusal}
   * @param log the identity of the memory; null if the process has named none
   */
  void refuse(long epoch, Value proof, @Nullable Long log) throws IOException {
    refused = true;
    Handshake.putLog(out.clear(), log).put(Handshake.REPLACED).putLong(epoch);
    Handshake.put(out, Handshake.PROVEN, proof);
    send(out.flip());
  }

  /** As {@link #refuse}, because the memory belongs to another log. */
  void refuseLog(Value proof, long log) throws IOException {
    refused = true;
    Handshake.put(Handshake.putLog(out.clear(), log), Handshake.PROVEN, proof);
    send(out.flip());
  }

  /** Answers {@link HostMessages#LOG}. */
  void name(long log) throws IOException {
    send(Handshake.putLog(out.clear(), log).flip());
  }

  /** The transcript that one end of this connection proves its identity over. */
  Value transcript(boolean ofProcess) throws IOException {
    return Handshake.transcript(
        ofProcess, hello, challenge, control.peerNumber(), control.number());
  }

  /**
   * Called when the peer is authenticated. Creates its queue pair for reads and writes, not
   * connected yet, and sends the host's own proof.
   */
  void proven(Value proof, @Nullable Long log) throws IOException {
    createData();
    Handshake.put(Handshake.putLog(out.clear(), log), Handshake.PROVEN, proof);
    send(out.flip());
  }

  private void createData() throws IOException {
    sender = notices == null ? null : notices.new Sender(domain, drop);
    data = sender == null ? QueuePair.create(domain, queue, 1, 1, 0) : sender.pair;
  }

  private void closeData() throws IOException {
    if (sender == null) {
      data().close();
    } else {
      sender.close();
    }
  }

  /** Connects a new queue pair for reads and writes: not every card can connect one twice. */
  void open(int pairNumber, int sequence, int own, Tuning tuning) throws IOException {
    if (opened) {
      // From here on, nothing that was sent to the previous queue pair takes effect.
      closeData();
      createData();
    }
    QueuePair pair = data();
    pair.restart(id, Access.REMOTE_ALL, pairNumber, sequence, own, tuning.prepare(pair));
    if (notices != null) {
      Objects.requireNonNull(sender).open();
      window = notices.window;
    }
    opened = true;
    tellWhatChanged();
    out.clear();
    out.put(HostMessages.OPENED).putInt(pair.number()).putInt(own).putInt(sequence);
    out.putInt(card.readsMax()).put(journal.persistence().code).putLong(journal.start);
    out.putLong(shown == null ? 0 : shown.token());
    send(out.putInt(window).flip());
  }

  boolean placesInOrder() throws IOException {
    return data().placesInOrder();
  }

  /** Lets the process poll without the card, if it is in this JVM. */
  void showRegions() {
    shown = LocalRegions.open();
  }

  private QueuePair data() {
    return Objects.requireNonNull(data);
  }

  /** Resets the queue pair for reads and writes, which ends everything in flight there. */
  void breakWay() throws IOException {
    data().reset();
  }

  // Messages to the process.

  /** Safety: no message may show a change that a restart of the host would undo. */
  private void send(ByteBuffer message) throws IOException {
    journal.settle();
    mailbox.send(message);
  }

  boolean isOpened() {
    return opened;
  }

  /** Whether the definition of a region has to wait for this process to take its messages. */
  boolean isAwaited() {
    return opened && !slow && !mailbox.isIdle();
  }

  /**
   * Called when a definition has timed out because of this process. No definition waits for it
   * again until it has taken all of its messages.
   */
  void keptWaiting() {
    slow = true;
  }

  /** Called when the process has taken a message. */
  void sent(int slot) throws IOException {
    mailbox.sent(slot);
    slow &= !mailbox.isIdle();
  }

  /** The number of regions described to the process. */
  int toldCount() {
    return told.size();
  }

  /** The geometry of a region for this process, with a key if it has rights to the region. */
  private Geometry geometry(int number) throws IOException {
    HostedRegions.Hosted hosted = regions.get(number);
    if (hosted == null) {
      return Geometry.none(number);
    }
    int rights = hosted.rights(process);
    Geometry.Fence fence = null;
    if (hosted.isFenced()) {
      int count = hosted.share(process);
      RegisteredMemory share = shares.get(number);
      fence =
          new Geometry.Fence(
              hosted.epoch(), (process - 1) * count, count, share == null ? 0 : share.remoteKey());
    } else if (rights != 0 && !keys.containsKey(number)) {
      register(hosted, rights);
    }
    Key key = keys.get(number);
    int flags = window == 0 ? 0 : hosted.noticeFlags(process);
    return new Geometry(
        number,
        hosted.region.registers(),
        hosted.region.registerBytes(),
        hosted.region.words(),
        key == null ? 0 : key.memory.address(),
        key == null ? 0 : key.memory.remoteKey(),
        key == null ? 0 : key.number,
        rights | flags | (regions.atomics() ? 0 : Geometry.PLAIN),
        window == 0 ? 0 : hosted.base,
        fence);
  }

  private void register(HostedRegions.Hosted hosted, int rights) throws IOException {
    boolean changes = !(hosted.region.legalChange() instanceof LegalChange.Never);
    RegisteredMemory memory =
        registrar.register(2 * hosted.region.id(), hosted.bytes, hosted.access(rights), changes);
    keys.put(hosted.region.id(), new Key(memory, ++registrations));
    if (shown != null && (rights & Geometry.READ) != 0) {
      shown.show(hosted.region.id(), hosted.bytes, registrations);
    }
  }

  /**
   * Makes the process's keys to a region with a fence, if that is in {@code epoch}.
   *
   * <p>Safety: such keys are made only on this request. A card may give out an earlier key again,
   * which would let an operation of an earlier epoch take effect. A process asks only when none of
   * those is in flight. A Byzantine one gains nothing by asking earlier: it could post the same
   * operation anew.
   */
  void grantKeys(int region, long epoch) throws IOException {
    HostedRegions.Hosted hosted = regions.get(region);
    if (hosted == null
        || !hosted.isFenced()
        || hosted.epoch() != epoch
        || hosted.rights(process) == 0
        || keys.containsKey(region)) {
      return;
    }
    // The key to the whole region must not write: it covers the shares of the other processes.
    register(hosted, hosted.rights(process) & Geometry.READ);
    if (hosted.share(process) > 0) {
      shares.put(
          region,
          registrar.register(
              2 * region + 1, hosted.bytesOfShare(process), hosted.access(Geometry.WRITE), true));
    }
  }

  void tell(byte kind, int ticket, int region, boolean changed) throws IOException {
    send(describe(kind, ticket, region, changed));
  }

  private ByteBuffer describe(byte kind, int ticket, int region, boolean changed)
      throws IOException {
    Geometry geometry = geometry(region);
    if (regions.get(region) != null) { // else asking for many numbers would fill the memory
      told.put(region, geometry);
    }
    out.clear();
    out.put(kind).putInt(ticket).put((byte) (changed ? 1 : 0));
    HostMessages.putGeometry(out, geometry);
    return out.flip();
  }

  void tellWhatChanged() throws IOException {
    if (!opened) {
      return;
    }
    journal.settle(); // Only once, because each time waits for the writes of other processes.
    for (int region : regions.numbers()) {
      if (!geometry(region).equals(told.get(region))) {
        mailbox.send(describe(HostMessages.TELL, 0, region, true));
      }
    }
  }

  /** Answers a request to define a region. */
  void defined(int region, byte how) throws IOException {
    out.clear();
    send(out.put(HostMessages.DEFINED).putInt(region).put(how).flip());
  }

  // Revocation and closing.

  /** Invalidates the keys of the process to a region. */
  void revoke(int region) throws IOException {
    if (shown != null) {
      shown.hide(region);
    }
    RegisteredMemory share = shares.get(region);
    if (share != null) {
      Revocation.of(share::close, data()::reset);
      shares.remove(region);
    }
    Key key = keys.get(region);
    if (key != null) {
      Revocation.of(key.memory::close, data()::reset);
      keys.remove(region);
    }
  }

  /** Cancels the time limit for authentication: the peer is authenticated, or leaves. */
  void calm() {
    Clock.Timer timer = patience;
    if (timer != null) {
      patience = null;
      timer.cancel();
    }
  }

  /**
   * Releases everything.
   *
   * @throws IllegalStateException if its accesses cannot be ended. The host must stop then: it
   *     might acknowledge a revocation that has not taken effect
   */
  @Override
  public void close() throws IOException {
    if (shown != null) {
      shown.close();
    }
    if (data != null) {
      try {
        closeData();
      } catch (IOException e) {
        throw new IllegalStateException("cannot close the queue pair of process " + process, e);
      }
    }
    connections.destroy(id, control);
    registrar.close();
    mailbox.close();
    for (Key key : keys.values()) {
      key.memory.close();
    }
    for (RegisteredMemory share : shares.values()) {
      share.close();
    }
    domain.close();
  }
}
