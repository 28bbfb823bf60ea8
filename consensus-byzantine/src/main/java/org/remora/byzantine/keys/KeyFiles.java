package org.remora.byzantine.keys;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import org.remora.memory.files.SavedText;

/**
 * Saves and loads keys as PEM files in OpenSSL's format: PKCS #8 private keys and X.509 public
 * keys.
 */
public final class KeyFiles {
  private static final String PRIVATE = "PRIVATE KEY";
  private static final String PUBLIC = "PUBLIC KEY";

  /** The largest accepted file. Key files are far smaller. */
  private static final long FILE_BYTES_MAX = 4096;

  private KeyFiles() {}

  /**
   * Saves a private key in a new file. Only its owner can read the file, if the file system
   * supports POSIX permissions.
   *
   * @throws IOException if the file exists or cannot be written
   */
  public static void save(PrivateKey key, Path file) throws IOException {
    // Create the file with its permissions, so that others can read it at no time.
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      write(file, pem(PRIVATE, Der.privateKey(key.seed())), StandardOpenOption.WRITE);
    } else {
      write(file, pem(PRIVATE, Der.privateKey(key.seed())), StandardOpenOption.CREATE_NEW);
    }
  }

  /**
   * Saves a public key in a new file.
   *
   * @throws IOException if the file exists or cannot be written
   */
  public static void save(PublicKey key, Path file) throws IOException {
    write(file, pem(PUBLIC, Der.publicKey(key.bytes())), StandardOpenOption.CREATE_NEW);
  }

  /**
   * Loads a private key.
   *
   * @throws IOException if the file cannot be read or holds no private key. The message names the
   *     file and reveals none of its content
   */
  public static PrivateKey loadPrivate(Path file) throws IOException {
    byte[] seed = Der.seedOf(decode(file, PRIVATE));
    if (seed == null) {
      throw new IOException(file + ": not an Ed25519 private key");
    }
    return PrivateKey.ofSeed(seed);
  }

  /**
   * Loads a public key.
   *
   * @throws IOException if the file cannot be read or holds no public key. The message names the
   *     file
   */
  public static PublicKey loadPublic(Path file) throws IOException {
    byte[] key = Der.publicKeyOf(decode(file, PUBLIC));
    if (key == null) {
      throw new IOException(file + ": not an Ed25519 public key");
    }
    return PublicKey.of(key);
  }

  private static void write(Path file, String text, OpenOption option) throws IOException {
    Files.writeString(file, text, StandardCharsets.US_ASCII, option, StandardOpenOption.WRITE);
  }

  private static String pem(String label, byte[] encoding) {
    // The Base64 text has at most 64 characters, so it fits on one line.
    return "-----BEGIN "
        + label
        + "-----\n"
        + Base64.getEncoder().encodeToString(encoding)
        + "\n-----END "
        + label
        + "-----\n";
  }

  private static byte[] decode(Path file, String label) throws IOException {
    if (Files.size(file) > FILE_BYTES_MAX) {
      throw new IOException(file + ": the file is too large to be a key file");
    }
    List<String> lines =
        SavedText.decode(file, Files.readAllBytes(file)).lines().map(String::strip).toList();
    int begin = lines.indexOf("-----BEGIN " + label + "-----");
    int end = lines.indexOf("-----END " + label + "-----");
    if (begin < 0 || end < begin) {
      throw new IOException(
          file + ": no \"BEGIN " + label + "\" and \"END " + label + "\" lines around a key");
    }
    try {
      return Base64.getDecoder().decode(String.join("", lines.subList(begin + 1, end)));
    } catch (IllegalArgumentException notBase64) {
      throw new IOException(file + ": the text between BEGIN and END is not Base64", notBase64);
    }
  }
}
