package org.remora.byzantine.log;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.Findings;
import org.remora.byzantine.Signatures;
import org.remora.byzantine.log.History.Node;
import org.remora.byzantine.log.Message.Kind;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Quorum;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * One replica of a Byzantine log: the state that its parts share, its current epoch, and the last
 * decided entry. Up to f replicas may be Byzantine.
 *
 * <p>The leader and the other replicas decide by different rules:
 *
 * <ul>
 *   <li>The leader writes signed entries into its ring buffer at every memory. It decides an entry
 *       as soon as a majority of the memories has that entry, without waiting for other signatures.
 *       See {@link Leader}.
 *   <li>The other replicas cannot trust the leader, so they need a certificate. The leader and f
 *       other replicas, fixed for the epoch, sign histories, that is, prefixes of the log. Their f
 *       + 1 signatures over one history are a certificate. A replica that has a certificate,
 *       whether it signed or not, writes it into its own registers at every memory. It decides the
 *       history as soon as a majority of the memories has the certificate. See {@link Cosigner} for
 *       the signing, and {@link CertificateWriter} for the writing.
 * </ul>
 *
 * <p>Replicas send their votes for the next epoch to the memories. A memory that has counted f + 1
 * votes refuses all operations of the current epoch. Once a majority of the memories does so, no
 * further write of that epoch can reach a majority. So a replica that reads a majority afterwards
 * finds everything that was decided. See {@link EpochVotes} for the votes, and {@link EpochChange}
 * for that read.
 */
final class Core {
  static final int CHANNEL = 1;

  final ByzantineLog log;
  final ProcessContext process;
  final Region region;
  final ByzantineLogRules rules;
  final int self;
  final int majority;
  final ActiveSets sets;
  final Proofs proofs;
  final History history;
  private final Links links;
  final RequestExecutor executor;
  final RequestPool requests;
  final Reads reads;
  final Clients clients;
  final EpochVotes votes;
  final CertificateWriter mark;
  final RingWriter ring;
  final HistoryFetcher fetcher;
  final CommitVotes commits;
  final Checkpoints checkpoints;
  final StateTransfer transfer;
  final EpochTimer timer;
  final LeaderSpeed speed;
  private final EarlyMessages early;
  private final Findings findings = new Findings();

  /** The last entry that is decided here. All entries before it are applied. */
  Node decided;

  /** The current epoch of this process. */
  Epoch epoch;

  /** The highest epoch in which an earlier run of this process may have signed something. */
  private long signedBefore = Long.MAX_VALUE;

  /** The state with which the log begins; null if there is none, and once it was restored. */
  private @Nullable FinalState beginning;

  private volatile @Nullable Throwable end;

  Core(
      ByzantineLog log,
      ProcessContext process,
      StateMachine machine,
      ByzantineLogRules rules,
      @Nullable FinalState beginning) {
    this.beginning = beginning;
    this.log = log;
    this.process = process;
    this.rules = rules;
    self = process.self();
    region = log.region();
    majority = Quorum.majority(process.memories());
    sets = new ActiveSets(log.processes(), log.faults());
    Value identity = log.identity(process.signer().group());
    history = new History(identity);
    proofs =
        new Proofs(
            log,
            sets,
            new Signatures(self, process.signer(), log.number(), identity),
            history,
            rules);
    decided = history.root();
    links = process.links(CHANNEL, Message::notation);
    executor = new RequestExecutor(log, rules, machine, new Results());
    requests = new RequestPool(this);
    reads = new Reads(this);
    clients = new Clients(this);
    votes = new EpochVotes(this);
    mark = new CertificateWriter(this);
    ring = new RingWriter(this);
    fetcher = new HistoryFetcher(this);
    commits = new CommitVotes(this);
    checkpoints = new Checkpoints(this);
    transfer = new StateTransfer(this);
    timer = new EpochTimer(this);
    speed = new LeaderSpeed(this);
    early = new EarlyMessages(log);
    epoch = new Epoch(this, 0);
  }

  private final class Results implements RequestExecutor.Listener {
    @Override
    public void applied(Request request, Value result, @Nullable RuntimeException thrown) {
      requests.applied(request, result, thrown);
    }

    @Override
    public void closed() {
      requests.dropClosed();
    }

    @Override
    public void failed(Error thrown) {
      stop(thrown);
    }
  }

  void begin() {
    // First, because messages pile up without a receiver, even if this replica has stopped.
    links.onReceive(this::received);
    FinalState before = beginning;
    beginning = null;
    if (before != null && !isDone(() -> executor.succeed(before))) {
      return;
    }
    requests.begin();
    timer.entered();
    votes.findEpoch(
        highest -> {
          signedBefore = highest;
          votes.want(Math.max(1, highest));
          epoch.maySign();
        });
  }

