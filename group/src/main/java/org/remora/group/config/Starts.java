package org.remora.group.config;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.remora.group.GroupException;
import org.remora.memory.Archive;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.RegionConflictException;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;
import org.remora.memory.hash.Sha256;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.platform.Platform;
import org.remora.socket.ClientIdentity;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.SocketGuest;
import org.remora.socket.SocketProcess;
import org.remora.socket.TlsSecurity;
import org.slf4j.LoggerFactory;

/** Starts the parts of a member as its group describes them, over the group's transport. */
public final class Starts {
  /** The longest message between Byzantine replicas. Entries and chunks are far shorter. */
  private static final int BYZANTINE_MESSAGE_BYTES_MAX = 1 << 20;

  /** The bytes that wait for a stopped Byzantine replica. It later fetches what was dropped. */
  private static final int BYZANTINE_LINK_BYTES_MAX = 4 << 20;

  private static final long LINK_BYTES_MAX = 64L << 20;

  private Starts() {}

  /** Refuses the start of a machine that was removed. */
  public static void requirePresent(GroupFile file, int number) {
    if (file.removed().contains(number)) {
      throw new GroupException("machine " + number + " was removed from " + file);
    }
  }

  /** The memories that a replica connects to. A crash log may take a removed number up again. */
  static ProcessSet usedMemories(GroupFile file) {
    ProcessSet all = ProcessSet.all(file.memories().size());
    return file.toleratesLies() ? all.without(file.removedMemories()) : all;
  }

  /**
   * Starts a memory.
   *
   * @param own settings that take precedence over the group's, the most important source first
   */
  public static Host memory(GroupFile file, int number, List<SettingSource> own)
      throws IOException {
    file.number("the number of the memory", number, file.memories().size());
    List<SettingSource> sources = new ArrayList<>(own);
    sources.add(file.memory(number));
    Path journal = file.journalOf(number);
    if (journal != null && !new MemorySettings(sources).has("store")) {
      createDirectory(journal.resolveSibling(""));
      Ownership.claimDefaultDirectory(file);
      sources.add(new SettingSource.Options().with("store", journal));
    }
    MemorySettings given = new MemorySettings(sources);
    if (file.step() == null) {
      file.stores()
          .requireNoDataLeft(number, "memory", given.has("store") ? given.path("store") : null);
    }
    if (!given.has("store") && file.stores().saysNothingOfStores()) {
      LoggerFactory.getLogger(Starts.class)
          .warn(
              "memory {} keeps nothing on disk. To change that, set 'directory' in {}",
              number,
              file);
    }
    if (file.isOverRdma()) {
      return Rdma.memory(file, number, given);
    } else if (file.rdma().isGiven()) {
      LoggerFactory.getLogger(Starts.class)
          .warn("the section 'rdma' of {} has no effect without 'transport: rdma'", file);
    }
    boolean ownKeys = given.has("key-file") || given.has("tls-store");
    Security security = ownKeys ? given.security() : file.credentials().ofMemory(number);
    if (security instanceof TlsSecurity
        && !file.toleratesLies()
        && !Platform.current().isSimulated()) {
      // No replica tells a memory that runs alone.
      Revocations revocations = file.credentials().revocations();
      file.credentials().revocationFile().ifPresent(revocations::watch);
      if (number <= file.replicas().size() && file.hasMemoryBeside(number)) {
        Revocations.besideStore(file, number).ifPresent(revocations::watch);
      }
    }
    Endpoint bound =
        new MemorySettings(own).has("listen")
            ? given.listen()
            : file.boundMemory(number, given.listen());
    Bindings.warnOfLoopback(file, "memory " + number, bound);
    MemoryHost.Settings settings = MemoryHost.of(number, bound, current(file, security));
    given.complete(settings.group(file.id()));
    ByzantineGroup byzantine = file.byzantine();
    if (byzantine != null) {
      return byzantineMemory(settings, file, byzantine, number, given);
    } else if (file.memories().size() > 1) {
      settings.replacesDamagedJournal();
    }
    return settings.start();
  }

  /**
   * Refuses revoked and replaced members. With its certificate, a replaced one would be one more
   * liar in the successor.
   */
  private static Security current(GroupFile file, Security own) {
    return own instanceof TlsSecurity tls ? file.credentials().current(tls, file.revoked()) : own;
  }

