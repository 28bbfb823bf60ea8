package org.remora.memory.remote;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.remora.memory.Memory;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.platform.Platform;

/**
 * Helper methods for the handshakes that authenticate connections. They create nonces and run ids,
 * compute HMACs, and read the identities in certificates.
 *
 * <p>A run id ({@link Run}) identifies one start of a process. One end of a connection refuses its
 * peer if it already knows a larger run id of that peer. A refusal can stop the peer, so an
 * attacker must not be able to forge one. The refusing end therefore sends a proof, such as an
 * HMAC. The method {@link #refusal} builds the input from which that proof is computed.
 */
public final class Authentication {
  /** The length of a nonce. */
  public static final int NONCE_BYTES = 32;

  /** The longest proof of identity that a handshake over RDMA or channels carries. */
  public static final int PROOF_BYTES_MAX = 1024;

  private static final String HMAC = "HmacSHA256";

  /** The tag of a URI among the subject alternative names of a certificate. */
  private static final int SAN_URI = 6;

  private Authentication() {}

  /**
   * A number for a session or an incarnation: not 0, and unique except with negligible probability.
   */
  public static long unique() {
    long number = Platform.current().random().nextLong();
    // Small numbers report a restart; see Memory.hasRestarted.
    return number >= 0 && number <= Memory.RESTARTED_MAX ? ~number : number;
  }

  /** The run of a process that starts now. */
  public static Run newRun() {
    return newRun(0);
  }

  /** The same with a given epoch; 0 stands for the wall clock. */
  public static Run newRun(long epoch) {
    long chosen = epoch == 0 ? Platform.current().currentTimeMillis() : epoch;
    return new Run(Math.max(1, Math.min(chosen, Run.EPOCH_MAX)), unique());
  }

  /** A new, unpredictable nonce. */
  public static Value nonce() {
    byte[] random = new byte[NONCE_BYTES];
    Platform.current().random().nextBytes(random);
    return Value.of(random);
  }

  /** The HMAC-SHA256 of the concatenated parts. */
  public static byte[] hmac(byte[] key, byte[]... parts) {
    try {
      Mac mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
      for (byte[] part : parts) {
        mac.update(part);
      }
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime lacks HMAC-SHA256", e);
    }
  }

  /** Compares in constant time, so that the time does not reveal where the values differ. */
  public static boolean matches(Value expected, Value shown) {
    return MessageDigest.isEqual(expected.toBytes(), shown.toBytes());
  }

  /**
   * The transcript that an end proves its identity over when it refuses the run of the other end.
   *
   * @param transcript the transcript of the refusing end
   * @param epoch that of the newer run
   */
  public static Value refusal(Value transcript, long epoch) {
    return new ValueWriter().putBytes(transcript).putLong(epoch).toValue();
  }

  /** The URIs among the subject alternative names of a certificate, in their order. */
  public static List<String> uris(X509Certificate certificate) throws CertificateParsingException {
    List<String> uris = new ArrayList<>();
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    if (names != null) {
      for (List<?> name : names) {
        if (Integer.valueOf(SAN_URI).equals(name.get(0)) && name.get(1) instanceof String uri) {
          uris.add(uri);
        }
      }
    }
    return uris;
  }
}
