package org.remora.socket.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Reads certificates and private keys from the contents of a PEM file. Text around the blocks is
 * ignored. Errors name the file, and reveal none of its contents.
 */
final class Pem {
  private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,40})-----");
  private static final String IF_UTF_16 = "; if it is UTF-16, save it as UTF-8";
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

  private record Block(String label, String body) {}

  private final Path file;
  private final List<Block> blocks = new ArrayList<>();

  Pem(Path file, byte[] contents) throws GeneralSecurityException {
    this.file = file;
    // The blocks are ASCII. The text around them, such as a byte order mark, may be any bytes.
    String text = new String(contents, ISO_8859_1);
    for (Matcher begin = BEGIN.matcher(text); begin.find(); ) {
      int end = text.indexOf("-----END " + begin.group(1) + "-----", begin.end());
      if (end < 0) {
        throw error("is cut off: the line END " + begin.group(1) + " is missing");
      }
      blocks.add(new Block(begin.group(1), text.substring(begin.end(), end)));
    }
  }

  /** The certificates in their order; at least one. */
  List<X509Certificate> certificates() throws GeneralSecurityException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : blocks) {
      if (block.label.equals("CERTIFICATE")) {
        try {
          var each =
              (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(bytes(block)));
          Certificates.uris(each); // the JDK decodes the names only when asked
          found.add(each);
        } catch (CertificateException e) {
          throw error("has a damaged certificate", e);
        }
      }
    }
    if (found.isEmpty()) {
      throw error("has no certificate in PEM form (-----BEGIN CERTIFICATE-----)" + IF_UTF_16);
    }
    return found;
  }

  /**
   * The first private key: PKCS #8, which may be encrypted, PKCS #1 (RSA) or SEC 1 (EC).
   *
   * @param certified the key in the certificate, which determines the algorithm
   */
  PrivateKey privateKey(PublicKey certified, char[] password) throws GeneralSecurityException {
    Block block =
        blocks.stream()
            .filter(each -> each.label.endsWith("PRIVATE KEY"))
            .findFirst()
            .orElseThrow(
                () -> error("has no key in PEM form (-----BEGIN PRIVATE KEY-----)" + IF_UTF_16));
    if (block.body.contains("Proc-Type:")) {
      throw error("is encrypted in OpenSSL's legacy format; convert it with: openssl pkcs8 -topk8");
    }
    PKCS8EncodedKeySpec spec =
        switch (block.label) {
          case "PRIVATE KEY" -> new PKCS8EncodedKeySpec(bytes(block));
          case "RSA PRIVATE KEY", "EC PRIVATE KEY" -> wrapped(bytes(block), certified);
          case "ENCRYPTED PRIVATE KEY" -> decrypted(bytes(block), password);
          default -> throw error("has a key of the unsupported form " + block.label);
        };
    try {
      return KeyFactory.getInstance(certified.getAlgorithm()).generatePrivate(spec);
    } catch (NoSuchAlgorithmException e) {
      throw error("has a certificate with the unknown algorithm " + certified.getAlgorithm(), e);
    } catch (InvalidKeySpecException e) {
      throw error(
          "is damaged, or is not the " + certified.getAlgorithm() + " key of the certificate", e);
    }
  }

  private PKCS8EncodedKeySpec decrypted(byte[] encoding, char[] password)
      throws GeneralSecurityException {
    if (password.length == 0) {
      throw error("is encrypted, but no password was given (password-file)");
    }
    try {
      EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(encoding);
      String algorithm = info.getAlgName();
      return info.getKeySpec(
          SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec(password)));
    } catch (IOException | GeneralSecurityException e) {
      throw error(
          "cannot be decrypted: the password is wrong, or the cipher is not AES-CBC with PBKDF2",
          e);
    }
  }

  /** Puts a key into PKCS #8, with the algorithm identifier that begins its public key. */
  private static PKCS8EncodedKeySpec wrapped(byte[] key, PublicKey certified) {
    byte[] info = certified.getEncoded();
    // DER: a tag, then a length of one byte, or a byte that counts the bytes of the length.
    int from = info[1] >= 0 ? 2 : 2 + (info[1] & 0x7f);
    byte[] algorithm = Arrays.copyOfRange(info, from, from + 2 + (info[from + 1] & 0x7f));
    return new PKCS8EncodedKeySpec(der(SEQUENCE, VERSION_0, algorithm, der(OCTET_STRING, key)));
  }

  /** A DER element of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >>> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private byte[] bytes(Block block) throws GeneralSecurityException {
    try {
      return Base64.getDecoder().decode(block.body.replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw error("is damaged: the text after BEGIN " + block.label + " is not Base64", e);
    }
  }

  private GeneralSecurityException error(String what) {
    return new GeneralSecurityException(file + " " + what);
  }

  private GeneralSecurityException error(String what, Exception cause) {
    return new GeneralSecurityException(file + " " + what, cause);
  }
}
