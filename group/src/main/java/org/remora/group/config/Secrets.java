package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import org.remora.group.GroupException;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.TlsSecurity;

/** Reads keys and certificates from files. Reports errors as {@link GroupException}. */
public final class Secrets {
  private static final int BYTES_MAX = 64 * 1_024;

  private Secrets() {}

  /** The certificate of a member, and those that it trusts. */
  static Security tls(Path store, Path passwordFile) {
    char[] password = password(passwordFile).toCharArray();
    try {
      return TlsSecurity.ofKeyStore(store, password);
    } catch (IOException | GeneralSecurityException e) {
      throw new GroupException(String.valueOf(e.getMessage()));
    }
  }

  /** The password in a file. */
  public static String password(Path file) {
    return text(file).strip();
  }

  /** The bytes of a key, which is in hexadecimal. */
  public static byte[] key(Path file) {
    byte[] key;
    try {
      key = HexFormat.of().parseHex(text(file).strip());
    } catch (IllegalArgumentException e) {
      // The original message would show a part of the secret.
      throw new GroupException(
          "the key "
              + file
              + ": the file's content must be hexadecimal; create a key with: openssl"
              + " rand -hex 32 > "
              + file);
    }
    return checked(key, "the key " + file);
  }

  /** The token in a client's file. */
  public static String token(Path file) {
    String text = text(file).strip();
    if (ClientToken.claim(text).isEmpty()) {
      throw new GroupException(
          file + " must hold the line that 'remora client token' prints, or 'remora issue' writes");
    }
    return text;
  }

  /** Returns a key, if it is long enough. */
  static byte[] checked(byte[] key, String name) {
    try {
      PreSharedKeys.ofGroup(key);
      return key;
    } catch (IllegalArgumentException e) {
      throw new GroupException(name + ": " + e.getMessage());
    }
  }

  private static String text(Path file) {
    return InputFile.read(file, BYTES_MAX);
  }
}
