package org.remora.log.internal;

/** The details of a replica's health that the operator's commands act on. */
public final class HealthDetails {
  /** A Byzantine replica is about to vote for another epoch, although nothing has failed. */
  public static final String EPOCH_IS_DUE = "the leader will change to record a new memory";

  private HealthDetails() {}
}
