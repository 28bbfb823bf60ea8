package org.remora.byzantine.log;

/**
 * Reports that a command has taken effect, but that its result is no longer known. Replicas keep a
 * limited number of bytes of results that their senders have not confirmed.
 */
public final class ResultDiscardedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  ResultDiscardedException() {
    super(
        "the command has taken effect, but the replicas have discarded its result: too many bytes"
            + " of newer results were unconfirmed");
  }
}
