package org.remora.group.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.byzantine.log.ByzantineLearner;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.ReplicaBuilder;
import org.remora.byzantine.log.SessionSeed;
import org.remora.byzantine.log.SignedNote;
import org.remora.byzantine.log.spi.LiarProvider;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.log.Log;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.Archive;
import org.remora.memory.Node;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.platform.Platform;
import org.remora.memory.release.Release;
import org.remora.migrate.ByzantineGroups;
import org.remora.migrate.Founding;
import org.remora.socket.SocketGuest;
import org.slf4j.LoggerFactory;

/**
 * The {@code byzantine} section of a group file, the YAML file that configures a group of replicas.
 * The section names the signing keys of replicas and clients. A group with this section runs the
 * Byzantine fault-tolerant log.
 */
@SuppressWarnings("exports") // the command requires the Byzantine log
public final class ByzantineGroup {
  private final YamlMap settings;
  private final Membership members;
  private final ByzantineLog log;

  /** The format of the file {@code members}. */
  private final int format;

  private final boolean limitsServers;

  /** A further key that may sign notes, in hexadecimal; empty for none. */
  final String administratorKey;

  /** The group whose state this one continues with; null for none. */
  private final @Nullable ByzantineGroup predecessor;

  /** The replacement of a replica that has ended the predecessor; null after another hand-over. */
  private final Successions.@Nullable Step step;

