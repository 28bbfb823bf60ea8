package org.remora.memory.remote;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a member whose host may be given by name. The name is looked up on another thread,
 * because a name server can take seconds to answer, and an event loop must not wait for it.
 *
 * <p>Each use gets the last address that was found, and starts a new lookup. So a member that has
 * moved is reached by the second attempt to connect. A failed lookup leaves the last address in
 * use, since the member may outlive the name server. Thread-safe.
 */
public final class NamedAddress {
  /** Users wait for the first lookup until this time after the construction, and never later. */
  private static final long FIRST_LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Pattern NUMERIC = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|.*:.*");

  /** Looks up names. Tests replace it. */
  interface Resolver {
    InetAddress resolve(String name) throws UnknownHostException;
  }

  private final InetSocketAddress given;
  private final Resolver resolver;
  private final long createdAt = System.nanoTime();
  private final CountDownLatch firstLookup = new CountDownLatch(1);
  private final AtomicBoolean looksUp = new AtomicBoolean();
  private volatile @Nullable InetSocketAddress found;

  private NamedAddress(InetSocketAddress given, Resolver resolver) {
    this.given = given;
    this.resolver = resolver;
  }

  /** Begins to look up an address, unless it is resolved or numeric. */
  public static NamedAddress of(InetSocketAddress address) {
    return of(address, InetAddress::getByName);
  }

  static NamedAddress of(InetSocketAddress address, Resolver resolver) {
    boolean isNumeric =
        address.isUnresolved() && NUMERIC.matcher(address.getHostString()).matches();
    NamedAddress named =
        new NamedAddress(
            isNumeric ? new InetSocketAddress(address.getHostString(), address.getPort()) : address,
            resolver);
    if (named.given.isUnresolved()) {
      named.lookUpLater();
    }
    return named;
  }

  /**
   * The address for one attempt to connect.
   *
   * @throws UnknownHostException if no lookup has succeeded yet
   */
  public InetSocketAddress get() throws UnknownHostException {
    if (!given.isUnresolved()) {
      return given;
    }
    boolean hasAnswered = awaitFirstLookup();
    InetSocketAddress last = found;
    lookUpLater();
    if (last == null) {
      throw new UnknownHostException(
          hasAnswered
              ? "the name " + given.getHostString() + " is unknown"
              : "the name server has not answered for " + given.getHostString());
    }
    return last;
  }

  private boolean awaitFirstLookup() {
    try {
      long left = FIRST_LOOKUP_NANOS - (System.nanoTime() - createdAt);
      return firstLookup.await(left, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return firstLookup.getCount() == 0;
    }
  }

  private void lookUpLater() {
    if (looksUp.compareAndSet(false, true)) {
      Thread thread = new Thread(this::lookUp, "remora-name-lookup");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private void lookUp() {
    try {
      found = new InetSocketAddress(resolver.resolve(given.getHostString()), given.getPort());
    } catch (UnknownHostException unknown) {
      // get() reports it, unless an earlier address is known.
    } finally {
      looksUp.set(false);
      firstLookup.countDown();
    }
  }

  /** The address as it was given. */
  @Override
  public String toString() {
    return given.isUnresolved() ? given.getHostString() + ":" + given.getPort() : given.toString();
  }
}
