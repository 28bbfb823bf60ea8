package org.remora.subjects;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.GroupBuilder;

/** Derives the keys of a group that exists only to be measured. Every member knows all of them. */
public final class TrialKeys {
  private TrialKeys() {}

  /** A key of 32 bytes for one purpose, which does not reveal the secret. */
  public static byte[] derive(byte[] secret, String purpose) {
    try {
      MessageDigest hash = MessageDigest.getInstance("SHA-256");
      hash.update(hash.digest(purpose.getBytes(StandardCharsets.UTF_8)));
      return hash.digest(secret);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-256", e);
    }
  }

  /**
   * Makes a group Byzantine, with signing keys for its replicas and memories in a new directory.
   */
  public static void add(GroupBuilder group, int members, byte[] secret, Path keys)
      throws IOException {
    Files.createDirectories(keys);
    List<PublicKey> signers = write(keys, secret, "process", members);
    signers.addAll(write(keys, secret, "client", 1));
    new Membership(signers).save(keys.resolve("members"));
    new Membership(write(keys, secret, "memory", members)).save(keys.resolve("memories"));
    group.byzantineTrial(keys, 1).set("byzantine.memories", keys.resolve("memories"));
  }

  private static List<PublicKey> write(Path keys, byte[] secret, String role, int count)
      throws IOException {
    List<PublicKey> written = new ArrayList<>();
    for (int number = 1; number <= count; number++) {
      String name = role + "-" + number + ".pem";
      PrivateKey key = PrivateKey.ofSeed(derive(secret, name));
      KeyFiles.save(key, keys.resolve(name));
      written.add(key.publicKey());
    }
    return written;
  }
}
