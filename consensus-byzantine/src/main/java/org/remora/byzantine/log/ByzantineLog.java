package org.remora.byzantine.log;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.GroupChecks;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.disk.LastEntry;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.ClientTable;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.Machine;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * A replicated log that tolerates Byzantine replicas. This record is its configuration, which must
 * be equal at all replicas. Correct replicas apply the same commands in the same order as long as
 * at most f of n ≥ 2·f + 1 replicas are Byzantine, and at most {@link #lyingMemories} memories lie.
 * The log makes progress as long as, in addition, a {@linkplain #quorum quorum} of correct memories
 * answers and the network has recurring periods in which messages arrive in time.
 *
 * <p>The log takes one region of every memory, with a {@linkplain
 * org.remora.memory.LegalChange.Fenced fence}. The fence lets a memory refuse the operations of
 * replaced leaders. The memories' hosts define the region from this configuration. If processes
 * could define regions, a Byzantine process could define this region first, with other settings.
 *
 * @param number the id of the region
 * @param processes n, the number of replicas, at most {@value #PROCESSES_MAX}
 * @param faults f, how many replicas may be Byzantine
 * @param ring the capacity of a ring buffer, in entries. Every memory holds one ring buffer for
 *     each replica, which writes its entries there while it leads. The leader may overwrite an
 *     entry only after f other replicas have signed it. So the capacity also limits how many
 *     entries can be waiting for these signatures
 * @param entryBytes the largest size of an entry, in bytes; a command has at most {@link
 *     #commandBytes}
 * @param patienceNanos the timeout for a decision, after which a replica asks for another leader.
 *     It doubles while nothing is decided. Only speed depends on it
 * @param run a unique name for the log. A log that starts anew with the same keys, on other or
 *     emptied memories, needs a name that was never used. Otherwise signatures from the earlier log
 *     would be valid again
 * @param checkpointEvery the number of entries from one checkpoint to the next. At a checkpoint
 *     each replica signs a snapshot of its state machine. Once n − f replicas have signed the same
 *     snapshot, the checkpoint is stable, and entries before it may be discarded
 * @param entriesMax the maximum number of entries after the last stable checkpoint. A replica keeps
 *     about twice that many entries, so that a replica slightly behind needs no snapshot
 * @param checkpointBytes limits a replica's memory use. Let L be the larger of {@code
 *     checkpointBytes} and the size of the last snapshot. A checkpoint is also made when the
 *     entries since the last checkpoint add up to L bytes. A replica needs about 4·L bytes for
 *     entries, and about twice {@code checkpointBytes} for pending requests
 * @param chunkBytes the size of the chunks in which a snapshot is sent
 * @param clients the number of founding {@link ByzantineClient}s, at most {@value #CLIENTS_MAX}.
 *     Client k signs as process n + k
 * @param administrator the client that may {@linkplain ByzantineClient#addClient change the
 *     clients} and {@linkplain ByzantineClient#end end} the log; 0 if nobody may
 * @param predecessor names the log whose final state this log starts from; empty if there is none.
 *     See {@link #withPredecessor}
 * @param group the keys of the members, if the region names the log; else empty. See {@link
 *     #withGroup}
 * @param lyingMemories b, how many of m ≥ 3·b + 1 memories may lie; 0 if every memory's host is
 *     trusted. See {@link #withLyingMemories}
 * @param removed the numbers whose replica is gone. See {@link #withRemoved}
 * @param removedMemories the numbers whose memory is gone
 * @param features those that are on before the first entry. See {@link #withFeatures}
 */
public record ByzantineLog(
    int number,
    int processes,
    int faults,
    int ring,
    int entryBytes,
    long patienceNanos,
    Value run,
    int checkpointEvery,
    int entriesMax,
    int checkpointBytes,
    int chunkBytes,
    int clients,
    int administrator,
    Value predecessor,
    Value group,
    int lyingMemories,
    ProcessSet removed,
    ProcessSet removedMemories,
    List<String> features) {
  /** The most replicas of a log. */
  public static final int PROCESSES_MAX = 15;

  /** The most clients that a log is founded with. Its administrator can add more. */
  public static final int CLIENTS_MAX = ClientTable.FOUNDERS_MAX;

  /** The version of the protocol. Replicas and clients of different versions share no signature. */
  private static final int VERSION = 3;

  private static final int ENTRY_BYTES_DEFAULT = 16 * 1024;
  private static final int RING_DEFAULT = 64;
  private static final long PATIENCE_NANOS_DEFAULT = 200_000_000;
  private static final int CHECKPOINT_EVERY_DEFAULT = 1024;
  private static final int ENTRIES_MAX_DEFAULT = 4 * CHECKPOINT_EVERY_DEFAULT;
  private static final int CHECKPOINT_BYTES_DEFAULT = 4 << 20;
  private static final int CHUNK_BYTES_DEFAULT = 64 * 1024;

  /**
   * Checks the configuration.
   *
   * @throws IllegalArgumentException if a number is out of its range, or unless n ≥ 2·f + 1
   */
  public ByzantineLog {
    Objects.requireNonNull(run);
    if (processes < 1 || processes > PROCESSES_MAX || faults < 0) {
      throw new IllegalArgumentException(
          "a log needs 1 to "
              + PROCESSES_MAX
              + " replicas ('processes'), and the number of tolerated faults ('faults') must not be"
              + " negative; got processes="
              + processes
              + ", faults="
              + faults);
    }
    if (!removed.without(ProcessSet.all(processes)).isEmpty()) {
      throw new IllegalArgumentException("the log has no machines " + removed + " to remove");
    }
    GroupChecks.requireCorrectMajority(processes - removed.size(), faults);
    if (ring < 2 || entryBytes < 2 * Config.REQUEST_BYTES || patienceNanos < 1 || run.isBottom()) {
      throw new IllegalArgumentException(
          "invalid settings of the log: ring (the ring buffer's capacity) must be at least 2;"
              + " entryBytes must be at least "
              + 2 * Config.REQUEST_BYTES
              + "; patienceNanos (the timeout) must be positive; run (the log's unique name)"
              + " must not be Value.BOTTOM; got ring="
              + ring
              + ", entryBytes="
              + entryBytes
              + ", patienceNanos="
              + patienceNanos
              + ", run="
              + (run.isBottom() ? "Value.BOTTOM" : "(valid)"));
    }
    if (checkpointEvery < 1 || entriesMax / 2 < checkpointEvery || chunkBytes < 1) {
      throw new IllegalArgumentException(
          "checkpointEvery must be at least 1, entriesMax at least twice checkpointEvery,"
              + " and chunkBytes at least"
              + " 1; the given values are "
              + checkpointEvery
              + ", "
              + entriesMax
              + " and "
              + chunkBytes);
    }
    if (checkpointBytes < 1) {
      throw new IllegalArgumentException(
          "checkpointBytes must be at least 1, not " + checkpointBytes);
    }
    if (clients < 0 || clients > CLIENTS_MAX) {
      throw new IllegalArgumentException(
          "a log has at most " + CLIENTS_MAX + " clients, not " + clients);
    }
    if (administrator < 0 || administrator > clients) {
      throw new IllegalArgumentException(
          "the administrator must be one of the clients 1 to "
              + clients
              + ", not "
              + administrator);
    }
    if (lyingMemories < 0 || lyingMemories > (Roster.MEMORIES_MAX - 1) / 3) {
      throw new IllegalArgumentException(
          "a log tolerates 0 to "
              + (Roster.MEMORIES_MAX - 1) / 3
              + " lying memories, not "
              + lyingMemories);
    }
    Objects.requireNonNull(predecessor);
    Objects.requireNonNull(group);
    features = List.copyOf(new TreeSet<>(features));
    for (String feature : features) {
      if (!Release.CURRENT.features().contains(feature)) {
        throw new IllegalArgumentException(
            "Remora %s has no feature '%s', only %s"
                .formatted(Release.CURRENT.version(), feature, Release.CURRENT.features()));
      }
    }
  }

  /**
   * A log of n replicas, of which ⌊(n−1)/2⌋ may be Byzantine. Defaults: entries of up to 16 KiB, a
   * ring of 64 entries, a timeout of 200 ms, a checkpoint every 1024 entries or 4 MiB.
   */
  public static ByzantineLog of(int number, int processes) {
    return new ByzantineLog(
        number,
        processes,
        (processes - 1) / 2,
        RING_DEFAULT,
        ENTRY_BYTES_DEFAULT,
        PATIENCE_NANOS_DEFAULT,
        Value.EMPTY,
        CHECKPOINT_EVERY_DEFAULT,
        ENTRIES_MAX_DEFAULT,
        CHECKPOINT_BYTES_DEFAULT,
        CHUNK_BYTES_DEFAULT,
        0,
        0,
        Value.EMPTY,
        Value.EMPTY,
        0,
        ProcessSet.none(),
        ProcessSet.none(),
        List.of());
  }

  /**
   * This log for at most {@code count} Byzantine replicas. Fewer replicas then sign each entry, and
   * a liar is left behind sooner. The number is part of the log's identity.
   */
  public ByzantineLog withFaults(int count) {
    return with(draft -> draft.faults = count);
  }

  /**
   * This log with {@linkplain Release#features features} that are on from its beginning, so that no
   * command precedes them. They are part of the log's identity. A successor has the features of its
   * predecessor's state instead.
   *
   * @throws IllegalArgumentException if this release lacks one
   */
  public ByzantineLog withFeatures(List<String> names) {
    return with(draft -> draft.features = names);
  }

  /** This log with a ring of {@code entries} entries. */
  public ByzantineLog withRing(int entries) {
    return with(draft -> draft.ring = entries);
  }

  /** This log with entries of up to {@code bytes} bytes. */
  public ByzantineLog withEntryBytes(int bytes) {
    return with(draft -> draft.entryBytes = bytes);
  }

  /** This log with another timeout for decisions; see {@link #patienceNanos}. */
  public ByzantineLog withPatienceNanos(long nanos) {
    return with(draft -> draft.patienceNanos = nanos);
  }

  /** This log with a name for its run; see {@link #run}. */
  public ByzantineLog withRun(Value name) {
    return with(draft -> draft.run = name);
  }

  /**
   * This log with a checkpoint every {@code every} entries, and at most {@code entriesMax} entries
   * after the last stable one; see {@link #checkpointEvery} and {@link #entriesMax}.
   */
  public ByzantineLog withCheckpoints(int every, int entriesMax) {
    return with(draft -> {
      draft.checkpointEvery = every;
      draft.entriesMax = entriesMax;
    });
  }

  /**
   * This log with a checkpoint every {@code bytes} bytes of entries; see {@link #checkpointBytes}.
   */
  public ByzantineLog withCheckpointBytes(int bytes) {
    return with(draft -> draft.checkpointBytes = bytes);
  }

  /** This log with snapshots in chunks of {@code bytes} bytes. */
  public ByzantineLog withChunkBytes(int bytes) {
    return with(draft -> draft.chunkBytes = bytes);
  }

  /** This log with {@code count} clients that trust no single replica; see {@link #clients}. */
  public ByzantineLog withClients(int count) {
    return with(draft -> draft.clients = count);
  }

  /** This log with an administrator, which may end it; see {@link #administrator}. */
  public ByzantineLog withAdministrator(int client) {
    return with(draft -> draft.administrator = client);
  }

  /**
   * This log as the successor of another one: it begins with that log's {@link FinalState}.
   * Replicas, f, memories and sizes may differ, but entries may not become smaller. Client k keeps
   * its sessions.
   *
   * @param old the log that ends
   * @param group as of {@link org.remora.memory.Signer#group}, of that log's signers
   */
  public ByzantineLog withPredecessor(ByzantineLog old, Value group) {
    return with(draft -> draft.predecessor = old.name(group));
  }

  /**
   * This log with its identity in the name of its {@link #region}. A host then refuses a journal of
   * another log, and a replica on a {@link org.remora.memory.Node} refuses the memories of another
   * log. If a majority is foreign, the replica stops. Each refusal names both logs.
   *
   * @param keys as of {@link org.remora.memory.Signer#group}, of this log's signers
   */
  public ByzantineLog withGroup(Value keys) {
    return with(draft -> draft.group = keys);
  }

  /**
   * This log with {@code count} memories that may lie, also in collusion with the f replicas. It
   * needs m ≥ 3·count + 1 memories, and waits for a {@linkplain #quorum quorum} of them. The number
   * is part of the log's identity, so only a successor can have another one.
   */
  public ByzantineLog withLyingMemories(int count) {
    return with(draft -> draft.lyingMemories = count);
  }

  /**
   * This log without the replicas and memories that have these numbers. The others keep theirs. All
   * bounds and quorums are those of the remaining machines, and f falls if it must. The set is part
   * of the log's identity, so only a successor can have another one. The memories' hosts must
   * refuse the removed replicas, or their wishes could end epochs beside those of the f liars.
   */
  public ByzantineLog withRemoved(ProcessSet machines) {
    return withRemoved(machines, machines);
  }

  /** As above, if replicas and memories have separate machines. */
  public ByzantineLog withRemoved(ProcessSet replicas, ProcessSet memories) {
    return with(draft -> {
      draft.removed = replicas;
      draft.removedMemories = memories;
      draft.faults = Math.min(faults, (processes - replicas.size() - 1) / 2);
    });
  }

  /** The numbers of the replicas: 1 to n, without the {@link #removed} ones. */
  public ProcessSet replicas() {
    return ProcessSet.all(processes).without(removed);
  }

  /**
   * How many of m memories must answer: ⌈(m + b + 1) / 2⌉, so that two quorums share a correct
   * memory. With trusted memories that is a majority. The argument includes removed ones.
   */
  public int quorum(int memories) {
    return config().quorum(memories);
  }

  /** The components that a {@code with…} method may change. */
  private final class Draft {
    int faults = faults();
    int ring = ring();
    int entryBytes = entryBytes();
    long patienceNanos = patienceNanos();
    Value run = run();
    int checkpointEvery = checkpointEvery();
    int entriesMax = entriesMax();
    int checkpointBytes = checkpointBytes();
    int chunkBytes = chunkBytes();
    int clients = clients();
    int administrator = administrator();
    Value predecessor = predecessor();
    Value group = group();
    int lyingMemories = lyingMemories();
    ProcessSet removed = removed();
    ProcessSet removedMemories = removedMemories();
    List<String> features = features();
  }

  private ByzantineLog with(Consumer<Draft> change) {
    Draft draft = new Draft();
    change.accept(draft);
    return new ByzantineLog(
        number,
        processes,
        draft.faults,
        draft.ring,
        draft.entryBytes,
        draft.patienceNanos,
        draft.run,
        draft.checkpointEvery,
        draft.entriesMax,
        draft.checkpointBytes,
        draft.chunkBytes,
        draft.clients,
        draft.administrator,
        draft.predecessor,
        draft.group,
        draft.lyingMemories,
        draft.removed,
        draft.removedMemories,
        draft.features);
  }

  /** For Remora's own modules: the settings as the parts of a replica use them. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public Config config() {
    return new Config(
        number,
        processes,
        faults,
        ring,
        entryBytes,
        patienceNanos,
        checkpointEvery,
        entriesMax,
        checkpointBytes,
        chunkBytes,
        clients,
        administrator,
        lyingMemories,
        group.length() == 0
            ? "byzantine-log"
            : "byzantine-log-" + HexFormat.of().formatHex(identity(group).toBytes(), 0, 8),
        removed,
        removedMemories,
        predecessor.length() == 0 ? features : List.of());
  }

  /** The most bytes of a command. */
  public int commandBytes() {
    return config().commandBytes();
  }

  /**
   * The most bytes of a command or question of a {@link ByzantineClient}. An added client, or one
   * with a new key, has 32 bytes less: its requests carry the key.
   */
  public int clientBytes() {
    return config().clientBytes();
  }

  /**
   * The region that every memory must hold. Each process owns two registers for its mark, followed
   * by the registers of its ring.
   */
  public Region region() {
    return config().region();
  }

  /**
   * The last decided entry in the store of a replica; 0 for none, and −1 if a Byzantine log has not
   * written the store. No signature is checked.
   *
   * @param store hands its contents to the argument
   * @throws MalformedValueException if they have the format of a later release, or cannot be right
   */
  public static long lastEntryIn(Consumer<Archive.Recovery> store) {
    LastEntry last = new LastEntry();
    store.accept(last);
    return last.index();
  }

  /**
   * The identity of this log: a hash that differs from those of all other logs and of its own
   * earlier runs. Every signature covers it, and it is the hash of the empty history.
   *
   * @param group as of {@link org.remora.memory.Signer#group}
   */
  public Value identity(Value group) {
    return Statement.digest(new ValueWriter().putInt(VERSION).putBytes(name(group)).toValue());
  }

  /**
   * The hash by which a successor and its predecessor name each other. It is the same in all
   * versions of the protocol, so a log of one version can succeed that of another. In version 2 it
   * was the identity, too.
   */
  public Value name(Value group) {
    Value name = Value.of("Remora byzantine log 3".getBytes(StandardCharsets.US_ASCII));
    ValueWriter settings =
        new ValueWriter()
            .putValue(name)
            .putInt(number)
            .putInt(processes)
            .putInt(faults)
            .putInt(ring)
            .putInt(entryBytes)
            .putInt(checkpointEvery)
            .putInt(entriesMax)
            .putInt(checkpointBytes)
            .putInt(chunkBytes)
            .putInt(clients)
            .putInt(administrator)
            .putValue(group)
            .putValue(run)
            .putValue(predecessor);
    if (lyingMemories > 0 || !removed.isEmpty() || !removedMemories.isEmpty()) {
      settings.putInt(lyingMemories); // Replicas that count other quorums must share no signature.
      removed.stream().forEach(settings::putInt);
    }
    if (!removedMemories.equals(removed)) {
      settings.putInt(0); // No machine has this number.
      removedMemories.stream().forEach(settings::putInt);
    }
    if (!features.isEmpty()) {
      settings.putInt(-1);
      features.forEach(feature -> settings.putValue(Value.of(feature)));
    }
    return Statement.digest(settings.toValue());
  }

  /** Checks the signatures of this log for a reader that is neither a replica nor a client. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public Proofs verifier(Signer signer) {
    return new Proofs(config(), 0, signer, identity(signer.group()), ByzantineLogRules.KEPT);
  }

  /**
   * Starts the replica of one process. The {@link #region} must be defined at every memory, and
   * every process must join with an equal log.
   *
   * @throws IllegalArgumentException if the machine has another number of processes, a memory has
   *     no fences, or this log succeeds another one
   * @throws IllegalStateException if the process has no signer
   */
  public ByzantineReplica join(ProcessContext process, StateMachine machine) {
    return join(process, machine, ByzantineLogRules.KEPT);
  }

  /**
   * Starts the replica of one process in a log that succeeds another one. A replica that restarts
   * needs the same state again.
   *
   * @param state the final state of that other log
   * @throws IllegalArgumentException as for a log without a predecessor, or if the state names
   *     another successor
   * @throws IllegalStateException if the process has no signer
   */
  public ByzantineReplica join(ProcessContext process, StateMachine machine, FinalState state) {
    return join(process, machine, ByzantineLogRules.KEPT, state, Archive.NONE);
  }

  /**
   * Prepares the replica of one process, for more choices than {@link #join} offers, such as a
   * disk.
   */
  public ReplicaBuilder replica(ProcessContext process, StateMachine machine) {
    return new ReplicaBuilder(this, process, machine);
  }

  ByzantineReplica join(ProcessContext process, StateMachine machine, ByzantineLogRules rules) {
    return join(process, machine, rules, null, Archive.NONE);
  }

  /**
   * Starts a replica.
   *
   * @param beginning the final state of the predecessor; null if this log has none
   */
  ByzantineReplica join(
      ProcessContext process,
      StateMachine machine,
      ByzantineLogRules rules,
      @Nullable FinalState beginning,
      Archive archive) {
    ReplicaBuilder.check(this, process, rules, beginning);
    RequestExecutor.Predecessor state = beginning == null ? null : beginning.state();
    return new ByzantineReplica(
        process,
        new Core(
            config(),
            identity(process.signer().group()),
            process,
            rules,
            machine,
            archive,
            ByzantineReplica.FAILURES,
            state));
  }

  /**
   * Defines the region at every memory of a machine and starts the replica of every process.
   *
   * @param machines the state machines of processes 1, 2, …
   * @return the replicas of processes 1, 2, …, without the removed ones
   */
  public List<ByzantineReplica> install(Machine machine, List<? extends StateMachine> machines) {
    machine.defineEverywhere(region());
    List<ByzantineReplica> replicas = new ArrayList<>();
    replicas().stream().forEach(p -> replicas.add(join(machine.process(p), machines.get(p - 1))));
    return replicas;
  }
}
