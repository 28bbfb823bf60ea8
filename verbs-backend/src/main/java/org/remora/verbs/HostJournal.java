package org.remora.verbs;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.files.FinalWrites;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.RemoteConnection.Persistence;
import org.remora.verbs.access.Stamps;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a memory behind a card in its {@link MemoryStore}, if it has one. Thread-safe: the host's
 * event loop and its {@link NoticeServer} share it.
 *
 * <p>The host does not see reads and writes. So a process names the registers that it has accessed,
 * and reports the result only after the host has answered ({@link Results}). A reader need not name
 * a value that has its {@linkplain Stamps stamp}:
 *
 * <pre>
 * when a register is named:  copy its present content to the store; ⊥ if it is torn
 * before any other change (region, permission, wish, run, log):  record it in the store
 * before each answer or message to a process:  force the store, then stamp the copies
 * after a revocation:  erase the stamps of the region
 * </pre>
 *
 * <p><b>A restart undoes no result.</b> The copy is made after the access, so it has that value or
 * the value of a later write. A torn register is being overwritten, and an interrupted write may
 * leave ⊥ in any case. Its last copy must not stay: that may be older than the value of the result.
 * A process learns of every other change by a message, even of a refusal by the card.
 *
 * <p>The processor sees a write when it gets the notice, because both use one queue pair. A value
 * that a process has read is in RAM already.
 *
 * <p>A Byzantine writer can forge a stamp, or write another value that matches it. A restart then
 * brings back an older value, which that writer could have written itself. This ends with its right
 * to write, because the stamps are erased then.
 *
 * <p>Processes name no registers if the host answers from RAM. The store is then marked as
 * incomplete before the first process gets a key, and completed when the host stops.
 */
final class HostJournal {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  /**
   * Identifies this start of the host. The contents can go back only between two starts. It is also
   * the key of the stamps.
   */
  final long start = Authentication.unique();

  private final int number;
  private final @Nullable MemoryStore store;
  private final boolean fromRam;
  private final HostedRegions regions;

  /** Why {@link #close} could not save the contents; else null. Read by any thread. */
  volatile @Nullable IOException unsaved;

  /** Guards the store and all that follows. Fair, so that neither thread starves the other. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final LogThrottle throttle = new LogThrottle();

  /** A register of a region. */
  record Register(HostedRegions.Hosted region, int index) {}

  /** The stamps of the copies since the last force. */
  private final Map<Register, Long> unforced = new HashMap<>();

  /**
   * Whether the store may be marked as incomplete, and whether that mark is known to be on the
   * disk.
   */
  private boolean marked;

  private boolean markForced;

  /** Fills {@code regions} from the store. */
  HostJournal(MemoryHost.Settings settings, @Nullable MemoryStore store, HostedRegions regions)
      throws IOException {
    number = settings.number;
    fromRam = settings.fromRam;

    this.store = store;
    this.regions = regions;
    if (store != null) {
      for (Region region : store.regions()) {
        regions.restore(region, store);
      }
    }
  }

  /** The storage, as {@link HostMessages#OPENED} reports it. */
  Persistence persistence() {
    if (store == null) {
      return Persistence.NONE;
    }
    return !fromRam && store.forcesEachWrite() ? Persistence.FORCED : Persistence.DURABLE;
  }

  /** A change of the store. */
  @FunctionalInterface
  interface Change {
    void make(MemoryStore store) throws IOException;
  }

  /**
   * Records a change, which the host applies only if this succeeds. Without effect if there is no
   * store.
   */
  void record(Change change) throws IOException {
    lock.lock();
    try {
      if (store != null) {
        change.make(store);
      }
    } catch (IOException e) {
      unforced.clear();
      if (throttle.isDue("store")) {
        LOG.error(
            "memory {} leaves operations unanswered because it cannot store their data: {}",
            number,
            e.getMessage());
      }
      throw e;
    } finally {
      lock.unlock();
    }
  }

  private void locked(Runnable step) {
    lock.lock();
    try {
      step.run();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Called before a process can access registers.
   *
   * @throws IOException if the process must be refused
   */
  void opens() throws IOException {
    if (store != null && fromRam) {
      locked(() -> marked = true);
      settle();
    }
  }

  /** Copies registers to the store. They are durable after {@link #settle}. */
  void copy(Set<Register> registers) throws IOException {
    record(to -> {
      for (Register each : registers) {
        Value value = each.region.value(each.index);
        // Safety: a stamp must not outlive its copy, because that value may be written again.
        each.region.stamp(each.index, Stamps.NONE);
        to.setValue(each.region.region.id(), each.index, value);
        if (each.region.hasStamps()) {
          unforced.put(each, Stamps.of(value, start));
        }
      }
    });
  }

  /** Erases the stamps of a region. Call this after its keys were revoked, before any message. */
  void eraseStamps(HostedRegions.Hosted hosted) {
    if (hosted.hasStamps()) {
      locked(() -> {
        unforced.keySet().removeIf(each -> each.region.equals(hosted));
        for (int register = 0; register < hosted.region.registers(); register++) {
          hosted.stamp(register, Stamps.NONE);
        }
      });
    }
  }

  /** Makes durable all that a message may depend on. */
  void settle() throws IOException {
    record(this::settle);
  }

  private void settle(MemoryStore to) throws IOException {
    if (!marked) {
      to.force();
      unforced.forEach((each, stamp) -> each.region.stamp(each.index, stamp));
      unforced.clear();
    } else if (!markForced) {
      to.setComplete(false);
      to.force();
      markForced = true;
    }
  }

  /** Checks and repairs the store from now on. */
  void watch(Clock clock) {
    if (store != null) {
      locked(store::inspect);
      var _ = clock.after(TimeUnit.MILLISECONDS.toNanos(500), () -> watch(clock));
    }
  }

  /**
   * Completes the store, and closes it. No other thread may use the journal any more.
   *
   * @param isStill whether all queue pairs have ended. If not, a write could land after the copy
   */
  void close(boolean isStill) {
    if (store == null) {
      return;
    }
    if (marked && isStill) {
      FinalWrites.run(() -> save(store));
    } else {
      store.close();
    }
  }

  private void save(MemoryStore to) {
    try {
      to.closeWith(
          (region, register) -> Objects.requireNonNull(regions.get(region)).value(register));
    } catch (IOException | OutOfMemoryError e) {
      String what =
          "memory "
              + number
              + " could not save its contents, and will start empty: "
              + e.getMessage();
      LOG.error(what);
      unsaved = new IOException(what, e);
    }
  }
}
