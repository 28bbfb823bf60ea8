package org.remora.group.config;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.remora.byzantine.keys.PublicKey;

/**
 * The replacement of one replica of a Byzantine group. The administrator ends the log with this as
 * its note. Everything else about the successor follows from the group that ends.
 *
 * @param replica the number of the replica, which the new one takes over
 * @param key the public key of the new replica
 * @param addresses those of {@link #ADDRESSES} that change, as a group file writes them
 */
@SuppressWarnings("exports") // the command requires the Byzantine log
public record Replacement(int replica, PublicKey key, Map<String, String> addresses) {
  /** The keys of a replica's addresses in the group file. */
  public static final List<String> ADDRESSES = List.of("listen", "clients", "admin", "learners");

  private static final String BEGINNING = "a successor with a new replica ";

  /**
   * Checks the addresses.
   *
   * @throws IllegalArgumentException if one is unknown, or has a line break
   */
  public Replacement {
    addresses = Map.copyOf(addresses);
    addresses.forEach(
        (name, address) -> {
          if (!ADDRESSES.contains(name)
              || address.lines().count() != 1
              || !address.strip().equals(address)) {
            throw new IllegalArgumentException(name + " must be an address, not '" + address + "'");
          }
        });
  }

  /** The note. Its first line is for people, and each further one has a name and a value. */
  public String note() {
    StringBuilder note = new StringBuilder(BEGINNING + replica);
    note.append("\nkey ").append(HexFormat.of().formatHex(key.toBytes()));
    new TreeMap<>(addresses)
        .forEach((name, address) -> note.append('\n').append(name).append(' ').append(address));
    return note.toString();
  }

  /** Reads a note; empty if it is that of another kind of hand-over. Any input is safe. */
  public static Optional<Replacement> ofNote(String note) {
    List<String> lines = note.lines().toList();
    if (!note.startsWith(BEGINNING)) {
      return Optional.empty();
    }
    Map<String, String> values = new TreeMap<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] words = line.split(" ", 2);
      values.put(words[0], words[words.length - 1]);
    }
    try {
      byte[] key = HexFormat.of().parseHex(Objects.requireNonNullElse(values.remove("key"), ""));
      int replica = Integer.parseInt(lines.get(0).substring(BEGINNING.length()));
      return Optional.of(new Replacement(replica, PublicKey.of(key), values));
    } catch (IllegalArgumentException otherNote) {
      return Optional.empty();
    }
  }
}
