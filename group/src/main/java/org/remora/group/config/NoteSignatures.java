package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/**
 * The administrator's signature on the note of a {@link Replacement}. The signatures of the
 * replicas are not enough for a machine that has missed several replacements: n − f of the keys
 * that it knows may have been stolen since.
 *
 * <p>Such a machine also does not know whether the administrator has a new key. So the old key
 * signs the new one, and the note has a chain of lines, each with a key and its signature. The
 * first key signs the note, and each further one the key before it. The chain must reach a known
 * key.
 */
@SuppressWarnings("exports") // the command requires the Byzantine log
public final class NoteSignatures {
  private static final String LINK = "[0-9a-f]{64} [0-9a-f]{128}";
  private static final int KEY_DIGITS = 64;
  private static final int CHAIN_BYTES_MAX = 1 << 20;

  private NoteSignatures() {}

  /**
   * Signs the administrator's next key with its present one, and keeps that beside the keys. Call
   * it before the change, because the present key may be deleted afterwards.
   *
   * @throws GroupException if the file cannot be written
   */
  public static void endorse(Group group, PublicKey next) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    String key = hex(next.toValue());
    String text = chain(keys) + key + " " + link(administrator(keys), ofKey(key)) + "\n";
    try {
      Successions.write(chainFile(keys), out -> out.write(Value.of(text).toBytes()));
    } catch (IOException e) {
      throw new GroupException("cannot write " + chainFile(keys) + ": " + e);
    }
  }

  /**
   * The note of a replacement, signed with the administrator's key.
   *
   * @throws GroupException if the members would not accept it
   */
  public static String sign(Group group, Replacement replacement) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    List<String> lines = new ArrayList<>(replacement.note().lines().toList());
    lines.addAll(
        1,
        sign(keys, ofNote(keys, replacement)).stream()
            .map(link -> Replacement.SIGNED + link)
            .toList());
    return String.join("\n", lines);
  }

  /**
   * The administrator's signature for the restore of a backup, which the text identifies.
   *
   * @throws GroupException if the members would not accept it
   */
  public static String signRestore(Group group, String backup) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    return String.join(",", sign(keys, ofRestore(keys, backup)));
  }

  /** Whether a signature is one of {@link #signRestore}. Any input is safe. */
  public static boolean acceptsRestore(Group group, String backup, String signature) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    return isSigned(keys, ofRestore(keys, backup), signature);
  }

  /** As {@link #signRestore}, for an order to a service. */
  public static String signOrder(Group group, String order) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    return String.join(",", sign(keys, ofOrder(keys, order)));
  }

  /** Whether a signature is one of {@link #signOrder}. Any input is safe. */
  public static boolean acceptsOrder(Group group, String order, String signature) {
    ByzantineGroup keys = ByzantineGroup.of(group);
    return isSigned(keys, ofOrder(keys, order), signature);
  }

  /** An entry of {@link Revocations}, with the signature that the group demands. */
  public static Revocations.Entry revocation(Group group, String id, String name) {
    String signature =
        group.toleratesLies()
            ? String.join(",", sign(ByzantineGroup.of(group), ofRevocation(id, name)))
            : "-";
    return new Revocations.Entry(id, name, signature);
  }

  /** Whether the administrator of a Byzantine group has signed a revocation. */
  public static boolean acceptsRevocation(Group group, Revocations.Entry entry) {
    return isSigned(
        ByzantineGroup.of(group), ofRevocation(entry.id(), entry.name()), entry.signature());
  }

  /** Names no log, because a revocation holds in all successors. */
  private static Value ofRevocation(String id, String name) {
    return Value.of("Remora: the administrator revokes " + id + " of " + name);
  }

  private static boolean isSigned(ByzantineGroup keys, Value message, String signature) {
    List<String> links =
        Stream.of(signature.split(",", -1)).filter(link -> link.matches(LINK)).toList();
    return keys.log().administrator() > 0 && reachesKnownKey(keys, message, links);
  }

  private static List<String> sign(ByzantineGroup keys, Value message) {
    Signer signer = administrator(keys);
    String link = link(signer, message);
    List<String> links = new ArrayList<>(List.of(link));
    List<String> chain = chain(keys).lines().toList();
    // Backwards, so that the key of a change that failed is left out.
    for (int i = chain.size() - 1; i >= 0 && !keyOf(link).equals(keys.noteSigner()); i--) {
      if (chain.get(i).matches(keyOf(link) + " " + LINK)) {
        link = chain.get(i).substring(KEY_DIGITS + 1);
        links.add(link);
      }
    }
    if (!reachesKnownKey(keys, message, links)) {
      throw new GroupException(
          ("the members cannot check the administrator's new key. Copy its file administrator.chain to the keys"
                  + " here. If that is lost, add 'administrator-key: \"%s\"' to 'byzantine' on all machines, and restart them")
              .formatted(hex(signer.key())));
    }
    return links;
  }

  /** Whether a note has the administrator's signature. Any input is safe. */
  static boolean accepts(ByzantineGroup keys, String note) {
    Optional<Replacement> replacement = Replacement.ofNote(note);
    return replacement.isPresent()
        && reachesKnownKey(keys, ofNote(keys, replacement.get()), links(note));
  }

  private static boolean reachesKnownKey(ByzantineGroup keys, Value message, List<String> links) {
    Value signed = message;
    for (String link : links) {
      String key = keyOf(link);
      if (!keys.verifier().verifyWith(bytes(key), signed, bytes(link.substring(KEY_DIGITS + 1)))) {
        return false;
      }
      if (key.equals(keys.noteSigner()) || key.equals(keys.administratorKey)) {
        return true;
      }
      signed = ofKey(key);
    }
    return false;
  }

  /** The key that a note names as its signer; empty if it is unsigned. */
  static String signer(String note) {
    return links(note).stream().findFirst().map(NoteSignatures::keyOf).orElse("");
  }

  /** Checks the form of a key in the group file. */
  static String parseKey(String text) {
    if (!text.matches("[0-9a-f]{64}")) {
      throw new IllegalArgumentException("must be 64 lower-case hexadecimal digits, not " + text);
    }
    return text;
  }

  private static List<String> links(String note) {
    return note.lines()
        .filter(line -> line.matches(Replacement.SIGNED + LINK))
        .map(line -> line.substring(Replacement.SIGNED.length()))
        .toList();
  }

  /** Names the log, or the note of one replacement could bring a stolen key back in a later log. */
  private static Value ofNote(ByzantineGroup keys, Replacement replacement) {
    String log = keys.label();
    return Value.of("Remora: the administrator ends log " + log + " with " + replacement.note());
  }

  private static Value ofRestore(ByzantineGroup keys, String backup) {
    String log = keys.label();
    return Value.of("Remora: the administrator fills log " + log + " from the backup " + backup);
  }

  private static Value ofOrder(ByzantineGroup keys, String order) {
    String log = keys.label();
    return Value.of("Remora: the administrator orders log " + log + " to " + order);
  }

  private static Value ofKey(String key) {
    return Value.of("Remora: the administrator's next key is " + key);
  }

  private static Signer administrator(ByzantineGroup keys) {
    return keys.ofClient(keys.log().administrator());
  }

  private static Path chainFile(ByzantineGroup keys) {
    return keys.keyFile("any").resolveSibling("administrator.chain");
  }

  private static String chain(ByzantineGroup keys) {
    return Files.exists(chainFile(keys)) ? InputFile.read(chainFile(keys), CHAIN_BYTES_MAX) : "";
  }

  private static String link(Signer signer, Value message) {
    return hex(signer.key()) + " " + hex(signer.sign(message));
  }

  private static String keyOf(String link) {
    return link.substring(0, KEY_DIGITS);
  }

  static String hex(Value bytes) {
    return HexFormat.of().formatHex(bytes.toBytes());
  }

  private static Value bytes(String hex) {
    return Value.of(HexFormat.of().parseHex(hex));
  }
}
