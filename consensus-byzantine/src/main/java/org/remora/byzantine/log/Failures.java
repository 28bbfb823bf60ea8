package org.remora.byzantine.log;

/** Makes the public exceptions with which a request of this replica fails. */
interface Failures {
  /** The request came after the end of the log. */
  RuntimeException ended(Successor successor);

  /** The state machine threw an exception of this class, at another replica. */
  RuntimeException threw(String type);
}
