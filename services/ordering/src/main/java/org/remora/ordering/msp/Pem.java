package org.remora.ordering.msp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.StringReader;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;

/**
 * Reads PEM. An operator's files may have a byte order mark, any line ends and indentation. PEM
 * within Fabric's messages must be as strict as peers demand.
 */
final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile(
          "-----BEGIN ([A-Z0-9 ]++)-----[ \t]*+\r?\n([A-Za-z0-9+/= \t\r\n]*+)(?<=\n)"
              + "-----END \\1-----[ \t]*+(?:\r?\n|\\z)");

  private static final String IF_UTF_16 = "; if the file is UTF-16, save it as UTF-8";

  private Pem() {}

  /** The first private key of a file, in PKCS#8 or SEC1. */
  static PrivateKeyInfo keyOfFile(byte[] file) throws MspException {
    try (PEMParser parser = parser(file)) {
      for (Object next = parser.readObject(); next != null; next = parser.readObject()) {
        if (next instanceof PrivateKeyInfo key) {
          return key;
        } else if (next instanceof PEMKeyPair pair) {
          return pair.getPrivateKeyInfo();
        } else if (next instanceof PEMEncryptedKeyPair
            || next instanceof PKCS8EncryptedPrivateKeyInfo) {
          throw new MspException("the private key is encrypted; decrypt it with 'openssl pkey'");
        }
      }
    } catch (IOException | RuntimeException e) {
      throw new MspException("the PEM text is malformed: " + e.getMessage());
    }
    throw new MspException("there is no private key in PEM form" + IF_UTF_16);
  }

  /** The first certificate of a file, as strict PEM. */
  static ByteString certificateOfFile(byte[] file) throws MspException {
    try (PEMParser parser = parser(file)) {
      for (Object next = parser.readObject(); next != null; next = parser.readObject()) {
        if (next instanceof X509CertificateHolder certificate) {
          return ByteString.copyFromUtf8(
              "-----BEGIN CERTIFICATE-----\n"
                  + Base64.getMimeEncoder(64, new byte[] {'\n'})
                      .encodeToString(certificate.getEncoded())
                  + "\n-----END CERTIFICATE-----\n");
        }
      }
    } catch (IOException | RuntimeException e) {
      throw new MspException("the PEM text is malformed: " + e.getMessage());
    }
    throw new MspException("there is no certificate in PEM form" + IF_UTF_16);
  }

  private static PEMParser parser(byte[] file) {
    String text = new String(file, UTF_8).replace("\ufeff", "");
    return new PEMParser(
        new StringReader(text.lines().map(String::strip).collect(Collectors.joining("\n"))));
  }

  /** The content of the first block in a field of a message. Peers ignore later blocks too. */
  static byte[] decode(ByteString pem) throws IOException {
    String text = pem.toString(ISO_8859_1);
    int start = text.indexOf("-----");
    Matcher block = BLOCK.matcher(text);
    if (start < 0
        || (start > 0 && text.charAt(start - 1) != '\n')
        || !block.region(start, text.length()).lookingAt()) {
      throw new IOException("it is not in PEM form");
    }
    String base64 = block.group(2).replaceAll("\\s", "");
    if (base64.length() % 4 != 0) {
      throw new IOException("its Base64 text is incomplete");
    }
    return Base64.getDecoder().decode(base64);
  }
}
