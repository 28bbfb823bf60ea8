package org.remora.byzantine.view;

import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Operation;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The base class for one replica of a Byzantine protocol with views, such as PBFT. This class
 * handles the requests of clients and the timeouts. It also asks the other replicas for messages
 * that this replica has missed, for example before a restart. A subclass orders the batches of
 * requests and changes the view.
 */
public abstract class ViewProtocol implements Execution.Protocol {
  /** A client's request, for the leader. */
  private static final int REQUEST = 0;

  /** Asks for the messages that begin this view or a later one. */
  private static final int STATUS = 255;

  private static final int DOUBLINGS_MAX = 10;

  /** The longest message that the links of real machines carry by default. */
  private static final int MESSAGE_BYTES_MAX = 16 << 20;

  /** Upper bound for a signature and the lengths around one view change in a message. */
  private static final int FRAME_BYTES = 256;

  /** The settings. */
  protected final ByzantineLog log;

  /** The number of this process. */
  protected final int self;

  /** How many processes commit a batch, begin a view, or make a checkpoint stable. */
  protected final int quorum;

  /** The application. */
  protected final ReplicatedApplication application;

  /** Executes the committed batches. */
  protected final Execution execution;

  /** The proofs that other processes are Byzantine. */
  protected final Findings findings = new Findings();

  private final ProcessContext process;
  private final Links links;

  /** The current view. */
  protected long view;

  /** Whether the current view has begun here. If not, this replica only waits for that. */
  protected boolean isActive = true;

  /** When a quorum had given up the earlier views; {@link Long#MAX_VALUE} before that. */
  private long changingSince = Long.MAX_VALUE;

  /** The last view in which a batch was executed. */
  private long usefulView;

  private Clock.@Nullable Timer timer;
  private volatile @Nullable Throwable end;

  /**
   * Checks that links can carry the message in which the leader of a new view shows the view
   * changes that the view begins with.
   *
   * @param changes how many view changes the message shows
   * @param changeBytes the size of the largest one; negative if it does not fit in a long
   * @param remedy which settings make it smaller, for the message of the exception
   * @throws IllegalArgumentException if the message may be too long
   */
  public static void checkNewView(int changes, long changeBytes, String remedy) {
    if (changeBytes < 0 || changeBytes > MESSAGE_BYTES_MAX / changes - FRAME_BYTES) {
      throw new IllegalArgumentException(
          "with these settings, a new leader's NEW_VIEW message may exceed the limit of "
              + MESSAGE_BYTES_MAX
              + " bytes, because it contains the VIEW_CHANGE messages of "
              + changes
              + " replicas. "
              + remedy);
    }
  }

  /** A replica that uses one message channel for the protocol. */
  protected ViewProtocol(
      ByzantineLog log, ProcessContext process, StateMachine machine, int quorum, int channel) {
    this.log = log;
    this.process = process;
    this.quorum = quorum;
    self = process.self();
    application = new ReplicatedApplication(log, process, machine, this::failed);
    execution = new Execution(log, process, application, quorum, findings, this);
    links = process.links(channel, this::describe);
  }

  /** Starts to take part. */
  public void begin() {
    links.onReceive(this::received);
    execution.begin();
    askStatus();
  }

  // Subclasses.

  /** A message has arrived, of a kind from 1 to 254. */
  protected abstract void received(int from, Packet packet);

  /** As leader, proposes waiting requests. */
  protected abstract void propose();

  /** Gives up all views below one, unless this replica cannot yet: then it stays. */
  public abstract void changeView(long to);

  /** Sends to a process what it needs to join this view, if that is at least {@code wanted}. */
  protected abstract void tellStatus(int to, long wanted);

  /** Whether this replica waits for messages about batches. */
  protected abstract boolean misses();

  /** Asks for these messages again. */
  protected abstract void askAgain();

  /** The names of the kinds of packets from 1 on, for traces. */
  protected List<String> kinds() {
    return List.of();
  }

  // Messages.

  /** A batch appears with its commands, and with the start of the digest that votes have. */
  private String describe(Value bytes) {
    Packet packet = Packet.decode(bytes);
    if (packet != null && (packet.kind() == REQUEST || packet.kind() == STATUS)) {
      return packet.kind() == REQUEST ? "request" : "has view " + packet.view() + " begun?";
    } else if (packet == null || packet.kind() > kinds().size()) {
      return Packet.notation(bytes);
    }
    Value body = packet.body();
    String head = kinds().get(packet.kind() - 1) + " " + packet.view();
    if (packet.index() == 0) {
      return head;
    }
    Entry batch = body.length() == Statement.DIGEST_BYTES ? null : Entry.decode(body);
    Value digest = batch == null ? body : Statement.digest(body);
    return head
        + "/"
        + packet.index()
        + (digest.length() == Statement.DIGEST_BYTES
            ? " #" + HexFormat.of().formatHex(digest.toBytes(), 0, 2)
            : "")
        + (batch == null
            ? ""
            : " "
                + batch.requests().stream()
                    .map(request -> Operation.decode(request.command()))
                    .map(operation -> operation == null ? "?" : operation.content())
                    .toList());
  }

