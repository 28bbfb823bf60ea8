package org.remora.verbs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.verbs.nic.Device;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defines the regions of a host, and changes their permissions and epochs: it revokes the keys, and
 * notifies the processes. Used on the host's event loop.
 */
final class RegionChanges {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  /** Read by any thread. */
  final AtomicLong permissionChanges = new AtomicLong();

  private final HostServer server;
  private final int number;
  private final int processes;

  /** The server's authenticated processes, by number. */
  private final @Nullable HostPeer[] peers;

  private final HostedRegions regions;
  private final HostJournal journal;

  /** The definitions that wait until the processes are notified. */
  private final List<CompletableFuture<Void>> untold = new ArrayList<>();

  /** How many bytes this JVM may lock in memory; -1 for no limit. */
  private final long lockable = Device.lockableBytes();

  /** Whether the regions were reported as too large for that. */
  private boolean overLimit;

  RegionChanges(
      HostServer server, @Nullable HostPeer[] peers, HostedRegions regions, HostJournal journal)
      throws IOException {
    this.server = server;
    this.peers = peers;
    this.regions = regions;
    this.journal = journal;
    number = server.number;
    processes = peers.length - 1;
  }

  /** Logs the limit on locked memory, if there is one. */
  void reportLimit() {
    if (lockable >= 0) {
      LOG.info(
          "the host of memory {} may lock at most {} MiB of RAM (ulimit -l). Large regions may"
              + " exceed this limit, because a region counts once for each of the up to {}"
              + " processes that access it. To raise the limit: {}",
          number,
          lockable >> 20,
          server.expected,
          Readiness.LOCK_MORE);
    }
    checkLimit();
  }

  /** Defines a region of the host's own. Completes {@code told} when the processes are notified. */
  void define(Region region, CompletableFuture<Void> told) {
    try {
      regions.define(region, journal);
    } catch (IOException | IllegalArgumentException e) {
      told.completeExceptionally(e);
      return;
    }
    untold.add(told);
    checkLimit();
    tellAll();
    settleUntold();
  }

  /** Lets definitions stop waiting for the processes that have not taken their messages. */
  void stopWaiting() {
    for (HostPeer peer : peers) {
      if (peer != null && peer.isAwaited()) {
        peer.keptWaiting();
      }
    }
    settleUntold();
  }

  /** Defines a region for a process, and returns one of the results in {@link HostMessages}. */
  byte defineFor(int process, Region described, int namedMax) throws IOException {
    int before = regions.numbers().size();
    byte how =
        HostedRegions.isForMore(described, namedMax)
            ? HostMessages.TOO_FEW
            : regions.defineFor(process, described, journal);
    if (how != HostMessages.DONE) {
      LOG.warn(
          "memory {} (serving processes 1 to {}) refuses to define region {} for process {}: {}",
          number,
          processes,
          described.id(),
          process,
          HostMessages.refusal(how) + regions.difference(described));
    }
    if (regions.numbers().size() > before) {
      checkLimit();
      tellAll();
    }
    return how;
  }

  boolean change(int process, int id, Permission asked) throws IOException {
    HostedRegions.Hosted region = regions.get(id);
    if (region == null || !region.region.legalChange().isLegal(process, region.permission, asked)) {
      return false;
    }
    journal.record(store -> store.setPermission(id, asked));
    permissionChanges.incrementAndGet();
    Permission before = region.permission;
    region.permission = asked;
    // Safety: a revoked right must not outlive the acknowledgement. So first the old key of every
    // process whose rights change becomes invalid, and the accesses in flight under it end.
    for (HostPeer peer : peers) {
      if (peer != null
          && HostedRegions.rights(before, peer.process) != region.rights(peer.process)) {
        server.attempt(peer, () -> peer.revoke(id));
      }
    }
    journal.eraseStamps(region);
    return true;
  }

  /** Records a wish for an epoch; false if the region has no fence for that process. */
  boolean wish(int process, int id, long epoch) throws IOException {
    HostedRegions.Hosted region = regions.get(id);
    if (region == null || !region.isFenced()) {
      return false;
    }
    journal.record(store -> store.wish(process, id, epoch));
    long before = region.epoch();
    boolean counted = regions.fences.wish(process, id, epoch).isPresent();
    if (region.epoch() != before) {
      permissionChanges.incrementAndGet();
      // Safety: all keys of the old epoch end before any process learns of the new one. Otherwise a
      // write of the old epoch could land after a read of the new one.
      for (HostPeer peer : peers) {
        if (peer != null) {
          server.attempt(peer, () -> peer.revoke(id));
        }
      }
      journal.eraseStamps(region);
    }
    return counted;
  }

  /** Notifies the connected processes of every region that changed for them. */
  private void tellAll() {
    for (HostPeer peer : peers) {
      if (peer != null) {
        server.attempt(peer, peer::tellWhatChanged);
      }
    }
  }

  /**
   * Warns if the kernel will not lock the regions for all processes. It counts a region once for
   * each of them, so the first ones connect, and the last ones never can.
   */
  private void checkLimit() {
    long needed = lockable < 0 || overLimit ? 0 : regions.lockedBytes(processes, server.expected);
    if (needed > lockable && lockable >= 0) {
      overLimit = true;
      LOG.warn(
          "memory {} needs {} MiB of locked RAM (each region counts once for each"
              + " process that may access the region),"
              + " but may lock only"
              + " {} MiB: not all processes will connect. To raise the limit: {}",
          number,
          (needed >> 20) + 1,
          lockable >> 20,
          Readiness.LOCK_MORE);
    }
  }

  /** Ends the waits of definitions, unless a process has yet to take its messages. */
  void settleUntold() {
    if (untold.isEmpty()) {
      return;
    }
    for (HostPeer peer : peers) {
      if (peer != null && peer.isAwaited()) {
        return;
      }
    }
    endWaits();
  }

  void endWaits() {
    untold.forEach(told -> told.complete(null));
    untold.clear();
  }
}