  /**
   * Reads the settings.
   *
   * @throws GroupException if they are invalid
   */
  ByzantineGroup(
      YamlMap settings,
      Founding founding,
      int replicas,
      int memories,
      @Nullable ByzantineGroup predecessor,
      Successions.@Nullable Step step) {
    this.step = step;
    this.settings = settings;
    this.predecessor = predecessor;
    if (settings.has("succeeds") != settings.has("state")) {
      throw settings.mistake(
          "the settings 'succeeds' (the previous group's file) and 'state' (the file with that"
              + " group's final state) must be given together");
    }
    ByzantineLog made;
    try {
      members =
          step == null || predecessor == null
              ? Membership.load(settings.path("members"))
              : predecessor.with(step.replacement());
      format =
          step == null || predecessor == null
              ? Membership.format(settings.path("members"))
              : predecessor.format;
      limitsServers = founding.limitsServers(format);
      String run = settings.valueOr("run", "", text -> text);
      // Servers that differ in this setting would diverge, so it is part of the identity.
      run += limitsServers ? "\nlimit-servers" : "";
      // So would orderers with different backups. A backup's name has the hash of its bytes.
      run += settings.has("backup") ? "\nbackup " + settings.path("backup").getFileName() : "";
      // A successor has another region, so that a memory may keep its store.
      made =
          ByzantineLog.of(predecessor == null ? 0 : predecessor.log.number() + 1, replicas)
              .withClients(members.processes() - replicas)
              .withRun(Value.of(run))
              .withGroup(verifier().group());
    } catch (IOException e) {
      throw settings.mistake("members", String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      throw settings.mistake(
          "members",
          "must list the public keys of the "
              + replicas
              + " replicas, then those of the clients: "
              + e.getMessage());
    }
    try {
      made = made.withFeatures(founding.features(format, Release.BASE));
    } catch (IllegalArgumentException unknown) {
      throw settings.mistake(String.valueOf(unknown.getMessage()));
    }
    made = ByzantineSettings.apply(settings, made, memories);
    if (step != null && predecessor != null) {
      Replacement.Resize resize = step.replacement().resize();
      made =
          made.withRemoved(Successions.removed(step, false), Successions.removed(step, true))
              .withLyingMemories(
                  resize == null ? predecessor.log.lyingMemories() : resize.lyingMemories());
    }
    made = ByzantineSettings.fitted(settings, made, memories);
    if (settings.has("administrator")) {
      int client = settings.number("administrator", 0);
      if (client < 1 || client > made.clients()) {
        throw settings.mistake(
            "administrator",
            "the client number must be in 1.." + made.clients() + ", not " + client);
      }
      made = made.withAdministrator(client);
    }
    administratorKey = settings.valueOr("administrator-key", "", NoteSignatures::parseKey);
    log =
        predecessor == null
            ? made
            : made.withPredecessor(predecessor.log, predecessor.verifier().group());
  }

  /** The section of a group. A group without one gets a {@link GroupException}. */
  public static ByzantineGroup of(Group group) {
    ByzantineGroup keys = GroupFile.of(group).byzantine();
    if (keys == null) {
      throw new GroupException(group + " has no section 'byzantine'");
    }
    return keys;
  }

  /**
   * Writes the signing keys of a group and its file {@code members} into a directory, unless that
   * file is there already.
   */
  public static void createKeys(Path directory, int replicas, int clients, Random random)
      throws IOException {
    if (Files.exists(directory.resolve("members"))) {
      return;
    }
    DurableFiles.createDirectories(directory);
    List<PublicKey> keys = new ArrayList<>();
    for (int member = 1; member <= replicas + clients; member++) {
      PrivateKey key = newKey(random);
      String name = member <= replicas ? "process-" + member : "client-" + (member - replicas);
      keys.add(keyAt(directory.resolve(name + ".pem"), key));
    }
    Path draft = directory.resolve("members.part");
    Files.deleteIfExists(draft);
    new Membership(keys).save(draft);
    DurableFiles.move(draft, directory.resolve("members"));
  }

  /** Whether a change of machines has ended this key of a replica. */
  public boolean hasRetired(Value key) {
    return predecessor != null
        && !isReplicaKey(key)
        && (predecessor.hasRetired(key) || (step != null && predecessor.isReplicaKey(key)));
  }

  private boolean isReplicaKey(Value key) {
    return log.replicas().stream().anyMatch(each -> members.key(each).toValue().equals(key));
  }

  /**
   * The key that has signed the last note, or else the administrator's first one; in hexadecimal.
   */
  String noteSigner() {
    if (predecessor == null
        || !firstAdministratorKey().equals(predecessor.firstAdministratorKey())) {
      return NoteSignatures.hex(firstAdministratorKey());
    }
    return step == null || step.signer().isEmpty() ? predecessor.noteSigner() : step.signer();
  }

  private Value firstAdministratorKey() {
    return verifier().key(log.processes() + log.administrator());
  }

  /** Whether an earlier replacement has given this key to a member, also before a hand-over. */
  public boolean hasIssued(PublicKey key) {
    Replacement.Memory memory = step == null ? null : step.replacement().memory();
    return (step != null && Objects.equals(key, step.replacement().key()))
        || (memory != null && Objects.equals(key, memory.key()))
        || (predecessor != null && predecessor.hasIssued(key));
  }

  Set<String> revoked() {
    Set<String> all = predecessor == null ? new TreeSet<>() : predecessor.revoked();
    if (step != null) {
      all.addAll(step.replacement().revoked());
    }
    return all;
  }

  /** Whether each server of the coordination service gets only a share of the state's limit. */
  public boolean limitsServers() {
    return log.lyingMemories() > 0 || limitsServers;
  }

  /** Whether the memories have signing keys, as over RDMA. */
  public boolean hasMemoryKeys() {
    return settings.has("memories");
  }

  private List<PublicKey> memoryKeys() throws IOException {
    if (step == null || predecessor == null) {
      return new ArrayList<>(Membership.load(settings.path("memories")).keys());
    }
    List<PublicKey> keys = predecessor.memoryKeys();
    Replacement.Memory memory = step.replacement().memory();
    if (memory != null && memory.key() != null && memory.number() <= keys.size()) {
      keys.set(memory.number() - 1, memory.key());
    } else if (memory != null && memory.key() != null && step.replacement().adds()) {
      keys.add(memory.key());
    }
    return keys;
  }

  private Membership with(Replacement replacement) {
    if (replacement.key() == null) {
      return members;
    }
    List<PublicKey> keys = new ArrayList<>(members.keys());
    if (replacement.replica() > log.processes()) {
      keys.add(log.processes(), replacement.key()); // before those of the clients
    } else {
      keys.set(replacement.replica() - 1, replacement.key());
    }
    try {
      return new Membership(keys);
    } catch (IllegalArgumentException e) {
      throw new GroupException(
          "replica " + replacement.replica() + " cannot have this key: " + e.getMessage());
    }
  }

  /** The file with a private key, such as that of {@code client-2}. It need not exist. */
  public Path keyFile(String name) {
    return settings.path("keys").resolve(name + ".pem");
  }

  /**
   * The name of a replica's private key on this machine. A replacement writes the new key beside
   * the old one, with the successor's number in its name.
   */
  private String keyName(int replica) {
    return keyName("process-" + replica, members.key(replica));
  }

  private String keyName(String member, PublicKey key) {
    // The contents decide, because a failed command may have left a key that was never used.
    for (int generation = step == null ? 0 : step.generation(); generation > 0; generation--) {
      String name = member + "." + generation;
      if (isKeyOf(key, name)) {
        return name;
      }
    }
    return member;
  }

  /** The public key of the private key in a file. A missing file is generated first, durably. */
  public static PublicKey keyAt(Path file) throws IOException {
    return keyAt(file, newKey(Platform.current().random()));
  }

  private static PrivateKey newKey(Random random) {
    byte[] seed = new byte[Ed25519.KEY_BYTES];
    random.nextBytes(seed);
    return PrivateKey.ofSeed(seed);
  }

  private static PublicKey keyAt(Path file, PrivateKey ifMissing) throws IOException {
    if (Files.isRegularFile(file)
        && Files.readString(file, StandardCharsets.ISO_8859_1).chars().allMatch(c -> c == 0)) {
      Files.delete(file); // left by a crash before the key was on the disk
    }
    if (!Files.exists(file)) {
      KeyFiles.save(ifMissing, file);
    }
    if (Files.isWritable(file)) { // also an existing one: its writer may have been killed
      DurableFiles.force(file);
    }
    return KeyFiles.loadPrivate(file).publicKey();
  }

  /** The file for the private key of the replacement of a member, such as {@code memory-4}. */
  public Path newKeyFile(String member) {
    return keyFile(member + "." + (step == null ? 1 : step.generation() + 1));
  }

  /** The files with the present private keys of a replica and of the memory with its number. */
  public List<Path> keyFilesOf(Seat machine) {
    int number = machine.number();
    List<Path> files = new ArrayList<>();
    try {
      if (machine.hasReplica()) {
        files.add(keyFile(keyName(number)));
      }
      if (machine.hasMemory() && hasMemoryKeys()) {
        files.add(keyFile(keyName("memory-" + number, memoryKeys().get(number - 1))));
      }
      return files;
    } catch (IOException e) {
      throw settings.mistake("memories", String.valueOf(e.getMessage()));
    }
  }

  /** Whether this machine has the private key of a replica. */
  public boolean hasKeyOf(int replica) {
    return log.replicas().contains(replica) && isKeyOf(members.key(replica), keyName(replica));
  }

  private boolean isKeyOf(PublicKey key, String name) {
    try {
      return KeyFiles.loadPrivate(keyFile(name)).publicKey().equals(key);
    } catch (IOException missingOrUnreadable) {
      return false;
    }
  }

  /** Checks the signatures of this group. */
  public Signer verifier() {
    return Ed25519Signer.verifier(Ed25519.bouncyCastle(), members);
  }

  /** Whether this group continues with the state of that one. */
  public boolean succeeds(ByzantineGroup old) {
    return predecessor != null
        && predecessor.log.equals(old.log)
        && predecessor.members.equals(old.members);
  }

  /** The first of this group's predecessors; this group if it has none. */
  ByzantineGroup first() {
    return predecessor == null ? this : predecessor.first();
  }

  /** The backup with which this log begins. A successor has a final state instead. */
  public Optional<Path> backup() {
    return predecessor == null && settings.has("backup")
        ? Optional.of(settings.path("backup"))
        : Optional.empty();
  }

  /** The file with the final state of the predecessor. */
  public Path stateFile() {
    return step == null ? settings.path("state") : Successions.file(step.before(), ".state");
  }

  /**
   * Reads the state with which this group begins; null if it succeeds no other.
   *
   * @throws GroupException if the file is missing, damaged, or not signed by the predecessor
   */
  public @Nullable FinalState beginning() {
    if (predecessor == null) {
      return null;
    }
    try {
      return FinalState.of(
          predecessor.log, predecessor.verifier(), Successions.storedState(stateFile()));
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      if (step != null) {
        throw new GroupException(
            "cannot use "
                + stateFile()
                + ": "
                + e.getMessage()
                + ". Only a replica's machine has this file. Without it, the replica fetches it from the others");
      }
      throw settings.mistake(
          "state",
          e.getMessage()
              + "; copy the state file written by 'remora client hand-over' to the path in this"
              + " setting");
    }
  }

  /**
   * The signer with which a member authenticates over RDMA.
   *
   * @param member its number among the replicas, followed by the memories
   */
  public Signer ofMember(int member) {
    if (!settings.has("memories")) {
      throw settings.mistake(
          "over RDMA the memories need keys, too: in the section 'byzantine', add 'memories: FILE'"
              + " with their public keys. 'remora init --byzantine --transport rdma' writes such a"
              + " group");
    }
    int replicas = log.processes();
    List<PublicKey> keys = new ArrayList<>(members.keys().subList(0, replicas));
    Membership all;
    try {
      keys.addAll(memoryKeys());
      all = new Membership(keys);
    } catch (IOException | IllegalArgumentException e) {
      throw settings.mistake("memories", String.valueOf(e.getMessage()));
    }
    if (member > all.processes()) {
      throw settings.mistake(
          "memories", "the file has no public key for memory " + (member - replicas));
    }
    return signer(
        Ed25519.bouncyCastle(),
        all,
        member,
        member <= replicas
            ? keyName(member)
            : keyName("memory-" + (member - replicas), all.key(member)));
  }

  /**
   * The name of the file that records the first start of a memory. Another run, and a successor,
   * have another name, because they begin with empty memories.
   */
  String firstStartFile(int memory) {
    return "memory-" + memory + "-" + region().name() + ".started";
  }

  /** As {@link ByzantineGroups#refuseVersion2}. */
  void refuseEarlierMemory(int memory, Function<String, Path> place) throws IOException {
    ByzantineGroups.refuseVersion2(
        memory, verifier().group().asBuffer(), log.number(), log.run().asBuffer(), place);
  }

  /** The log. */
  public ByzantineLog log() {
    return log;
  }

  /** The name of the log in files, requests and signatures. */
  String label() {
    return SignedNote.label(log, verifier().group());
  }

  /** The region that every memory holds. */
  Region region() {
    return log.region();
  }

  /**
   * The store of a replica of this log. A successor has one of its own beside the configured
   * directory, because the old replica may still run.
   *
   * @throws IOException if that store names another log; it is unchanged
   */
  public Path storeAt(Path configured) throws IOException {
    Path store =
        predecessor == null
            ? configured
            : configured.resolveSibling(configured.getFileName() + "-" + log.number());
    Optional<String> owner = IdentityFile.read(store);
    if (owner.isPresent() && !owner.get().equals(region().name())) {
      throw new IOException(
          ("the store %s belongs to log %s, but the group file describes %s. If 'members', 'run',"
                  + " 'administrator', 'lying-memories', 'fit-faults', 'features', 'limit-servers' or a size"
                  + " was changed, undo that: only a successor can have other ones. To add a client, run 'remora client"
                  + " add-client'. If the store is of another group, move it to a safe place")
              .formatted(store, owner.get(), region().name()));
    }
    return store;
  }

  /** A running replica, with its answers to signed requests and to learners. */
  public record Joined(Log log, Function<Value, CompletableFuture<Value>> answers) {}

  /** Starts a replica on a process. */
  public interface Joiner {
    /** Joins the log. {@code watch} gets the source of the reason why the replica has stopped. */
    Joined join(
        Node process,
        StateMachine machine,
        Archive archive,
        Consumer<Supplier<Optional<String>>> watch);
  }

  /**
   * Reads the state with which the log begins, so that a bad one stops a member before it connects.
   *
   * @throws GroupException as {@link #beginning}
   */
  public Joiner joiner() {
    FinalState beginning = beginning();
    return (process, machine, archive, watch) -> {
      ReplicaBuilder builder = log.replica(process, machine).archive(archive);
      ByzantineReplica replica = beginning == null ? builder.start() : succeed(builder, beginning);
      watch.accept(() -> replica.failure().map(ByzantineGroup::reason));
      return new Joined(
          replica.asLog(), replica.asLog().feature(SignedRequests.class).orElseThrow()::answer);
    };
  }

  /** As {@link #joiner()}, for a replica with a behaviour of the {@link LiarProvider}. */
  public Joiner joiner(String behaviour, Supplier<StateMachine> twin) {
    LiarProvider liars =
        LiarProvider.find()
            .orElseThrow(() ->
                new GroupException(
                    "a liar needs the artifact org.remora:remora-checking: add it to this program"));
    if (!liars.behaviours().contains(behaviour)) {
      throw new GroupException("a liar is one of " + liars.behaviours() + ", not " + behaviour);
    }
    FinalState beginning = beginning();
    return (process, machine, archive, watch) -> {
      LiarProvider.Started liar =
          liars.join(behaviour, log, process, machine, twin, beginning, archive);
      ByzantineReplica replica = liar.replicas().get(0);
      if (liar.replicas().size() == 1) { // Twins can break each other, and then lie on.
        watch.accept(() -> replica.failure().map(ByzantineGroup::reason));
      }
      return new Joined(replica.asLog(), liar.answers());
    };
  }

  /** Starts a learner. {@code watch} gets the source of the reason why it has stopped. */
  public Log learn(
      int client,
      SocketGuest guest,
      StateMachine machine,
      Consumer<Supplier<Optional<String>>> watch) {
    SessionSeed session =
        new SessionSeed(
            Platform.current().random().nextLong(), Platform.current().currentTimeMillis());
    ByzantineLearner learner =
        new ByzantineLearner(log, client, guest, session, guest::ask, machine);
    watch.accept(learner::failure);
    return learner;
  }

  /** The replica words its own failures for operators. Others need the name of their class. */
  private static String reason(Throwable why) {
    if (!(why instanceof IllegalStateException)) {
      return why.toString();
    }
    String text = String.valueOf(why.getMessage());
    Throwable cause = why.getCause();
    return cause == null || text.contains(String.valueOf(cause.getMessage()))
        ? text
        : text + ": " + cause;
  }

  private ByzantineReplica succeed(ReplicaBuilder builder, FinalState beginning) {
    try {
      return builder.from(beginning).start();
    } catch (IllegalArgumentException e) {
      throw new GroupException(
          stateFile()
              + ": "
              + e.getMessage()
              + "; check that this group's settings 'members', 'run' and 'administrator' are the"
              + " same as when 'remora client hand-over' wrote this state file");
    }
  }

  /**
   * The signer of a replica. Only replicas and learners use a native provider: the others make too
   * few signatures to regain the time that loading it takes.
   */
  public Signer ofReplica(int number) {
    Ed25519 fastest = Ed25519.best();
    LoggerFactory.getLogger(ByzantineGroup.class)
        .info("replica {} signs with {}", number, fastest.name());
    return signer(fastest, members, number, keyName(number));
  }

  /** The signer of a client, which may be one that the administrator has added. */
  public Signer ofClient(int number) {
    return ofClient(Ed25519.bouncyCastle(), number);
  }

  /** The same for a learner, which signs often enough to gain from a native provider. */
  public Signer ofLearner(int number) {
    return ofClient(Ed25519.best(), number);
  }

  private Signer ofClient(Ed25519 implementation, int number) {
    String name = "client-" + number;
    boolean mayChange = log.administrator() > 0 || predecessor != null;
    if (number < 1 || (number > log.clients() && !mayChange)) {
      throw new GroupException(
          "--client must be in 1.."
              + log.clients()
              + " (the group's number of clients), not "
              + number);
    }
    if (!mayChange) {
      return signer(implementation, members, log.processes() + number, name);
    }
    return Ed25519Signer.ofClient(implementation, privateKey(name), members);
  }

  /** The signer of a client whose private key is in the {@link #keyFile} with this name. */
  public Signer ofClientKey(String name) {
    return Ed25519Signer.ofClient(Ed25519.bouncyCastle(), privateKey(name), members);
  }

  private PrivateKey privateKey(String name) {
    try {
      return KeyFiles.loadPrivate(keyFile(name));
    } catch (IOException e) {
      throw new GroupException("cannot load the key of " + name + ": " + e.getMessage());
    }
  }

  private Signer signer(Ed25519 implementation, Membership among, int member, String name) {
    try {
      return new Ed25519Signer(implementation, member, privateKey(name), among);
    } catch (IllegalArgumentException e) {
      throw new GroupException(name + ".pem: " + e.getMessage());
    }
  }
}