  /** Sends a message to all processes, this one included. */
  protected void broadcast(Packet packet) {
    links.broadcast(packet.encode());
  }

  /** Sends a message to one process. */
  protected void send(int to, Packet packet) {
    links.send(to, packet.encode());
  }

  private void received(int from, Value bytes) {
    Packet packet = Packet.decode(bytes);
    if (end != null) {
      return;
    }
    if (packet == null) {
      guilty(from);
    } else if (packet.kind() == REQUEST) {
      if (application.forwarded(packet.body())) {
        requested();
      }
    } else if (packet.kind() != STATUS) {
      received(from, packet);
    } else if (from != self && view >= packet.view()) {
      tellStatus(from, packet.view());
    }
  }

  /** A process has sent what no correct one sends. */
  protected void guilty(int process) {
    findings.record(process, Finding.Guilt.MALFORMED_MESSAGE, view);
  }

  // Requests.

  /** A client has sent a request. */
  public void request(Value request, CompletableFuture<Value> reply) {
    Throwable why = end;
    if (why != null) {
      reply.completeExceptionally(endOf(why));
    } else if (application.request(request, reply)) {
      requested();
    }
  }

  private void requested() {
    propose();
    watch();
  }

  // Views.

  /** The leader of a view. */
  protected int leader(long ofView) {
    return 1 + (int) (ofView % log.processes());
  }

  /** The highest index that may be ordered. The limit lets the other replicas keep up. */
  protected long limit() {
    return execution.stable() + log.entriesMax();
  }

  /**
   * Whether messages about an index are kept. Others may be ahead by a window, because they know a
   * newer stable checkpoint.
   */
  protected boolean isNear(long index) {
    return index > Math.min(execution.stable(), application.applied())
        && index <= limit() + log.entriesMax();
  }

  /** This replica has given up all views below the current one. */
  protected void left(long to) {
    process.mark("leaves for view " + to);
    view = to;
    isActive = false;
    changingSince = Long.MAX_VALUE;
    watch();
  }

  /** A quorum has given up all views below the current one. Its leader must begin it in time. */
  protected void expectView() {
    if (!isActive && changingSince == Long.MAX_VALUE) {
      changingSince = process.clock().now();
      watch();
    }
  }

  /** A view has begun here. */
  protected void entered(long begun) {
    process.mark("enters view " + begun);
    view = begun;
    isActive = true;
    application.restartWaiting();
  }

  /** A batch was executed in the current view. */
  protected void executed() {
    usefulView = view;
  }

  /** Asks for the messages that begin a later view. They may have been sent before this run. */
  private void askStatus() {
    broadcast(new Packet(STATUS, isActive ? view + 1 : view, 0, Value.EMPTY));
  }

  // Timeouts.

  /** The timeout of the current view. It doubles from view to view until a batch is executed. */
  private long patienceNanos() {
    return log.patienceNanos() << Math.min(Math.max(0, view - usefulView), DOUBLINGS_MAX);
  }

  private boolean isWaiting() {
    return !isActive
        || application.waitingSince() < Long.MAX_VALUE
        || execution.isBehind()
        || misses();
  }

  /** Starts the timer if this replica waits for something and no timer is set. */
  protected void watch() {
    if (timer == null && isWaiting() && end == null) {
      timer = process.clock().after(Math.max(1, patienceNanos() / 2), this::expired);
    }
  }

  private void expired() {
    timer = null;
    if (!isWaiting() || end != null) {
      return;
    }
    long since = isActive ? application.waitingSince() : changingSince;
    long waited = since == Long.MAX_VALUE ? 0 : process.clock().now() - since;
    long before = view;
    if (waited >= patienceNanos()) {
      changeView(view + 1);
    }
    if (view == before
        && (waited >= patienceNanos() / 2 || !isActive || execution.isBehind() || misses())) {
      remind();
    }
    watch();
  }

  /** Repeats what may have been lost: a client may have sent its request only to this replica. */
  private void remind() {
    if (isActive && leader(view) != self) {
      for (Value request : application.waiting()) {
        send(leader(view), new Packet(REQUEST, view, 0, request));
      }
    }
    askAgain();
    execution.catchUp();
    askStatus();
  }

  // End.

  @Override
  public void failed(Throwable why) {
    stop(why);
  }

  /** Stops this replica. Called on any thread when the process has ended. */
  public void stop(Throwable why) {
    if (end == null) {
      end = why;
      execution.stop();
      application.fail(endOf(why));
    }
  }

  /** The reason why this replica has stopped; null while it runs. */
  public @Nullable Throwable end() {
    return end;
  }

  /** The exception with which the calls to a stopped replica fail. */
  public static RuntimeException endOf(Throwable why) {
    return new IllegalStateException("the replica has stopped: " + why.getMessage(), why);
  }

  /** The proofs that other processes are Byzantine. */
  public List<Finding> findings() {
    return findings.list();
  }

  /** The current view. */
  public long view() {
    return view;
  }

  /** The index of the last batch that was executed; 0 if there is none. */
  public long applied() {
    return application.applied();
  }
}
