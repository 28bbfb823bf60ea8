package org.remora.apps.group;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PublicKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.FinalState;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.verbs.channel.PeerAuthentication;
import org.slf4j.LoggerFactory;

/**
 * The {@code byzantine} section of a group file, the YAML file that configures a group of replicas.
 * The section names the signing keys of replicas and clients. A group with this section runs the
 * Byzantine fault-tolerant log.
 */
final class ByzantineGroup {
  static final Set<String> KEYS =
      Set.of("members", "keys", "run", "memories", "administrator", "succeeds", "state");

  private static final int ENTRY_BYTES = 64 * 1024;

  /** A Byzantine leader can make a replica keep several rings of entries, so the ring is short. */
  private static final int RING = 16;

  /** The longest message between replicas. Entries and chunks are far shorter. */
  static final int MESSAGE_BYTES_MAX = 1 << 20;

  /** The bytes that wait for a stopped replica. It later fetches what was dropped. */
  static final int LINK_BYTES_MAX = 4 << 20;

  private final YamlMap settings;
  private final Membership members;
  private final ByzantineLog log;

  /** The group whose state this one continues with; null for none. */
  private final @Nullable ByzantineGroup predecessor;

  /**
   * Reads the settings.
   *
   * @throws BadInputException if they are invalid
   */
  ByzantineGroup(YamlMap settings, int replicas, @Nullable ByzantineGroup predecessor) {
    this.settings = settings;
    this.predecessor = predecessor;
    if (settings.has("succeeds") != settings.has("state")) {
      throw settings.mistake(
          "the settings 'succeeds' (the previous group's file) and 'state' (the file with that"
              + " group's final state) must be given together");
    }
    ByzantineLog made;
    try {
      members = Membership.load(settings.path("members"));
      String run = settings.has("run") ? settings.value("run", text -> text) : "";
      // A successor has another region, so that a memory may keep its store.
      made =
          ByzantineLog.of(predecessor == null ? 0 : predecessor.log.number() + 1, replicas)
              .withClients(members.processes() - replicas)
              .withEntryBytes(ENTRY_BYTES)
              .withRing(RING)
              .withRun(Value.of(run));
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
    if (settings.has("administrator")) {
      int client = settings.number("administrator", 0);
      if (client < 1 || client > made.clients()) {
        throw settings.mistake(
            "administrator",
            "the client number must be in 1.." + made.clients() + ", not " + client);
      }
      made = made.withAdministrator(client);
    }
    log =
        predecessor == null
            ? made
            : made.withPredecessor(predecessor.log, predecessor.verifier().group());
  }

  /** Checks the signatures of this group. */
  Signer verifier() {
    return Ed25519Signer.verifier(Ed25519.bouncyCastle(), members);
  }

  /** Whether this group continues with the state of that one. */
  boolean succeeds(ByzantineGroup old) {
    return predecessor != null
        && predecessor.log.equals(old.log)
        && predecessor.members.equals(old.members);
  }

  /** The file with the final state of the predecessor. */
  Path stateFile() {
    return settings.path("state");
  }

  /**
   * Reads the state with which this group begins; null if it succeeds no other.
   *
   * @throws BadInputException if the file is missing, damaged, or not signed by the predecessor
   */
  @Nullable FinalState beginning() {
    if (predecessor == null) {
      return null;
    }
    List<Value> all = new ArrayList<>();
    try (StateFile.Parts parts = StateFile.open(stateFile()).parts()) {
      parts.forEachRemaining(all::add);
      return FinalState.of(predecessor.log, predecessor.verifier(), all);
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      throw settings.mistake(
          "state",
          e.getMessage()
              + "; copy the state file written by 'remora client hand-over' to the path in this"
              + " setting");
    }
  }

  /**
   * The credentials of a member over RDMA.
   *
   * @param member its number among the replicas, followed by the memories
   */
  PeerAuthentication ofMember(int member) {
    int replicas = log.processes();
    List<PublicKey> keys = new ArrayList<>(members.keys().subList(0, replicas));
    Membership all;
    try {
      keys.addAll(Membership.load(settings.path("memories")).keys());
      all = new Membership(keys);
    } catch (IOException | IllegalArgumentException e) {
      throw settings.mistake("memories", String.valueOf(e.getMessage()));
    }
    if (member > all.processes()) {
      throw settings.mistake(
          "memories", "the file has no public key for memory " + (member - replicas));
    }
    return PeerAuthentication.signed(
        signer(
            Ed25519.bouncyCastle(),
            all,
            member,
            member <= replicas ? "process-" + member : "memory-" + (member - replicas)));
  }

  /**
   * The name of the file that records the first start of a memory. Another run, and a successor,
   * have another name, because they begin with empty memories.
   */
  String incarnationFile(int memory) {
    CRC32C name = new CRC32C();
    name.update(verifier().group().asBuffer());
    name.update(log.number());
    name.update(log.run().asBuffer());
    return "memory-%d-%08x.started".formatted(memory, name.getValue());
  }

  ByzantineLog log() {
    return log;
  }

  /**
   * The signer of a replica. Only replicas use a native provider: the other members make too few
   * signatures to regain the time that loading it takes.
   */
  Signer ofReplica(int number) {
    Ed25519 fastest = Ed25519.best();
    LoggerFactory.getLogger(ByzantineGroup.class)
        .info("replica {} signs with {}", number, fastest.name());
    return signer(fastest, members, number, "process-" + number);
  }

  /** The signer of a client. */
  Signer ofClient(int number) {
    if (number < 1 || number > log.clients()) {
      throw new BadInputException(
          "--client must be in 1.."
              + log.clients()
              + " (the group's number of clients), not "
              + number);
    }
    return signer(Ed25519.bouncyCastle(), members, log.processes() + number, "client-" + number);
  }

  private Signer signer(Ed25519 implementation, Membership among, int member, String name) {
    try {
      return new Ed25519Signer(
          implementation,
          member,
          KeyFiles.loadPrivate(settings.path("keys").resolve(name + ".pem")),
          among);
    } catch (IOException e) {
      throw new BadInputException("cannot load the key of " + name + ": " + e.getMessage());
    } catch (IllegalArgumentException e) {
      throw new BadInputException(name + ".pem: " + e.getMessage());
    }
  }
}
