package org.remora.verbs.channel;

import java.io.IOException;

/** Finds the RDMA device that a new {@link RdmaSelector} will use for its channels. */
@FunctionalInterface
interface DeviceSource {
  RdmaDevice find() throws IOException;
}
