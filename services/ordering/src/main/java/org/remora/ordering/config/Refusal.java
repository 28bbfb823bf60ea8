package org.remora.ordering.config;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import org.hyperledger.fabric.protos.common.Status;
import org.remora.ordering.msp.MspException;
import org.remora.ordering.msp.Wire;

/** An envelope, block or configuration is refused, with Fabric's status and the cause. */
public final class Refusal extends Exception {
  private static final long serialVersionUID = 1;

  private final Status status;

  /** A refusal whose message is {@code cause}, reduced to one line of bounded length. */
  public Refusal(Status status, String cause) {
    super(MspException.oneLine(cause));
    this.status = status;
  }

  /** The status for the client. */
  public Status status() {
    return status;
  }

  /** The cause in one line, for the field {@code info} of an answer. */
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /** A refusal with BAD_REQUEST. */
  public static Refusal bad(String cause) {
    return new Refusal(Status.BAD_REQUEST, cause);
  }

  /** A refusal with FORBIDDEN. */
  public static Refusal forbidden(String cause) {
    return new Refusal(Status.FORBIDDEN, cause);
  }

  /** A refusal with SERVICE_UNAVAILABLE. */
  public static Refusal unavailable(String cause) {
    return new Refusal(Status.SERVICE_UNAVAILABLE, cause);
  }

  /** Refuses with BAD_REQUEST unless a condition holds. */
  public static void require(boolean holds, String otherwise) throws Refusal {
    if (!holds) {
      throw bad(otherwise);
    }
  }

  /** As {@link Wire#parse}; malformed bytes are a bad request. */
  public static <M extends Message> M parse(M type, ByteString bytes) throws Refusal {
    try {
      return Wire.parse(type, bytes);
    } catch (MspException e) {
      throw bad(e.getMessage());
    }
  }

  /** As {@link Wire#parseKnown}; malformed bytes are a bad request. */
  static <M extends Message> M parseKnown(M type, ByteString bytes) throws Refusal {
    try {
      return Wire.parseKnown(type, bytes);
    } catch (MspException e) {
      throw bad(e.getMessage());
    }
  }
}
