package org.remora.memory.remote;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * The address of a member whose host may be given by name. The name is looked up on another thread,
 * because a name server can take seconds to answer, and an event loop must not wait for it.
 *
 * <p>Each use gets the last address that was found, and starts a new lookup. A failed lookup leaves
 * the last address in use, since the member may outlive the name server.
 *
 * <p>The lookups pass by the JVM's cache. Name servers cache their answers too, so a name can still
 * lead to the former address of a member that has moved. The member's own connections show its new
 * one: see {@link #learn}. Thread-safe.
 */
public final class NamedAddress {
  /** Users wait for the first lookup until this time after the construction, and never later. */
  private static final long FIRST_LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** An answer of the name server is used again for this time. */
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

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
  private final Platform platform = Platform.current();

  // Guarded by this.
  private @Nullable InetSocketAddress learned;
  private Turn turn = Turn.ONLY_NAME;

  /** The address of the last attempt if it came from the name, and when that was last looked up. */
  private @Nullable InetSocketAddress attempted;

  private long checkedAt;

  /** The turn after a success of the last attempt. */
  private Turn proven = Turn.ONLY_NAME;

  /** The source of the next attempt's address. */
  private enum Turn {
    LEARNED,
    NAME,
    ONLY_NAME
  }

  private NamedAddress(InetSocketAddress given, Resolver resolver) {
    this.given = given;
    this.resolver = resolver;
  }

  /** Begins to look up an address, unless it is resolved or numeric. */
  public static NamedAddress of(InetSocketAddress address) {
    Platform platform = Platform.current();
    Resolver system = platform::resolve;
    return of(
        address,
        platform.isSimulated()
            ? system
            : name -> resolveAnew(system, name, platform.nanoTime() / FRESH_NANOS));
  }

  /**
   * Looks up a name without the answer of another period. The JVM keeps an answer for 30 s, and a
   * failure for 10 s, and only the application may change that. But it keeps them by spelling, and
   * name servers ignore the case. So each period capitalises other letters.
   */
  static InetAddress resolveAnew(Resolver system, String name, long period)
      throws UnknownHostException {
    char[] spelling = name.toCharArray();
    long bits = period;
    for (int i = 0; i < spelling.length; i++) {
      if (spelling[i] >= 'a' && spelling[i] <= 'z') {
        spelling[i] = (bits & 1) == 0 ? spelling[i] : Character.toUpperCase(spelling[i]);
        bits >>>= 1;
      }
    }
    try {
      return system.resolve(new String(spelling));
    } catch (UnknownHostException unknown) {
      return system.resolve(name); // Some sources do mind the case, such as jdk.net.hosts.file.
    }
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
    InetSocketAddress last = takeTurn();
    lookUpLater();
    if (last == null) {
      throw new UnknownHostException(
          hasAnswered
              ? "the name " + given.getHostString() + " is unknown"
              : "the name server has not answered for " + given.getHostString());
    }
    return last;
  }

  /** Whether the host was given by name, and so may move. */
  public boolean isName() {
    return given.isUnresolved();
  }

  private synchronized @Nullable InetSocketAddress takeTurn() {
    boolean usesLearned = turn == Turn.LEARNED;
    // If the name works where the learned address has failed, that one is of no use, as behind NAT.
    proven = usesLearned ? Turn.LEARNED : Turn.ONLY_NAME;
    if (turn != Turn.ONLY_NAME) {
      turn = usesLearned ? Turn.NAME : Turn.LEARNED;
    }
    attempted = usesLearned ? null : found;
    checkedAt = platform.nanoTime();
    return usesLearned ? learned : attempted;
  }

  /**
   * Whether the name has got another address since the last {@link #get}, so that the attempt is in
   * vain. Call it while that attempt has reached nobody: it keeps looking the name up. It spares an
   * attempt at first, because a name with several addresses may give another one each time.
   */
  public boolean hasMoved() {
    synchronized (this) {
      long now = platform.nanoTime();
      if (attempted == null || now - checkedAt < 2 * FRESH_NANOS) {
        return false;
      } else if (!attempted.equals(found)) {
        return true;
      }
      checkedAt = now - FRESH_NANOS;
    }
    lookUpLater();
    return false;
  }

  /**
   * Takes the source of an authenticated connection from the member's machine. The next attempt
   * goes there, with the given port. Failed attempts alternate between it and the name, so a wrong
   * source cannot hide the member. Without effect on a numeric address.
   *
   * @return whether the member seems to have moved, so that an attempt in progress is in vain
   */
  public synchronized boolean learn(InetAddress source) {
    InetSocketAddress address = new InetSocketAddress(source, given.getPort());
    if (!given.isUnresolved() || address.equals(learned)) {
      return false;
    }
    boolean hasMoved = learned != null || !address.equals(found);
    if (hasMoved) {
      learned = address;
      turn = Turn.LEARNED;
      proven = turn;
    }
    return hasMoved;
  }

  /** The member has proven its identity at the last address of {@link #get}, which stays in use. */
  public synchronized void reached() {
    turn = proven;
  }

  /**
   * The numbers of the memories that move with a process: those with its host name. None if another
   * process has that name too, because a process may speak only for a machine of its own.
   */
  public static <T> IntStream memoriesBeside(
      int process, List<T> processes, List<T> memories, Function<T, String> host) {
    String own = host.apply(processes.get(process - 1));
    return processes.stream().map(host).filter(own::equalsIgnoreCase).count() > 1
        ? IntStream.empty()
        : IntStream.rangeClosed(1, memories.size())
            .filter(memory -> own.equalsIgnoreCase(host.apply(memories.get(memory - 1))));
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
    if (platform.isSimulated()) {
      lookUp();
    } else if (looksUp.compareAndSet(false, true)) {
      platform.start("remora-name-lookup", Worker.once(this::lookUp));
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
