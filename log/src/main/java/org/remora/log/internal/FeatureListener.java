package org.remora.log.internal;

/**
 * A state machine whose commands or formats depend on a feature of the log. It keeps that fact in
 * its own state, because a restore does not repeat the call.
 */
public interface FeatureListener {
  /** An entry has switched a feature on. Called between the same two commands at every replica. */
  void switchedOn(String feature, long index);
}
