package org.remora.group.config;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.keys.PublicKey;

/**
 * The replacement of one machine of a Byzantine group: of its replica, its memory, or both. An
 * added machine replaces none, and a removed one gets keys that nobody has. The administrator ends
 * the log with this as its note. Everything else about the successor follows from the group that
 * ends.
 *
 * @param replica the number of the replica, which the new one takes over; 0 for none
 * @param key the public key of the new replica; null for none
 * @param addresses those of {@link #ADDRESSES} that change, as a group file writes them
 * @param memory null if all memories stay
 * @param revoked the hashes of the TLS keys that count no more
 * @param resize null if the number of machines stays
 */
@SuppressWarnings("exports") // the command requires the Byzantine log
public record Replacement(
    int replica,
    @Nullable PublicKey key,
    Map<String, String> addresses,
    @Nullable Memory memory,
    Set<String> revoked,
    @Nullable Resize resize) {
  /** The keys of a replica's addresses in the group file. */
  public static final List<String> ADDRESSES = List.of("listen", "clients", "admin", "learners");

  static final String SIGNED = "key signed ";

  private static final String REVOKED = "key revoked ";

  private static final String LYING = "lying-memories";

  private static final Pattern TITLE =
      Pattern.compile(
          "a successor (with a new|with a further|without) (?:replica ([0-9]+))?(?: and )?(?:memory ([0-9]+))?");

  /**
   * The addition or removal of a machine.
   *
   * @param lyingMemories how many memories of the successor may lie
   */
  public record Resize(boolean adds, int lyingMemories) {}

  /**
   * A new memory.
   *
   * @param key its public key over RDMA; otherwise null
   * @param listen its address; null if that stays
   */
  public record Memory(int number, @Nullable PublicKey key, @Nullable String listen) {}

  /**
   * Checks the addresses.
   *
   * @throws IllegalArgumentException if one is unknown, or has a line break
   */
  public Replacement {
    addresses = Map.copyOf(addresses);
    revoked = Set.copyOf(revoked);
    addresses.forEach(Replacement::check);
    if (memory != null && memory.listen != null) {
      check("listen", memory.listen);
    }
    if (key == null && (replica != 0 || memory == null)) {
      throw new IllegalArgumentException("a new replica needs a key");
    }
    if (resize != null && key != null && memory != null && memory.number != replica) {
      throw new IllegalArgumentException("only one machine can be added or removed");
    }
  }

  /** A replacement that keeps the number of machines. */
  public Replacement(
      int replica,
      @Nullable PublicKey key,
      Map<String, String> addresses,
      @Nullable Memory memory,
      Set<String> revoked) {
    this(replica, key, addresses, memory, revoked, null);
  }

  /** This replacement, with these hashes of revoked keys. */
  public Replacement revoking(Set<String> hashes) {
    return new Replacement(replica, key, addresses, memory, hashes, resize);
  }

  /** The number of the changed memory, or else replica; 0 for none. */
  int number(boolean ofMemory) {
    return !ofMemory ? replica : memory == null ? 0 : memory.number;
  }

  /** The {@link Seat#name} of the machine. */
  public String machine() {
    return key == null ? Seat.nameOfMemory(number(true)) : Integer.toString(replica);
  }

  /** Whether a machine is added. */
  public boolean adds() {
    return resize != null && resize.adds;
  }

  /** Whether a machine is removed. */
  public boolean removes() {
    return resize != null && !resize.adds;
  }

  /** The change for people, such as "the removal of replica 3 and memory 3". */
  public String describe() {
    return "the "
        + (adds() ? "addition" : removes() ? "removal" : "replacement")
        + " of "
        + members();
  }

  /** The replacement of a replica's key and addresses alone. */
  public Replacement(int replica, PublicKey key, Map<String, String> addresses) {
    this(replica, key, addresses, null, Set.of());
  }

  private static void check(String name, String address) {
    if (!ADDRESSES.contains(name)
        || address.lines().count() != 1
        || !address.strip().equals(address)) {
      throw new IllegalArgumentException(name + " must be an address, not '" + address + "'");
    }
  }

  /** The replaced members, such as "replica 3 and memory 3". */
  public String members() {
    return memory == null
        ? "replica " + replica
        : (key == null ? "" : "replica " + replica + " and ") + "memory " + memory.number;
  }

  /** The note. Its first line is for people too, and each further one has a name and a value. */
  public String note() {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "a successor "
                    + (adds() ? "with a further " : removes() ? "without " : "with a new ")
                    + members()));
    if (resize != null) {
      lines.add(LYING + " " + resize.lyingMemories);
    }
    revoked.stream().sorted().forEach(hash -> lines.add(REVOKED + hash));
    if (key != null) {
      lines.add("key " + HexFormat.of().formatHex(key.toBytes()));
    }
    new TreeMap<>(addresses).forEach((name, address) -> lines.add(name + " " + address));
    if (memory != null && memory.key != null) {
      lines.add("memory-key " + HexFormat.of().formatHex(memory.key.toBytes()));
    }
    if (memory != null && memory.listen != null) {
      lines.add("memory-listen " + memory.listen);
    }
    return String.join("\n", lines);
  }

  /** Reads a note; empty if it is that of another kind of hand-over. Any input is safe. */
  public static Optional<Replacement> ofNote(String note) {
    Matcher title = TITLE.matcher(note.lines().findFirst().orElse(""));
    if (!title.matches()) {
      return Optional.empty();
    }
    Map<String, String> values = new TreeMap<>();
    Set<String> revoked = new TreeSet<>();
    for (String line : note.lines().skip(1).toList()) {
      if (line.startsWith(REVOKED)) {
        revoked.add(line.substring(REVOKED.length()));
      } else if (!line.startsWith(SIGNED)) {
        String[] words = line.split(" ", 2);
        values.put(words[0], words[words.length - 1]);
      }
    }
    try {
      int replica = title.group(2) == null ? 0 : Integer.parseInt(title.group(2));
      Resize resize =
          title.group(1).equals("with a new")
              ? null
              : new Resize(
                  !title.group(1).equals("without"), Integer.parseInt("" + values.remove(LYING)));
      Memory memory =
          title.group(3) == null
              ? null
              : new Memory(
                  Integer.parseInt(title.group(3)),
                  parseKey(values.remove("memory-key")),
                  values.remove("memory-listen"));
      return Optional.of(
          new Replacement(
              replica, parseKey(values.remove("key")), values, memory, revoked, resize));
    } catch (IllegalArgumentException otherNote) {
      return Optional.empty();
    }
  }

  private static @Nullable PublicKey parseKey(@Nullable String hex) {
    return hex == null ? null : PublicKey.of(HexFormat.of().parseHex(hex));
  }
}
