package org.remora.verbs.nic;

import java.util.OptionalInt;

/**
 * The network settings of RDMA connections.
 *
 * @param timeout the wait for an acknowledgement, as an exponent: 4.096 µs · 2^timeout
 * @param trafficClass the type-of-service byte of the packets; empty for the system's default
 */
public record PathOptions(int timeout, OptionalInt trafficClass) {
  /** Checks the ranges. The exponent 0 is refused, because a card would then wait for ever. */
  public PathOptions {
    if (timeout < 1 || timeout > 31) {
      throw new IllegalArgumentException(
          "the exponent of the timeout must be between 1 and 31, not " + timeout);
    }
    int chosen = trafficClass.orElse(0);
    if (chosen < 0 || chosen > 255) {
      throw new IllegalArgumentException(
          "the traffic class must be between 0 and 255, not " + chosen);
    }
  }
}
