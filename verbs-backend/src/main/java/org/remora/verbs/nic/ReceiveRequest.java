package org.remora.verbs.nic;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A work request that receives one message of the peer. It can be posted repeatedly. */
public final class ReceiveRequest {
  private final ByteBuffer request;
  private final long address;

  /** Creates a request that receives up to {@code bytes} bytes into registered memory. */
  public ReceiveRequest(long workRequest, long local, int bytes, int localKey) throws IOException {
    int size = Nic.open().receiveBytes();
    request = Nic.structure(size + 16);
    address = Natives.address(request);
    request.putLong(0, workRequest);
    request.putLong(16, address + size);
    request.putInt(24, bytes == 0 ? 0 : 1);
    request.putLong(size, local);
    request.putInt(size + 8, bytes);
    request.putInt(size + 12, localKey);
  }

  long address() {
    return address;
  }
}
