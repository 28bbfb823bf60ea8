package org.remora.byzantine.log.request;

import org.remora.byzantine.log.format.Successor;

/** Makes the public exceptions with which a request of this replica fails. */
public interface Failures {
  /** The request came after the end of the log. */
  RuntimeException ended(Successor successor);

  /** The state machine threw an exception of this class, at another replica. */
  RuntimeException threw(String type);
}
