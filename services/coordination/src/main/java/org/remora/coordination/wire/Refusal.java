package org.remora.coordination.wire;

/**
 * Thrown when a request fails with an error code of the protocol. The request has changed nothing.
 */
public final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int code;

  /** Creates a refusal with one of {@link Errors}. */
  public Refusal(int code) {
    // No stack trace: refusals are ordinary answers, and clients may cause many.
    super("error " + code, null, false, false);
    this.code = code;
  }

  /** One of {@link Errors}. */
  public int code() {
    return code;
  }
}