  /**
   * Whether this process may sign in an epoch. It may not if an earlier run may have signed there:
   * those signatures are lost with its state, and new ones could contradict them.
   */
  boolean maySignIn(long number) {
    return number > signedBefore;
  }

  /** Enters an epoch that some memory has reached, if it is higher than the current one. */
  void enter(long number) {
    if (number <= epoch.number || end != null) {
      return;
    }
    epoch.leave();
    fetcher.clear();
    epoch = new Epoch(this, number);
    votes.entered(number);
    timer.entered();
    requests.entered();
    speed.entered();
    epoch.begin();
    reads.entered();
    early.replay(number, this::handle);
  }

  void broadcast(Message message) {
    links.broadcast(message.encode());
  }

  void send(int to, Message message) {
    links.send(to, message.encode());
  }

  private void received(int from, Value bytes) {
    if (end != null) {
      return;
    }
    Message message = Message.decode(bytes);
    if (message == null || message.body().length() > bodyBytes(message.kind())) {
      guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
      return;
    }
    handle(from, message);
  }

  /** The most bytes in the body of a message, for the kinds of which something is kept here. */
  private int bodyBytes(Message.Kind kind) {
    return switch (kind) {
      case PROPOSE -> log.entryBytes();
      case INPUT, START -> log.reportsBytes();
      case SIGNED, DECIDED -> 0;
      default -> Integer.MAX_VALUE;
    };
  }

  private void handle(int from, Message message) {
    switch (message.kind()) {
      case WISH -> votes.told(from, message.epoch());
      case DECIDED -> commits.add(from, message.index(), message.hash());
      case REQUEST -> requests.received(from, message.body());
      case WANT -> fetcher.serve(from, message);
      case HISTORY -> fetcher.received(from, message);
      case CHECKPOINT -> checkpoints.signed(from, message);
      case STABLE -> checkpoints.shown(from, message.body());
      case FETCH -> checkpoints.serve(from, message);
      case CHUNK -> transfer.received(from, message);
      case INPUT, START, PROPOSE, SIGNED -> {
        if (message.epoch() == epoch.number) {
          epoch.received(from, message);
        } else if (message.epoch() > epoch.number) {
          early.keep(from, message);
        }
      }
    }
  }

  /** Decides a history: applies its new entries, and notifies the other processes. */
  void decide(Node node) {
    if (node.index <= decided.index || end != null) {
      return;
    }
    if (!node.continues(decided)) {
      stop(
          new IllegalStateException(
              "two conflicting histories were decided: too many replicas are faulty"));
      return;
    }
    List<Node> entries = node.since(decided);
    decided = node;
    history.decided(node);
    tellDecided();
    for (Node entry : entries) {
      if (end != null) {
        return; // The state machine has failed.
      }
      executor.apply(entry.index, entry.entry);
      checkpoints.applied(entry);
    }
    checkpoints.forget();
    reads.decided();
    epoch.decided();
  }

  private void tellDecided() {
    broadcast(new Message(Kind.DECIDED, 0, decided.index, decided.hash, Value.EMPTY, Value.EMPTY));
    timer.decided();
  }

  /** Installs the snapshot of a stable checkpoint that is ahead of this process. */
  void install(Snapshot snapshot) {
    if (!isDone(() -> executor.restore(snapshot.parts()))) {
      return;
    }
    Checkpoint checkpoint = snapshot.checkpoint;
    decided = history.restart(checkpoint.index(), checkpoint.history());
    checkpoints.installed(snapshot);
    checkpoints.forget();
    tellDecided();
    requests.restored();
    fetcher.retry();
    epoch.proposals.retry();
    commits.count();
    reads.decided();
    epoch.decided();
  }

  /** Restores a state; false if the state machine has thrown. Then this replica stops. */
  private boolean isDone(Runnable restoring) {
    try {
      restoring.run();
      return true;
    } catch (Throwable thrown) { // user code: the state is unknown after an exception
      stop(new IllegalStateException("the state machine failed to restore a snapshot", thrown));
      return false;
    }
  }

  /** Records that a process is proven Byzantine. */
  void guilty(int from, Finding.Guilt guilt) {
    findings.record(from, guilt, epoch.number);
  }

  List<Finding> findings() {
    return findings.list();
  }

  /** Stops this replica. */
  void stop(Throwable why) {
    if (end == null) {
      end = why;
      requests.fail(endOf(why));
      reads.fail(endOf(why));
    }
  }

  /** Called on any thread when the process has ended: its event loop runs nothing after that. */
  void ended(Throwable why) {
    stop(why);
  }

  /** The reason why this replica has stopped; null while it runs. */
  @Nullable Throwable end() {
    return end;
  }

  static RuntimeException endOf(Throwable why) {
    return new IllegalStateException("the replica has stopped: " + why.getMessage(), why);
  }
}
