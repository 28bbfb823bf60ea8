package org.remora.verbs.access;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.remora.memory.Clock;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.Device;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.RegisteredMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers regions in the protection domain of one process, and keeps that work out of a takeover.
 * Used on the host's event loop.
 *
 * <p>A registration takes time in proportion to its size. So a large region whose keys can change
 * gets a <em>spare</em> registration in the background, without any remote right. Its next key
 * comes from adding the rights to that spare.
 *
 * <p>Safety: rights are only ever added this way. A key still ends by {@link Revocation}, because
 * not every driver waits for packets in flight when it changes rights.
 */
public final class Registrations implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Registrations.class);

  private static final int LARGE_BYTES = 1 << 20;

  /**
   * The next spare waits so long, because it would slow the takeover that has used the last one.
   */
  private static final long DELAY_NANOS = 1_000_000_000;

  private final ProtectionDomain domain;
  private final Clock clock;
  private boolean keepsSpares;

  /** The spares, by the name of their bytes: those that wait for their time, and the others. */
  private final Map<Integer, Clock.Timer> planned = new HashMap<>();

  private final Map<Integer, CompletableFuture<Optional<RegisteredMemory>>> spares =
      new HashMap<>();

  /**
   * Creates one without registrations. {@code keepsSpares} only if the card {@link #allowsSpares}.
   */
  public Registrations(ProtectionDomain domain, Clock clock, boolean keepsSpares) {
    this.domain = domain;
    this.clock = clock;
    this.keepsSpares = keepsSpares;
  }

  /**
   * Whether a card can add rights to a registration, and spares use up no limit on locked memory.
   */
  public static boolean allowsSpares(Card card) {
    try (ProtectionDomain trial = ProtectionDomain.of(card);
        RegisteredMemory memory =
            RegisteredMemory.of(trial, RegisteredMemory.allocate(Long.BYTES), Access.LOCAL_WRITE)) {
      memory.changeAccess(Access.LOCAL_WRITE | Access.REMOTE_WRITE);
      return Device.lockableBytes() < 0;
    } catch (IOException e) {
      LOG.debug("the card cannot change the rights of a registration", e);
      return false;
    }
  }

  /**
   * Registers bytes. The caller closes the result.
   *
   * @param name any number that stands for these bytes
   * @param again whether they may be registered again later
   */
  public RegisteredMemory register(int name, ByteBuffer bytes, int access, boolean again)
      throws IOException {
    CompletableFuture<Optional<RegisteredMemory>> prepared = spares.remove(name);
    RegisteredMemory spare = prepared == null ? null : prepared.join().orElse(null);
    if (keepsSpares && again && bytes.capacity() >= LARGE_BYTES && !planned.containsKey(name)) {
      planned.put(name, clock.after(DELAY_NANOS, () -> prepare(name, bytes)));
    }
    if (spare != null) {
      try {
        spare.changeAccess(access | Access.LOCAL_WRITE);
        return spare;
      } catch (IOException e) {
        LOG.warn(
            "the card refuses to add rights to a registration, so takeovers are slower: {}",
            e.getMessage());
        keepsSpares = false;
        spare.close();
      }
    }
    return RegisteredMemory.of(domain, bytes, access);
  }

  private void prepare(int name, ByteBuffer bytes) {
    planned.remove(name);
    spares.put(
        name,
        CompletableFuture.supplyAsync(
            () -> spare(bytes),
            task -> {
              Thread thread = new Thread(task, "remora-spare-registration");
              thread.setDaemon(true);
              thread.start();
            }));
  }

  private Optional<RegisteredMemory> spare(ByteBuffer bytes) {
    try {
      return Optional.of(RegisteredMemory.of(domain, bytes, Access.LOCAL_WRITE));
    } catch (IOException e) {
      LOG.warn(
          "cannot register a region in advance, so the next takeover is slower: {}",
          e.getMessage());
      return Optional.empty();
    }
  }

  /** Releases the spares. */
  @Override
  public void close() throws IOException {
    planned.values().forEach(Clock.Timer::cancel);
    for (CompletableFuture<Optional<RegisteredMemory>> prepared : spares.values()) {
      Optional<RegisteredMemory> spare = prepared.join();
      if (spare.isPresent()) {
        spare.get().close();
      }
    }
  }
}