  private static Host byzantineMemory(
      MemoryHost.Settings settings,
      GroupFile file,
      ByzantineGroup group,
      int number,
      MemorySettings given)
      throws IOException {
    // The host defines the region. Otherwise a liar could define it first, and differently.
    settings.definers(ProcessSet.none());
    group.refuseEarlierMemory(number, name -> besideMemory(file, given, name));
    settings.regions(List.of(group.region()));
    if (file.memories().size() > 2) {
      settings.replacesDamagedJournal(); // The others are a majority, and take the memory up again.
    }
    MemoryStart first = MemoryStart.prepare(file, group, number, given);
    try {
      Host host = settings.firstStartFile(first.record()).start();
      first.started();
      return host;
    } catch (RegionConflictException e) {
      throw ofAnotherLog(group, number, given, e);
    }
  }

  static GroupException ofAnotherLog(
      ByzantineGroup group, int number, MemorySettings given, RegionConflictException e) {
    return new GroupException(
        "memory "
            + number
            + " is to serve "
            + group.region().name()
            + ", but "
            + given.path("store")
            + " belongs to another log, and was left unchanged: "
            + e.getMessage()
            + ". Restore the 'members' file and the settings with which that log began, or use"
            + " another store. To add a client, run 'remora client add-client'");
  }

  /** A file that records the first start of a memory: beside its store, or else the group file. */
  static Path besideMemory(GroupFile file, MemorySettings given, String name) {
    return given.has("store") ? given.path("store").resolveSibling(name) : file.beside(name);
  }

  /**
   * Starts the process of a replica.
   *
   * @param signer null on the crash log
   * @param callerRuns see {@link SocketProcess.Settings#callerRuns}
   */
  public static Node process(GroupFile file, int self, @Nullable Signer signer, boolean callerRuns)
      throws IOException {
    return process(file, self, signer, callerRuns, null, Archive.NONE);
  }

  /** As above, with the log that its connections name, or null, and with its open store. */
  public static Node process(
      GroupFile file,
      int self,
      @Nullable Signer signer,
      boolean callerRuns,
      @Nullable LogIdentity identity,
      Archive store)
      throws IOException {
    return process(file, self, signer, callerRuns, identity, FirstEpoch.of(file, self, store));
  }

  /** Starts the process of a {@link MemoryProbe}. */
  static Node probe(GroupFile file, int self) throws IOException {
    Signer verifier = ByzantineGroup.of(file).verifier();
    return process(file, self, verifier, false, null, FirstEpoch.ofProbe(file, self));
  }

  private static Node process(
      GroupFile file,
      int self,
      @Nullable Signer signer,
      boolean callerRuns,
      @Nullable LogIdentity identity,
      FirstEpoch epoch)
      throws IOException {
    // A replica that lags in a former log would break the rules of this one, and count as a liar.
    LogIdentity checked =
        signer != null && file.toleratesLies()
            ? LogIdentity.ofLinks(
                Sha256.of(Value.of(ByzantineGroup.of(file).region().name()))
                    .slice(0, Long.BYTES)
                    .word())
            : identity;
    Node node = connect(file, self, signer, callerRuns, checked, epoch);
    if (signer != null) {
      disconnectRemoved(file, node);
    }
    return node;
  }

  /** Lets a replica's process stop calling the removed machines. */
  public static void disconnectRemoved(GroupFile file, Node node) {
    node.execute(() -> {
      file.removed().stream().forEach(number -> node.disconnect(number, true, false));
      file.removedMemories().stream().forEach(number -> node.disconnect(number, false, true));
    });
  }

  private static Node connect(
      GroupFile file,
      int self,
      @Nullable Signer signer,
      boolean callerRuns,
      @Nullable LogIdentity identity,
      FirstEpoch epoch)
      throws IOException {
    if (file.isOverRdma()) {
      return Rdma.process(file, self, signer, identity, epoch);
    }
    SocketProcess.Settings settings =
        SocketProcess.of(self, file.group(), current(file, file.credentials().ofReplica(self)))
            .epoch(epoch.number(), epoch.isGuessed(), epoch::raised);
    Endpoint bound = file.boundReplica(self, "listen");
    Bindings.warnOfLoopback(file, "replica " + self, bound);
    settings.bind(bound);
    if (identity != null) {
      settings.identity(identity);
    }
    if (callerRuns) {
      settings.callerRuns();
    }
    if (signer != null) {
      settings
          .signer(signer)
          .onlyMemories(usedMemories(file))
          .messageBytesMax(BYZANTINE_MESSAGE_BYTES_MAX)
          .linkBytesMax(BYZANTINE_LINK_BYTES_MAX);
    } else if (file.stateLimit().isOn()) {
      // The messages to a stopped replica pile up, and must not fill a small heap.
      settings.linkBytesMax(Math.min(LINK_BYTES_MAX, Runtime.getRuntime().maxMemory() / 8));
    }
    return settings.start();
  }

