package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.internal.LoggingListener;
import org.remora.group.client.CrashReception;
import org.remora.group.client.GuestRights;
import org.remora.group.client.Reception;
import org.remora.group.client.SignedReception;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.FoundingSigns;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Ownership;
import org.remora.group.config.Revocations;
import org.remora.group.config.Starts;
import org.remora.group.config.Successions;
import org.remora.group.config.Trust;
import org.remora.group.database.DatabaseMachine;
import org.remora.group.member.FaultLogger;
import org.remora.group.member.MachineChanges;
import org.remora.group.member.MachineListFollower;
import org.remora.group.member.Resources;
import org.remora.group.member.RevocationExchange;
import org.remora.group.member.Wrappers;
import org.remora.group.service.ServiceBackup;
import org.remora.group.service.ServiceCore;
import org.remora.group.service.ServiceDriver;
import org.remora.group.service.ServiceMachine;
import org.remora.group.spi.HostProvider;
import org.remora.log.FaultStatus;
import org.remora.log.Log;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.Archive;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.files.JournalNote;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.release.Release;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.SocketGuest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a {@link Member}. Made by {@link Group#member}. Not thread-safe. */
public final class MemberStarter {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);

  private final int self;
  private GroupFile group;
  private boolean withMemory;
  private boolean callerRuns;
  private boolean forTests;
  private boolean restores;
  private @Nullable Path backup;

  /** As {@link ServiceCore#inheritedBackup}. */
  private Value inheritedBackup = Value.EMPTY;

  /** The latest member that was started with a backup. */
  private @Nullable Lifetime restorer;

  private @Nullable ReplicaListener listener;
  private long heartbeatNanos;
  private long heapBytes = Runtime.getRuntime().maxMemory();
  private @Nullable Function<Group, ByzantineGroup.Joiner> liar;
  private @Nullable Function<Group, Machines> machines;

  MemberStarter(GroupFile group, int number) {
    this.group = group;
    if (number > group.replicas().size()
        && number <= group.memories().size()
        && group.lyingMemories() > 0) {
      throw new GroupException(
          "machine %d of %s has only a memory: start it with Group.startMemory(%d) or 'remora memory'"
              .formatted(number, group, number));
    }
    self =
        MachineListFiles.ownNumber(
            group, "the number of the member", number, group.replicas().size());
    withMemory = group.hasMemoryBeside(self);
    forTests = group.has(GroupFile.TestOption.FREQUENT_SNAPSHOTS);
    heartbeatNanos = group.heartbeats().periodNanos();
  }

  /**
   * A starter with the same options, for this member in a successor of its {@link #group}. It gets
   * the backup of {@link #restoreFrom} unless this starter's member has restored it.
   */
  public MemberStarter in(Group successor) {
    MemberStarter next = successor.member(self);
    next.withMemory = withMemory;
    next.callerRuns = callerRuns;
    next.forTests = forTests;
    next.restores = restores;
    ServiceDriver driver = restorer == null ? null : restorer.parts().driver;
    next.backup = driver == null || driver.needsBackup() ? backup : null;
    next.inheritedBackup = driver == null ? inheritedBackup : driver.initialBackup();
    next.listener = listener;
    next.heartbeatNanos = heartbeatNanos;
    next.liar = liar;
    next.machines = machines;
    next.heapBytes = heapBytes;
    return next;
  }

  /** Whether the member hosts a memory; see {@link #withMemory}. */
  public boolean hostsMemory() {
    return withMemory;
  }

  /** The group of the member. */
  public Group group() {
    return group;
  }

  /** The number of the member's replica, from 1. */
  public int number() {
    return self;
  }

  /**
   * Whether the member hosts the memory that has its number. By default it does if the group gives
   * that memory and this replica the same host. Other memories are started by {@link
   * Group#startMemory} or {@code remora memory}.
   *
   * @throws GroupException if the member is to host a memory that the group does not have
   */
  public MemberStarter withMemory(boolean hosts) {
    if (hosts) {
      group.number("the number of this member's memory", self, group.memories().size());
    }
    withMemory = hosts;
    return this;
  }

  /**
   * The directory of the stores on this machine, in place of the group's. The member uses {@code
   * member-N} in it. A {@code store} that the group names for this replica or memory still counts.
   */
  public MemberStarter directory(Path directory) {
    group = group.withDirectory(directory);
    return this;
  }

  /**
   * Adds a listener for the events of the crash log. The member logs them in any case. The
   * Byzantine log has none of these events.
   */
  public MemberStarter listener(ReplicaListener added) {
    listener = listener == null ? Objects.requireNonNull(added) : listener.and(added);
    return this;
  }

  /**
   * Lets a thread that calls the crash log run the event loop itself, which saves waking a thread.
   * Use it only under the conditions of {@link org.remora.socket.LocalMachine.Settings#callerRuns}.
   */
  public MemberStarter callerRuns() {
    callerRuns = true;
    return this;
  }

  /**
   * Lets the member found a new log although the group has had one, because the application will
   * fill it from a backup. It still founds none while another member has a log.
   */
  public MemberStarter forRestore() {
    restores = true;
    return this;
  }

  /**
   * Fills a new group of a {@link Service} or a {@link DatabaseService} from a backup, through the
   * log, and migrates it to the service's version. Give it to one member of a crash log, and to
   * every replica of a Byzantine one. Send no command to another member before this one {@linkplain
   * Member#awaitReady is ready}. Later starts do not need the backup, and the same one has no
   * effect on them.
   *
   * <p>{@code start} throws an {@link IOException} if the file is damaged or not of that service.
   * The member stops with a {@linkplain Member#failure failure} if the group has other data.
   */
  public MemberStarter restoreFrom(Path file) {
    backup = Objects.requireNonNull(file);
    return forRestore();
  }

  /**
   * The part of the JVM's heap that this member may use, for its {@link StateLimit} and its store;
   * by default all.
   *
   * @throws IllegalArgumentException if the number is not positive
   */
  public MemberStarter heapBytes(long bytes) {
    if (bytes < 1) {
      throw new IllegalArgumentException("the heap's bytes must be positive, not " + bytes);
    }
    heapBytes = bytes;
    return this;
  }

  /** The period of the crash log's heartbeats, unless the group sets one. Give all the same. */
  public MemberStarter defaultHeartbeat(Duration period) {
    heartbeatNanos = period.toNanos();
    return this;
  }

  /**
   * Makes the replica of a Byzantine group lie, to test the others. It counts as one of the f, and
   * its store may get entries that the group has not decided. The start fails with a {@link
   * GroupException} unless the program has the artifact {@code remora-checking}.
   *
   * @param behaviour a constant of {@code org.remora.checking.adversary.Liar}, in lower case with
   *     hyphens
   * @param twin makes a second state machine, for the behaviours that run two replicas
   * @throws GroupException if the group is not Byzantine
   */
  public MemberStarter liar(String behaviour, Function<Group, StateMachine> twin) {
    if (!group.toleratesLies()) {
      throw new GroupException(group + " has no section 'byzantine', so no replica may lie");
    }
    liar =
        in ->
            ByzantineGroup.of(in)
                .joiner(
                    behaviour,
                    () ->
                        StateLimit.amongLiars(
                            twin.apply(in), ByzantineGroup.of(in).log().replicas()));
    return this;
  }

  /**
   * Supplies {@link Member#machines} on the Byzantine log. Only a host that follows successors
   * calls this, as {@code ServiceHost} does.
   */
  public MemberStarter byzantineMachines(Function<Group, Machines> ofGroup) {
    machines = Objects.requireNonNull(ofGroup);
    return this;
  }

  /** Makes snapshots frequent, on the disk and between replicas, and the start quick. */
  MemberStarter forTests() {
    forTests = true;
    return this;
  }

  /**
   * Starts the member with a typed service; otherwise as {@link #start(StateMachine)}.
   *
   * @throws IllegalArgumentException as {@link Service#machine}, before anything is started
   */
  public <S> Replicated<S> start(Service<S> service) throws IOException {
    AtomicReference<@Nullable StateMachine> last = new AtomicReference<>();
    Supplier<StateMachine> fresh =
        () -> {
          StateMachine next = service.machine();
          // The heap may have no room for the states of two logs.
          if (last.getAndSet(next) instanceof ServiceMachine former) {
            former.discard();
          }
          return next;
        };
    return new Replicated<>(new Member(launch(fresh, () -> {})), service);
  }

  /**
   * Starts the member with its state in a database; otherwise as {@link #start(StateMachine)}.
   *
   * @param database empty, or as an earlier run has left it. The member closes it; so does this
   *     method if it throws
   * @throws IOException also if the database fails, or has data that is not of this group
   * @throws IllegalArgumentException if a request or a result has a type that cannot be encoded
   */
  public <D extends Database> DatabaseMember<D> start(DatabaseService<D> service, D database)
      throws IOException {
    return DatabaseMember.start(this, service, database, machine -> machine);
  }

  /**
   * Starts the member, and returns without waiting for the others. If it throws, nothing is left
   * running.
   *
   * <p>If the group {@linkplain Group#opensAdmin has admin ports}, the member opens its own and
   * follows changes of machines. That needs the artifact {@code remora-admin}. At its first start
   * after a change of a Byzantine group's machines, it waits here for the group's state and
   * memories.
   *
   * @param machine in its initial state; the member restores into it what its store has. Unless it
   *     is a service's, the member fails at a change of a Byzantine group's machines, because the
   *     successor needs a new one
   * @throws IOException if an address or a store cannot be used
   * @throws GroupException if a setting, key or certificate cannot be used
   * @throws IllegalArgumentException for a wrapper that {@link StateMachine#feature} rules out
   */
  public Member start(StateMachine machine) throws IOException {
    Wrappers.check(machine);
    AtomicBoolean isUsed = new AtomicBoolean();
    Supplier<StateMachine> once =
        () -> {
          // A service gets all that differs in a successor from its log. Another machine may have
          // been built for the former group, and would differ from one that starts later.
          if (isUsed.getAndSet(true) && ServiceCore.of(machine).isEmpty()) {
            throw new ClosedReplicaException(
                "the group's machines have changed: start replica "
                    + self
                    + " again, with a new state machine. A ServiceHost does that by itself");
          }
          return machine;
        };
    return new Member(launch(once, () -> {}));
  }

  /**
   * Starts the member, in a host if the group asks for that and none has called.
   *
   * @param shared outlives the state machines, and is closed last
   */
  Lifetime launch(Supplier<StateMachine> next, AutoCloseable shared) throws IOException {
    if (!group.opensAdmin() || machines != null) {
      return startParts(next.get(), shared);
    }
    var _ = group.admins(); // It throws if an address is missing.
    HostProvider provider =
        ServiceLoader.load(HostProvider.class, HostProvider.class.getClassLoader())
            .findFirst()
            .orElse(null);
    if (provider == null) {
      LOG.warn(
          "replica {} has no admin port, so 'remora client' cannot reach it: add the artifact remora-admin to this program, or set 'open-admin: false' in {}",
          self,
          group);
      return startParts(next.get(), shared);
    }
    MemberStarter copy = in(group); // The host marks its starter, and this one may be used again.
    copy.backup = backup;
    HostedLifetime member =
        group.toleratesLies() ? new SuccessiveLifetime(next) : new HostedLifetime(next);
    member.start(provider, copy, shared);
    restorer = backup == null ? null : member;
    return member;
  }

  private MemberParts startParts(StateMachine machine, AutoCloseable shared) throws IOException {
    LOG.info(
        "replica {} runs Remora {}. Messages about its connections call it process {}",
        self,
        Release.CURRENT.version(),
        self);
    ServiceBackup restored = readBackup(machine);
    ServiceCore.of(machine).ifPresent(ServiceCore::join);
    ByzantineGroup byzantine = group.byzantine();
    group.lossAtRestart(self).ifPresent(loss -> LOG.warn("replica {}: {}", self, loss));
    Revocations.besideStore(group, self).ifPresent(group.credentials().revocations()::load);
    Resources held = new Resources(self, "replica " + self);
    held.add(shared);
    DatabaseMachine stored = machine.feature(DatabaseMachine.class).orElse(null);
    if (stored != null) {
      held.add(stored::close); // after the store, which reads its views
      held.watch(stored::failure);
    }
    boolean started = false;
    try {
      MemberParts parts =
          byzantine == null ? startCrash(machine, held) : startByzantine(byzantine, machine, held);
      parts.start(restored, heapBytes);
      started = true;
      restorer = backup == null ? null : parts;
      return parts;
    } finally {
      if (!started) {
        held.close(true);
      }
    }
  }

  private @Nullable ServiceBackup readBackup(StateMachine machine) throws IOException {
    if (backup == null) {
      return null;
    }
    ServiceCore typed = ServiceCore.of(machine).orElse(null);
    if (typed == null) {
      throw new GroupException("restoreFrom needs a Service; use forRestore for a state machine");
    }
    typed.inheritedBackup = inheritedBackup;
    // A liar's command may overtake the backup in the log, and must then be applied to the backup.
    // A database cannot begin with the backup, so its restore fails then.
    // Nor can a successor, which begins with the final state of the former log.
    return typed.readBackup(
        backup, group.toleratesLies() && Successions.predecessor(group).isEmpty());
  }

  private MemberParts startCrash(StateMachine machine, Resources held) throws IOException {
    loadMachineList();
    LogIdentity identity = Ownership.ofReplica(group, self, held::offload);
    String signs =
        restores || LogIdentity.isLog(identity.value())
            ? ""
            : FoundingSigns.ofCrashLog(group, self);
    // The store comes first. Its lock refuses a second start of this member, before that one's
    // connections make the memories refuse the first.
    Archive archive = openStore(held);
    openDatabase(machine, identity::name, archive);
    startMemory(held, archive);
    Node node = held.add(Starts.process(group, self, null, callerRuns, identity, archive));
    held.watch(() -> node.failure().map(Throwable::toString));
    AtomicReference<@Nullable String> ended = new AtomicReference<>();
    held.watch(() -> Optional.ofNullable(ended.get()));
    ReplicaListener listeners =
        new LoggingListener(self)
            .and(
                new ReplicaListener() {
                  @Override
                  public void ended(String why) {
                    ended.set(why);
                  }
                });
    ReplicaMetrics metrics = metrics(node);
    if (metrics != null) {
      listeners = metrics.and(listeners);
    }
    LogSettings settings = group.settings();
    if (forTests && archive instanceof FileArchive) {
      settings = settings.withTransfer(0, settings.chunkBytes());
    }
    MachineListFollower machineList = new MachineListFollower(group, node, held::offload);
    ReplicaStarter starter =
        ReplicatedLog.starter(node, machine, settings)
            .heartbeats(group.heartbeats(heartbeatNanos))
            .members(group.members())
            .addresses(machineList)
            .archive(archive)
            .switchFeatures()
            .identity(identity, signs)
            .listener(listener == null ? listeners : listeners.and(listener));
    Replica replica =
        (forTests || held.platform.isSimulated() ? starter : starter.rehearseTakeovers()).start();
    MachineChanges changes = new MachineChanges(machineList, replica);
    changes.shareMachineList();
    if (metrics != null) {
      metrics.observe(replica, ReplicaMetrics.PERIOD_NANOS);
    }
    MemberParts member = new MemberParts(group, node, replica, metrics, held, machine);
    member.machines = changes;
    if (member.driver != null) {
      Reception reception = new CrashReception(node, replica, member.driver, changes::machineList);
      serve(member, CrashReception.CALL_BYTES_MAX, new GuestRights(group, self, reception::answer));
    }
    member.revocations = RevocationExchange.unsigned(group, node, held::offload);
    return member;
  }

  private void loadMachineList() {
    GroupFile stored = MachineListFiles.follow(group, MachineListFiles.inStore(group, self));
    // A store from before a restore must not bring back the old log's id. It is refused below.
    if (group.machineList().restored() == null
        || group.machineList().restored().equals(stored.machineList().restored())) {
      group = stored;
    }
    Starts.requirePresent(group, self);
    ProcessSet present = ProcessSet.all(group.memories().size()).without(group.removedMemories());
    if (restores
        && (group.settings().processes() > 0 || !present.equals(group.members().memories()))) {
      LOG.warn(
          "replica {}: a new log needs the group's first members. If they have changed, name the"
              + " present ones first: remora client restore FILE --on N,N,N. With separate memories, restore into a group from 'remora init'",
          self);
    }
  }

  private MemberParts startByzantine(ByzantineGroup byzantine, StateMachine machine, Resources held)
      throws IOException {
    Starts.requirePresent(group, self);
    if (byzantine.backup().isPresent() && !restores) {
      throw new GroupException(
          "this service cannot begin with the setting 'backup' of "
              + group
              + ": remove it, and use 'remora client restore'");
    }
    if (listener != null) {
      LOG.warn("replica {}: the Byzantine log does not notify a ReplicaListener", self);
    }
    if (group.hasLogSection()) {
      LOG.warn(
          "replica {} ignores the section 'log' of {}: set the sizes in the section 'byzantine'",
          self,
          group);
    }
    if (group.lyingMemories() > 0 && !forTests && !Trust.of(group).crowdedHosts().isEmpty()) {
      LOG.warn("replica {}: use this group for trials only. It trusts {}", self, group.trusts());
    } else if (group.lyingMemories() == 0 && withMemory && !forTests) {
      LOG.warn(
          "replica {} runs in one process with its memory. Use this for trials only: an intruder in"
              + " the replica also controls the memory, and this group trusts its memories",
          self);
    }
    ByzantineGroup.Joiner joiner = liar == null ? byzantine.joiner() : liar.apply(group);
    var signer = byzantine.ofReplica(self);
    Archive archive = openStore(held); // first, as for the crash log
    openDatabase(machine, () -> "", archive);
    startMemory(held, archive);
    Node node = held.add(Starts.process(group, self, signer, false, null, archive));
    held.watch(() -> node.failure().map(Throwable::toString));
    StateLimit.amongLiars(machine, byzantine.log().replicas());
    ByzantineGroup.Joined joined = joiner.join(node, machine, archive, held::watch);
    Log log = joined.log();
    log.feature(ReleaseExchange.class).ifPresent(each -> node.execute(each::start));
    FaultLogger.start(node, log.feature(FaultStatus.class).orElseThrow());
    MemberParts member = new MemberParts(group, node, log, null, held, machine);
    member.machines = machines == null ? null : machines.apply(group);
    Function<Value, CompletableFuture<Value>> answers = joined.answers();
    if (member.driver != null) {
      answers = new SignedReception(group, node, log, member.driver, answers)::answer;
    }
    serve(
        member,
        SignedReception.callBytesMax(group),
        new GuestRights.Signed(group, self, machine, answers));
    member.revocations = RevocationExchange.signed(group, node, held::offload);
    return member;
  }

  /** Lets a member answer learners, and the clients of a typed service. */
  private void serve(MemberParts member, int callBytesMax, GuestRights answers) throws IOException {
    SocketGuest.Port port = Starts.serveGuests(group, member.node, callBytesMax, answers);
    if (port != null) {
      member.resources.add(port);
      member.resources.watch(() -> port.failure().map(why -> "the port for learners: " + why));
    }
  }

  private Archive openStore(Resources held) throws IOException {
    Archive archive = held.add(Starts.archive(group, self));
    if (archive instanceof FileArchive files) {
      held.store = files.metrics();
      files.heapBytes(heapBytes);
      if (forTests) {
        files.snapshotAfter(0);
      }
    }
    return archive;
  }

  /** Opens the machine's database, if it has one. The store's lock keeps a second start away. */
  private void openDatabase(StateMachine machine, Supplier<String> log, Archive store)
      throws IOException {
    DatabaseMachine stored = machine.feature(DatabaseMachine.class).orElse(null);
    if (stored == null) {
      return;
    }
    Runnable request = () -> {};
    Path directory = null;
    if (store instanceof FileArchive files) {
      directory = files.directory();
      if (group.toleratesLies()) {
        // A replay that passes a checkpoint needs its state, which the database no longer has.
        files.storeEachCheckpoint();
      } else {
        request = files::requestSnapshot;
      }
    }
    stored.open(
        new DatabaseMachine.Place(
            Ownership.firstNameOf(group), log, group.toleratesLies(), store, directory, request));
  }

  private void startMemory(Resources held, Archive archive) throws IOException {
    if (withMemory) {
      Path journal = group.journalOf(self);
      if (journal != null && archive instanceof FileArchive files) {
        held.add(JournalNote.keepCopy(journal, files.directory()));
      }
      Host memory = held.add(Starts.memory(group, self, List.of()));
      if (archive instanceof FileArchive files) {
        files.alsoWatch(memory);
      }
      held.memory = memory;
      held.journal = memory.diskMetrics().orElse(null);
      Endpoint announced = group.memories().get(self - 1);
      if (memory instanceof MemoryHost host && announced.port() == 0 && announced.host() != null) {
        group = group.withMemoryAt(self, Endpoint.tcp(announced.host(), host.endpoint().port()));
      }
      held.watch(() -> memory.failure().map(why -> "memory " + self + ": " + why.getMessage()));
    }
  }

  /** Null if the application has not added Micrometer, which is optional. */
  private @Nullable ReplicaMetrics metrics(Node node) {
    try {
      return new ReplicaMetrics(self, node.processes(), node.memories());
    } catch (NoClassDefFoundError | IllegalAccessError absent) {
      return null;
    }
  }
}
