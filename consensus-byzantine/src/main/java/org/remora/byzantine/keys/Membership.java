package org.remora.byzantine.keys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.files.SavedText;

/**
 * The public keys of a group's processes.
 *
 * <p>The file format has one line per process. The lines may be in any order. Each line has the
 * process number, blanks, and the public key in Base64, as between the BEGIN and END lines of a PEM
 * file. Empty lines and lines that begin with # are ignored. {@link #save} also writes a line with
 * the {@link #format}.
 *
 * <p>No two processes share a key, because one could then sign for the other. Every key must be a
 * curve point of prime order, as all honestly generated keys are. With other keys, Ed25519
 * implementations may disagree on whether a signature is valid.
 *
 * @param keys the keys of processes 1, 2, …
 */
public record Membership(List<PublicKey> keys) {
  private static final int PROCESSES_MAX = 4096;
  private static final int FORMAT = 2;
  private static final Pattern FORMAT_LINE = Pattern.compile("format\\s+([0-9]{1,9})");
  private static final String NOT_OF_PRIME_ORDER =
      "is not of prime order, so Ed25519 providers could disagree on its signatures;"
          + " generate a new key";

  /**
   * Checks the keys.
   *
   * @throws IllegalArgumentException if there are no keys, two are equal, or one is not of prime
   *     order
   */
  public Membership {
    keys = List.copyOf(keys);
    if (keys.isEmpty() || keys.stream().distinct().count() < keys.size()) {
      throw new IllegalArgumentException(
          "a group needs at least one member, and no two members may share a key");
    }
    for (PublicKey key : keys) {
      if (!BouncyCastleEd25519.isOfPrimeOrder(key.bytes())) {
        throw new IllegalArgumentException(
            "the key of process " + (keys.indexOf(key) + 1) + " " + NOT_OF_PRIME_ORDER);
      }
    }
  }

  /** The number of processes. */
  public int processes() {
    return keys.size();
  }

  /** A digest of all keys in order. Only equal groups have the same digest. */
  Value digest() {
    ValueWriter writer = new ValueWriter();
    keys.forEach(key -> writer.putBytes(Value.of(key.bytes())));
    return Statement.digest(writer.toValue());
  }

  /**
   * The key of a process.
   *
   * @throws IndexOutOfBoundsException if there is no such process
   */
  public PublicKey key(int process) {
    return keys.get(process - 1);
  }

  /**
   * Loads a membership from a file.
   *
   * @throws IOException if the file cannot be read or is invalid. The message names the file and,
   *     if one line is at fault, that line
   */
  public static Membership load(Path file) throws IOException {
    Map<Integer, PublicKey> keys = new HashMap<>();
    Map<PublicKey, Integer> owners = new HashMap<>();
    List<String> lines = lines(file);
    format(file, lines);
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (line.isEmpty() || line.startsWith("#") || FORMAT_LINE.matcher(line).matches()) {
        continue;
      }
      String where = file + ", line " + (i + 1) + ": ";
      String[] fields = line.split("\\s+", -1);
      if (fields.length != 2) {
        throw new IOException(where + "expected a process number and a public key");
      }
      int process = number(where, fields[0]);
      PublicKey key = key(where, fields[1]);
      if (keys.put(process, key) != null) {
        throw new IOException(where + "process " + process + " has a key already");
      }
      Integer owner = owners.put(key, process);
      if (owner != null) {
        throw new IOException(
            where + "duplicate public key: it is already listed for process " + owner);
      }
    }
    List<PublicKey> inOrder = new ArrayList<>();
    for (int process = 1; process <= keys.size(); process++) {
      PublicKey key = keys.get(process);
      if (key == null) {
        throw new IOException(
            file
                + ": "
                + keys.size()
                + " processes are listed, but there is no public key for process "
                + process);
      }
      inOrder.add(key);
    }
    if (inOrder.isEmpty()) {
      throw new IOException(file + ": the file lists no process");
    }
    return new Membership(inOrder);
  }

  /**
   * The format of a file: 1 if no line names it. The format tells the rules with which a group was
   * founded, so it is part of the identity of that group's log.
   *
   * @throws IOException if the file cannot be read, or has a newer format
   */
  public static int format(Path file) throws IOException {
    return format(file, lines(file));
  }

  private static int format(Path file, List<String> lines) throws IOException {
    int format =
        lines.stream()
            .map(line -> FORMAT_LINE.matcher(line.strip()))
            .filter(Matcher::matches)
            .mapToInt(line -> Integer.parseInt(line.group(1)))
            .max()
            .orElse(1);
    if (format < 1 || format > FORMAT) {
      throw new IOException(
          file + " has format " + format + ", but this release reads 1 to " + FORMAT);
    }
    return format;
  }

  private static List<String> lines(Path file) throws IOException {
    return SavedText.decode(file, Files.readAllBytes(file)).lines().toList();
  }

  /**
   * Saves the membership to a file, and replaces the file's content.
   *
   * @throws IOException if it cannot be written
   */
  public void save(Path file) throws IOException {
    StringBuilder text =
        new StringBuilder("format " + FORMAT + "\n# process  public key (X.509, Base64)\n");
    for (int process = 1; process <= keys.size(); process++) {
      text.append(process).append(' ').append(key(process)).append('\n');
    }
    Files.writeString(file, text);
  }

  private static int number(String where, String field) throws IOException {
    try {
      int process = Integer.parseInt(field);
      if (process >= 1 && process <= PROCESSES_MAX) {
        return process;
      }
    } catch (NumberFormatException notANumber) {
      // Report it like a number out of range.
    }
    throw new IOException(
        where + "a process number must be from 1 to " + PROCESSES_MAX + ", not \"" + field + "\"");
  }

  private static PublicKey key(String where, String field) throws IOException {
    byte[] key;
    try {
      key = Der.publicKeyOf(Base64.getDecoder().decode(field));
    } catch (IllegalArgumentException notBase64) {
      throw new IOException(where + "the key is not Base64", notBase64);
    }
    if (key == null) {
      throw new IOException(where + "not an Ed25519 public key");
    }
    if (!BouncyCastleEd25519.isOfPrimeOrder(key)) {
      throw new IOException(where + "the key " + NOT_OF_PRIME_ORDER);
    }
    return PublicKey.of(key);
  }
}
