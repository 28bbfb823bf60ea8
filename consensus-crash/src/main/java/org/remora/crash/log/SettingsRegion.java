package org.remora.crash.log;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.Layout;
import org.remora.memory.LegalChange;
import org.remora.memory.Machine;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;

/**
 * Checks that a replica has the same settings as the other replicas of its log. The settings are
 * encoded in the name of a memory region that has a fixed id and is never written. The first
 * replica creates that region. A replica with other settings tries to create a region with the same
 * id but a different name, and the memory refuses that.
 *
 * <p>The name encodes {@code ring}, the size of the log's ring buffer, and {@code window}, the
 * maximum number of undecided entries. It also encodes the limits on client sessions, unless they
 * are the defaults. These limits decide whether a command is applied, so replicas with different
 * limits would diverge.
 *
 * <p>All these settings must share one region. The reason is that only two consecutive region ids
 * are reserved for each log, and the region with the log's entries takes one of them. The
 * neighbouring ids belong to other logs and consensus instances.
 */
record SettingsRegion(Machine machine, LogSettings settings) {
  /** Completes when the memory has answered; exceptionally if it has other settings. */
  CompletableFuture<@Nullable Void> compareAt(int memory) {
    LogSettings usual = LogSettings.of(settings.number());
    boolean defaults =
        settings.sessions() == usual.sessions()
            && settings.sessionCommands() == usual.sessionCommands();
    // Memories store this name and compare it, so its wording must never change.
    String ring = "log with ring " + settings.ring() + " and window " + settings.window();
    String name = defaults ? ring : ring + ", and " + limits();
    Region region =
        Region.of(
            Layout.id(settings) + 1, name, 1, 1, Permission.soleWriter(1, 1), LegalChange.NEVER);
    return machine
        .defineAt(memory, region)
        .handle((_, refusal) -> {
          // A memory may also refuse because this process may define no new region there. It then
          // has no settings to compare.
          if (refusal instanceof RegionConflictException) {
            throw new IllegalArgumentException(
                refusal.getMessage() + ". This replica expects a " + name, refusal);
          }
          return null;
        });
  }

  private String limits() {
    return settings.sessions() + " sessions of " + settings.sessionCommands() + " commands";
  }
}
