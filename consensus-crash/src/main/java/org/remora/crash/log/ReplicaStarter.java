package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.internal.LoggingListener;
import org.remora.log.internal.AddressBook;
import org.remora.memory.Archive;
import org.remora.memory.Node;
import org.remora.memory.Region;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.registers.OwnSlot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a replica of a log: defines the log's regions at the memories, starts the leader detector,
 * and joins the log. Made by {@link ReplicatedLog#starter}. Not thread-safe.
 *
 * <p>Over sockets and RDMA, replicas always compare identities and histories. For handshakes to
 * refuse other logs, pass one {@code LogIdentity} to {@link #identity}, and to {@code identity} in
 * the settings of the {@code SocketProcess} or {@code VerbsNode}. For Micrometer, give a {@code
 * ReplicaMetrics} to {@link #listener}.
 */
public final class ReplicaStarter {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** Matches a memory's description of the region that it has for a log. */
  private static final Pattern SHAPE =
      Pattern.compile("as log of (\\d{1,9}) registers of (\\d{1,9}) bytes");

  private final Node node;
  private final StateMachine machine;
  private final LogSettings settings;
  private HeartbeatOmega.Settings heartbeats = HeartbeatOmega.Settings.NETWORK;
  private Configuration members;
  private ReplicaListener listener;
  private Archive archive = Archive.NONE;
  private @Nullable Omega omega;
  private @Nullable LogIdentity identity;
  private String founded = "";
  private boolean rehearses;
  private boolean switchesFeatures;
  private AddressBook.@Nullable Follower follower;
  private LogRules rules = LogRules.KEPT;

  ReplicaStarter(Node node, StateMachine machine, LogSettings settings) {
    this.node = Objects.requireNonNull(node);
    this.machine = Objects.requireNonNull(machine);
    this.settings = Objects.requireNonNull(settings);
    members = ReplicatedLog.everybody(node.processes(), node.memories());
    listener = new LoggingListener(node.self());
  }

  /** The settings of the failure detector; {@link HeartbeatOmega.Settings#NETWORK} by default. */
  public ReplicaStarter heartbeats(HeartbeatOmega.Settings newHeartbeats) {
    heartbeats = Objects.requireNonNull(newHeartbeats);
    return this;
  }

  /**
   * The failure detector, for callers that use it for something else, too. It must be running. By
   * default the starter starts a {@link HeartbeatOmega}, after it has defined its regions.
   */
  public ReplicaStarter omega(Omega newOmega) {
    omega = Objects.requireNonNull(newOmega);
    return this;
  }

  /**
   * The members when the log begins; all processes and memories by default. The same at all
   * replicas.
   */
  public ReplicaStarter members(Configuration first) {
    members = Objects.requireNonNull(first);
    return this;
  }

  /** The listener for the events of the replica; the default logs them. */
  public ReplicaStarter listener(ReplicaListener newListener) {
    listener = Objects.requireNonNull(newListener);
    return this;
  }

  /**
   * The archive in which the replica keeps its state, so that the log survives the end of all
   * replicas; none by default. Durable memories are no substitute, and a replica that finds them
   * but has no archive logs a warning. To be closed by the caller, after the replica.
   */
  public ReplicaStarter archive(Archive newArchive) {
    archive = Objects.requireNonNull(newArchive);
    return this;
  }

  /**
   * The identity that the connections of the process name, so that members of other logs refuse
   * them. By default only the replicas compare their logs, after they have connected.
   *
   * @param foundedBefore the evidence that the group has had a log, for a warning; empty for none.
   *     With it the replica founds no log before {@link Replica#acceptLoss}
   */
  @SuppressWarnings("exports") // only the group calls it
  public ReplicaStarter identity(LogIdentity ofProcess, String foundedBefore) {
    identity = Objects.requireNonNull(ofProcess);
    founded = Objects.requireNonNull(foundedBefore);
    return this;
  }

  /** The follower of the addresses that the log decides; by default they have no effect. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public ReplicaStarter addresses(AddressBook.Follower newFollower) {
    follower = Objects.requireNonNull(newFollower);
    return this;
  }

  /**
   * Rehearses takeovers while the replica starts, so that their code is loaded and compiled before
   * the first real one, which is then faster. The rehearsal takes place in this process alone: the
   * log, its memories and the other replicas notice nothing. The replica does not wait for it. It
   * ends after a second at the latest.
   */
  public ReplicaStarter rehearseTakeovers() {
    rehearses = true;
    return this;
  }

  /**
   * Lets the replica tell the others its release, and switch features on, as a {@code Member} does.
   * As a leader it proposes no new command before the base features are on.
   */
  public ReplicaStarter switchFeatures() {
    switchesFeatures = true;
    return this;
  }

  /** For {@code remora-checking}: the safety rules that the replica follows. */
  @SuppressWarnings("exports") // for remora-checking alone
  public ReplicaStarter rules(LogRules newRules) {
    rules = newRules;
    return this;
  }

  /**
   * Starts the replica. It needs no memory to be reachable yet. It applies nothing before the
   * memories have accepted its settings, and does not lead before a majority has. If half of them
   * or more refuse, because the log began with other settings, the replica stops, and reports the
   * reason ({@link ReplicaListener#ended}).
   */
  public Replica start() {
    int processes = node.processes();
    int first = Layout.processesOf(settings, processes);
    List<Region> regions = new ArrayList<>();
    if (omega == null) {
      regions.add(HeartbeatOmega.region(first));
      if (first < processes) {
        regions.add(HeartbeatOmega.everybody());
      }
    }
    regions.add(ReplicatedLog.region(settings, processes));
    List<CompletableFuture<Void>> answers = new ArrayList<>();
    for (int memory = 1; memory <= node.memories(); memory++) {
      answers.add(defineAt(memory, regions));
    }
    Omega detector =
        omega != null ? omega : HeartbeatOmega.start(node, heartbeats.grownFrom(first));
    Replica replica =
        ReplicatedLog.joinUnder(
            node, detector, machine, settings, members, listener, archive, rules, true);
    if (switchesFeatures) {
      replica.switchFeatures(); // before the memories' answers let it lead
    }
    if (identity != null) {
      replica.identify(identity, founded);
    }
    if (follower != null) {
      follow(replica, follower, regions);
    }
    if (rehearses) {
      node.execute(() -> WarmUp.start(node));
    }
    DurabilityWarning warning = new DurabilityWarning(node, !archive.equals(Archive.NONE));
    for (int m = 1; m <= answers.size(); m++) {
      int memory = m;
      forwardAnswer(
          replica,
          memory,
          answers.get(memory - 1),
          () -> node.execute(() -> warning.accepted(memory)));
    }
    return replica;
  }

  private void follow(Replica replica, AddressBook.Follower addresses, List<Region> regions) {
    // Removed memories may be the majority. A resize checks the members for its region anyway.
    replica.definesBy(region -> {
      CompletableFuture<Void> defined = node.defineAtMajority(region);
      return addresses.removed().isEmpty() ? defined : CompletableFuture.completedFuture(null);
    });
    replica.relocatesBy(
        addresses,
        content -> {
          int known = node.memories();
          int replicas = node.processes();
          String why = addresses.follow(content);
          if (node.memories() > known || node.processes() > replicas) {
            replica.hasGrown();
            node.defineEverywhere(HeartbeatOmega.everybody());
          }
          for (int memory = known + 1; memory <= node.memories(); memory++) {
            prepareAdded(replica, memory, regions);
          }
          return why;
        });
  }

  /** Does for an added machine what the start does for all. */
  private void prepareAdded(Replica replica, int memory, List<Region> regions) {

    node.define(memory, replica.growTo(memory));
    forwardAnswer(replica, memory, defineAt(memory, regions), () -> {});
  }

  /** Notifies the replica when a memory has accepted or refused its regions. */
  private void forwardAnswer(
      Replica replica, int memory, CompletableFuture<Void> answer, Runnable ifAccepted) {
    var _ =
        answer.whenComplete((done, refusal) -> {
          if (refusal == null) {
            replica.acceptedAt(memory);
            ifAccepted.run();
          } else {
            replica.refusedAt(memory, describe(refusal));
          }
        });
  }

  /**
   * Defines the regions at a memory, and then compares the settings. In the other order, a replica
   * with a different ring could be the first to record its settings.
   */
  private CompletableFuture<Void> defineAt(int memory, List<Region> regions) {
    return CompletableFuture.allOf(
            regions.stream()
                .map(region -> node.defineAt(memory, region))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(done -> new SettingsRegion(node, settings).compareAt(memory));
  }

  /** Warns once if a memory is durable but the replica is not. Used on the event loop. */
  private static final class DurabilityWarning {
    private final Node node;
    private boolean settled;

    DurabilityWarning(Node node, boolean hasArchive) {
      this.node = node;
      settled = hasArchive;
    }

    void accepted(int memory) {
      if (!settled && Memories.newest(node.memory(memory)).isDurable()) {
        settled = true;
        LOG.warn(
            "replica {} keeps no state on disk, although memory {} does. A memory holds only the"
                + " newest entries, so a restart of all replicas loses the whole log once it has"
                + " outgrown the ring. Start the replica with"
                + " ReplicatedLog.starter(..).archive(FileArchive.open(directory, true))",
            node.self(),
            memory);
      }
    }
  }

  private String describe(Throwable refusal) {
    Throwable cause = refusal.getCause() == null ? refusal : refusal.getCause();
    String reason = String.valueOf(cause.getMessage());
    return "the memories refuse this replica's settings: " + reason + difference(reason);
  }

  /** Describes how the settings differ, if the refusal says how large the log's region is there. */
  private String difference(String refusal) {
    Matcher shape = SHAPE.matcher(refusal);
    if (!shape.find()) {
      return "";
    }
    int registers =
        Integer.parseInt(shape.group(1))
            - OwnSlot.REGISTERS * Layout.processesOf(settings, node.processes());
    int entryBytes = Integer.parseInt(shape.group(2)) - Entry.HEADER_BYTES;
    return registers % 4 != 0
        ? ". The log began with a different number of replicas: in the group file, "
            + "mark each replica that was added later with \"added: true\""
        : (". The log uses the settings ring=%s and entry-bytes=%s, but this replica is"
                + " configured with ring=%s and entry-bytes=%s")
            .formatted(registers / 4, entryBytes, settings.ring(), settings.entryBytes());
  }
}
