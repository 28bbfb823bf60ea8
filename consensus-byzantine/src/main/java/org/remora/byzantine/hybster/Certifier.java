package org.remora.byzantine.hybster;

import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.hybster.HybsterViewChange.Link;
import org.remora.byzantine.hybster.HybsterViewChange.Purpose;
import org.remora.byzantine.hybster.TrustedCounter.Certified;
import org.remora.byzantine.hybster.TrustedCounter.Position;
import org.remora.memory.Value;

/**
 * Makes and checks certificates with one replica's {@link TrustedCounter}. It keeps the
 * certificates that the replica's next view change must show.
 */
final class Certifier {
  private final TrustedCounter counter;

  /** The certificates that the counter has made since the replica left its last view. */
  private final List<Link> chain = new ArrayList<>();

  Certifier(TrustedCounter counter) {
    this.counter = counter;
  }

  /** The value with which the batch at an index is certified. */
  static Position at(long view, long index) {
    return new Position(view, index + 1);
  }

  /** The counter's value. After a restart it may be further than the replica remembers. */
  Position position() {
    return counter.position();
  }

  /** Whether the counter is still below a value. */
  boolean canCertify(Position position) {
    return counter.position().compareTo(position) < 0;
  }

  /** Certifies a proposal or a vote. */
  Certified order(long view, long index, Value digest) {
    return counter.certify(at(view, index), Purpose.ORDER.message(digest));
  }

  /** Certifies a view change or a JOIN, and adds the certificate to the chain. */
  Certified extendChain(Position position, Purpose purpose, Value digest) {
    Certified certified = counter.certify(position, purpose.message(digest));
    chain.add(new Link(purpose, digest, certified));
    return certified;
  }

  List<Link> chain() {
    return List.copyOf(chain);
  }

  /** A view has begun, so the next view change starts a new chain. */
  void clearChain() {
    chain.clear();
  }

  boolean isCertified(
      int process, Certified certified, Position position, Purpose purpose, Value digest) {
    return certified.position().equals(position)
        && counter.verify(process, certified, purpose.message(digest));
  }
}
