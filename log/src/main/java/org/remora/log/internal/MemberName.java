package org.remora.log.internal;

import org.remora.log.Log;
import org.remora.log.Origin;

/** The name of a log's own member in messages. */
public final class MemberName {
  private MemberName() {}

  /** "replica 2", or "learner 3" with the learner's number as a client. */
  public static String of(Log log) {
    Origin own = log.origin();
    return own.kind() == Origin.Kind.CLIENT
        ? "learner " + own.number()
        : "replica " + log.process();
  }
}
