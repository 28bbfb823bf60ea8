package org.remora.admin.http;

import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Describes failed requests in one line. */
public final class FailureText {
  private static final int LINE_CHARS_MAX = 500;

  private FailureText() {}

  /** Why a connection failed, in one line. With TLS that is the problem of the certificate. */
  public static String reason(Throwable failure) {
    Throwable named = cause(failure, CertificateException.class);
    named = named != null ? named : cause(failure, SSLException.class);
    if (named != null) {
      String text = line(String.valueOf(named.getMessage()));
      boolean byPeer = text.contains("Received fatal alert") && text.contains("certificate");
      return "TLS: " + (byPeer ? "the other end refuses this end's certificate: " : "") + text;
    } else if (cause(failure, ConnectException.class) != null) {
      return cause(failure, HttpTimeoutException.class) == null
          ? "cannot connect"
          : "cannot connect in time";
    }
    Throwable io = cause(failure, IOException.class);
    return line(io != null && io.getMessage() != null ? io.getMessage() : failure.toString());
  }

  /** The first cause of this kind, or the failure itself; null if there is none. */
  public static @Nullable Throwable cause(Throwable failure, Class<?> kind) {
    Throwable cause = failure;
    while (cause != null && !kind.isInstance(cause)) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** The failure of a future, without the wrapper that a later stage adds. */
  public static Throwable unwrapped(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return thrown instanceof CompletionException && cause != null ? cause : thrown;
  }

  /** The text of another process, as one short line without control characters. */
  public static String line(String text) {
    return text.substring(0, Math.min(text.length(), LINE_CHARS_MAX)).replaceAll("\\p{Cc}", " ");
  }
}