  /**
   * Starts the process of a learner or a typed client, which calls the replicas over sockets.
   *
   * @param signer null on the crash log
   */
  public static SocketGuest guest(GroupFile file, @Nullable Signer signer, boolean callerRuns)
      throws IOException {
    Security security = file.credentials().ofClient();
    SocketGuest guest =
        SocketGuest.start(file.learners(), current(file, security), signer, callerRuns);
    guest.execute(() -> file.removed().stream().forEach(guest::disconnect));
    return guest;
  }

  /** Starts an event loop without connections. */
  public static Node clientLoop() throws IOException {
    return SocketGuest.start(List.of(), PreSharedKeys.ofPairs(Map.of()), null, false);
  }

  /**
   * Lets a replica answer learners and typed clients at its address for members, if that is a
   * socket. The requests to a crash log are not signed, so only the group's clients may connect.
   *
   * @return the further port for them; null if the group gives the replica none
   */
  public static SocketGuest.@Nullable Port serveGuests(
      GroupFile file,
      Node replica,
      int requestBytesMax,
      BiFunction<ClientIdentity, Value, CompletableFuture<Value>> answers)
      throws IOException {
    if (replica instanceof SocketProcess sockets) {
      SocketGuest.serve(sockets, requestBytesMax, answers, !file.toleratesLies());
    }
    if (file.learners(replica.self()).isEmpty()) {
      return null;
    }
    return SocketGuest.Port.serve(
        replica,
        file.boundReplica(replica.self(), "learners"),
        current(file, file.credentials().ofReplica(replica.self())),
        requestBytesMax,
        answers,
        !file.toleratesLies());
  }

  /** Opens the store of a replica; {@link Archive#NONE} if it has none. */
  public static Archive archive(GroupFile file, int self) throws IOException {
    Path store = file.storeOf(self);
    file.stores().requireNoDataLeft(self, "replica", store);
    if (store == null) {
      return Archive.NONE;
    }
    ByzantineGroup byzantine = file.byzantine();
    if (byzantine == null) {
      return archive(file, self, store);
    }
    Path own = byzantine.storeAt(store);
    Archive archive = archive(file, self, own);
    try {
      // Contents without a name are not this log's. The replica refuses them, and they stay
      // unnamed.
      if (archive instanceof FileArchive files && files.isEmpty()) {
        IdentityFile.claim(own, byzantine.region().name());
      }
      return archive;
    } catch (IOException e) {
      archive.close();
      throw e;
    }
  }

  private static Archive archive(GroupFile file, int self, Path store) throws IOException {
    if (!file.stores().impliesStore(self) && !file.stores().namesStore(self)) {
      createDirectory(store);
      Ownership.claimDefaultDirectory(file);
    }
    return open(file, store);
  }

  private static FileArchive open(GroupFile file, Path store) throws IOException {
    FileArchive archive =
        file.replicas().size() == 1
            ? FileArchive.openOnlyCopy(store, file.forcesStores())
            : FileArchive.open(store, file.forcesStores());
    if (file.byzantine() == null) {
      archive.preferSnapshots(3L << 20); // Less than a quarter of the ring of a small state.
    }
    return archive;
  }

  /** Creates a directory and its parents, so that they are still there after a power failure. */
  static void createDirectory(Path directory) throws IOException {
    try {
      DurableFiles.createPrivateDirectories(directory);
    } catch (FileSystemException e) {
      String why =
          e instanceof FileAlreadyExistsException
              ? "a file has that name"
              : IoErrors.cause(e, "permission denied");
      throw new IOException(
          "cannot make the directory " + e.getFile() + ": " + why + "; set another 'directory'", e);
    }
  }
}
