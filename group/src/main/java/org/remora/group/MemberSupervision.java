package org.remora.group;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Revocations;
import org.remora.group.config.SignedRights;
import org.remora.group.service.ServiceDriver;
import org.remora.group.spi.Supervision;
import org.remora.memory.Host;
import org.remora.memory.ProcessSet;

/** The {@link Supervision} of a member in one log. */
final class MemberSupervision extends Supervision {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A tick that is later than this counts as blocked. */
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final MemberParts parts;
  private volatile long dueAt;
  private final AtomicLong blockedBefore = new AtomicLong();

  MemberSupervision(MemberParts parts) {
    this.parts = parts;
    dueAt = parts.resources.platform.nanoTime();
    parts.node.execute(this::tick);
  }

  private void tick() {
    long late = blockedNanos();
    dueAt = parts.resources.platform.nanoTime() + TICK_NANOS;
    blockedBefore.addAndGet(late);
    parts.node.clock().after(TICK_NANOS, this::tick);
  }

  @Override
  public long blockedNanos() {
    long late = parts.resources.platform.nanoTime() - dueAt;
    return late < LATE_NANOS || parts.resources.isClosing() || parts.node.failure().isPresent()
        ? 0
        : late;
  }

  @Override
  public long blockedNanosBefore() {
    return blockedBefore.get();
  }

  @Override
  public CompletableFuture<@Nullable Void> revoke(Revocations.Entry entry) {
    return Objects.requireNonNull(parts.revocations).revoke(entry);
  }

  @Override
  public Optional<Host> memory() {
    return Optional.ofNullable(parts.resources.memory);
  }

  @Override
  public boolean mayWaitForClose() {
    return parts.mayWaitForClose();
  }

  @Override
  public SignedRights signedRights() {
    return new SignedRights(GroupFile.of(parts.group), parts.node.self(), parts.machine);
  }

  @Override
  public String taskTrouble() {
    return parts.taskTrouble();
  }

  @Override
  public Optional<Supervision.Service> service() {
    return Optional.ofNullable(parts.driver).map(ServiceDriver::status);
  }

  @Override
  public CompletableFuture<@Nullable Void> upgrade(ProcessSet without) {
    ServiceDriver driver = Objects.requireNonNull(parts.driver);
    driver.upgradeWithout(without);
    return driver.upgraded();
  }
}
