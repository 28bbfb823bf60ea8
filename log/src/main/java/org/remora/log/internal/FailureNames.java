package org.remora.log.internal;

/** A state machine whose replicas may throw different exceptions, as they do during an upgrade. */
public interface FailureNames {
  /**
   * What the Byzantine log stores for a failed request, in place of the exception's class. When a
   * feature comes on, the log also passes the names that it has stored.
   */
  String storedName(String thrownClass);
}
