package org.remora.store.byzantine;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.log.Log;

/**
 * Moves a member or a client of a Byzantine group on to its successor. Not thread-safe.
 *
 * @deprecated {@link org.remora.admin.ServiceHost} and {@link org.remora.admin.SignedClient} follow
 *     by themselves.
 */
@Deprecated
public final class Follower {
  private final org.remora.admin.signed.Follower moved;

  private Follower(org.remora.admin.signed.Follower moved) {
    this.moved = moved;
  }

  /** The follower of a client. */
  public static Follower ofClient(Group group) {
    return new Follower(org.remora.admin.signed.Follower.ofClient(group));
  }

  /** The follower of a replica or memory. */
  public static Follower ofMember(Group group) {
    return new Follower(org.remora.admin.signed.Follower.ofMember(group));
  }

  /** The addresses at which the replicas take signed requests. */
  public static List<InetSocketAddress> ports(Group group) {
    return org.remora.admin.signed.Follower.ports(group);
  }

  /** The newest group that this follower has moved on to. */
  public Group group() {
    return moved.group();
  }

  /** Asks the replicas once, for a memory or a client. Returns whether the group has changed. */
  public boolean poll() throws IOException, InterruptedException {
    return moved.poll();
  }

  /** The same for a replica, with its log if it runs. It fetches the state until {@code stop}. */
  public boolean poll(int replica, @Nullable Log own, BooleanSupplier stop)
      throws IOException, InterruptedException {
    return moved.poll(replica, own, stop);
  }

  /**
   * Fetches the state with which the group begins. Returns false if {@code stop} or the group's end
   * came first.
   */
  public boolean fetchState(int replica, BooleanSupplier stop)
      throws IOException, InterruptedException {
    return moved.fetchState(replica, stop);
  }
}
