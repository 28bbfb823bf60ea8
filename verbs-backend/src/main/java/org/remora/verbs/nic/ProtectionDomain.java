package org.remora.verbs.nic;

import java.io.IOException;

/**
 * An RDMA protection domain, which groups registered memory and queue pairs. A key to registered
 * memory works only on queue pairs of the same domain.
 */
public final class ProtectionDomain extends Handle {
  private final Nic nic;

  private ProtectionDomain(Nic nic, long pointer) {
    super(pointer);
    this.nic = nic;
  }

  /** Creates a domain. */
  public static ProtectionDomain of(Card card) throws IOException {
    Nic nic = Nic.open();
    return new ProtectionDomain(nic, nic.disni()._allocPd(card.pointer()));
  }

  @Override
  void destroy(long pd) throws IOException {
    check("ibv_dealloc_pd", nic.disni()._deallocPd(pd));
  }
}
