package org.remora.ordering.msp;

import static org.remora.ordering.msp.MspException.require;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.hyperledger.fabric.protos.msp.SerializedIdentity;

/** A certificate with its private key, ECDSA or Ed25519. Immutable and thread-safe. */
public final class SigningIdentity {
  private static final int FILE_BYTES_MAX = 1 << 20;

  final Certificate certificate;

  private final String mspId;
  private final ByteString pem;
  private final ByteString serialized;
  private final Function<ByteString, byte[]> signer;

  private SigningIdentity(String mspId, ByteString pem, PrivateKeyInfo key) throws MspException {
    this.mspId = mspId;
    this.pem = pem;
    certificate = Certificate.parse(pem);
    serialized =
        SerializedIdentity.newBuilder().setMspid(mspId).setIdBytes(pem).build().toByteString();
    signer = signer(key);
    if (!certificate.key.signedMessage("SHA-256", pem, signer.apply(pem))) {
      throw new MspException("the private key belongs to another certificate");
    }
  }

  /**
   * The identity with a certificate and a private key in PEM. The key is in PKCS#8 or SEC1.
   *
   * @throws MspException if either is unusable, or they do not belong together
   */
  public static SigningIdentity of(String mspId, byte[] certificate, byte[] key)
      throws MspException {
    return new SigningIdentity(mspId, Pem.certificateOfFile(certificate), Pem.keyOfFile(key));
  }

  /**
   * Reads an MSP folder as {@code cryptogen} and {@code fabric-ca-client} write it. As in Fabric,
   * the certificate is the first one in {@code signcerts} by file name, and the key is the one in
   * {@code keystore} that belongs to it. The certificate may have expired.
   *
   * @throws IOException with one line that names the file or folder and the cause
   */
  public static SigningIdentity read(String mspId, Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      throw new IOException("the MSP folder " + folder + " does not exist, or is no folder");
    }
    ByteString pem =
        first(
            folder.resolve("signcerts"),
            "certificate",
            file -> {
              ByteString found = Pem.certificateOfFile(file);
              Certificate.parse(found);
              return found;
            });
    return first(
        folder.resolve("keystore"),
        "private key for the certificate in signcerts",
        file -> new SigningIdentity(mspId, pem, Pem.keyOfFile(file)));
  }

  private interface Reader<T> {
    T read(byte[] file) throws MspException;
  }

  private static <T> T first(Path folder, String what, Reader<T> reader) throws IOException {
    if (!Files.isDirectory(folder)) {
      throw new IOException(
          "the folder "
              + folder
              + " is missing; an orderer needs its own MSP folder, not its organisation's");
    }
    List<Path> files;
    try (Stream<Path> listed = Files.list(folder)) {
      files = listed.filter(Files::isRegularFile).sorted().toList();
    } catch (AccessDeniedException e) {
      throw new IOException("this user may not read the folder " + folder, e);
    }
    List<String> problems = new ArrayList<>();
    for (Path file : files) {
      try {
        require(Files.size(file) <= FILE_BYTES_MAX, "it is larger than 1 MiB");
        return reader.read(Files.readAllBytes(file));
      } catch (MspException e) {
        problems.add(file.getFileName() + ": " + e.getMessage());
      } catch (AccessDeniedException e) {
        problems.add(file.getFileName() + ": this user may not read it");
      }
    }
    String causes = problems.isEmpty() ? "it is empty" : String.join("; ", problems);
    throw new IOException("the folder " + folder + " has no " + what + " (" + causes + ")");
  }

  private static Function<ByteString, byte[]> signer(PrivateKeyInfo key) throws MspException {
    ASN1ObjectIdentifier algorithm = key.getPrivateKeyAlgorithm().getAlgorithm();
    try {
      if (algorithm.equals(X9ObjectIdentifiers.id_ecPublicKey)) {
        Ecdsa.Signer ecdsa = Ecdsa.BEST.signer(key);
        return message -> ecdsa.sign(VerifyingKey.digest("SHA-256", message));
      } else if (algorithm.equals(VerifyingKey.ED25519)) {
        byte[] seed = ASN1OctetString.getInstance(key.parsePrivateKey()).getOctets();
        if (seed.length != 32) {
          throw new IOException("it does not have 32 bytes");
        }
        return message -> VerifyingKey.Edwards.BEST.sign(seed, message.toByteArray());
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw new MspException("the private key is unusable: " + e.getMessage());
    }
    throw new MspException("Fabric signs with ECDSA or Ed25519, and the private key is neither");
  }

  /** The identifier of its MSP. */
  public String mspId() {
    return mspId;
  }

  /** The encoded {@code SerializedIdentity}, as it stands in a signature header. */
  public ByteString serialized() {
    return serialized;
  }

  /** The certificate in PEM. */
  public ByteString certificatePem() {
    return pem;
  }

  /** The last instant at which the certificate is valid. */
  public Instant notAfter() {
    return certificate.notAfter;
  }

  /** Signs as Fabric demands: ECDSA over SHA-256 with a low s, or Ed25519. */
  public ByteString sign(ByteString message) {
    return ByteString.copyFrom(signer.apply(message));
  }

  /** Its name and MSP. */
  @Override
  public String toString() {
    return MspException.oneLine(certificate + " of " + mspId);
  }
}
