package org.remora.verbs;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * Tests the RDMA cards of two machines for properties that the algorithms need but no card's
 * documentation guarantees: writes land in order, acknowledged writes are visible, 8-byte words are
 * atomic, and no write lands after its permission was revoked. It also tests compare-and-swap, if
 * the cards offer it.
 *
 * <p>One machine hosts a memory, by calling {@link #serve}. The other machine calls {@link #run}.
 * That method starts three processes that use the memory through the cards for a while, and counts
 * the violations that the processes observe. A violation proves that the cards, or their settings,
 * are unsuitable. A run without violations does not prove that the cards are suitable, but more
 * samples give more confidence.
 */
public final class CardProbe {
  /** The port where a probe's host listens, unless another one is chosen. */
  public static final int PORT = 7_099;

  /** The number of checks of {@link #run}. */
  public static final int CHECKS = 5;

  /** The {@link Check#property} that an emulated processor may break by copying byte by byte. */
  public static final String WHOLE_WORDS = "reads and writes of an 8-byte word are atomic";

  private static final int PROCESSES = 3;

  /** Pairs of writes, or writes, in flight at once. */
  private static final int IN_FLIGHT = 16;

  /** In words: far enough apart for two packets on the host's bus. */
  private static final int APART = 512;

  private static final int PATTERNS = 16;
  private static final int LARGE_BYTES = 4_000;

  /** A check lasts longer if it has fewer samples, or rounds, than this. */
  private static final int SAMPLES_MIN = 100;

  private static final int ROUNDS_MIN = 10;
  private static final long EXTRA_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);
  private static final long CONNECT_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);
  private static final long ANSWER_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /** Process 1 only writes, which makes its writes plain ones; the others read. */
  private static final Region PLAIN =
      Region.ofWords(
          1,
          "plain",
          2 * APART,
          new Permission(ProcessSet.of(2, 3), ProcessSet.of(1), ProcessSet.none()),
          LegalChange.NEVER);

  /** All processes read and write, which makes their writes compare-and-swaps. */
  private static final Region SWAPPED =
      Region.ofWords(2, "swapped", 2, Permission.open(PROCESSES), LegalChange.NEVER);

  /**
   * The result of one check.
   *
   * @param property the property that the algorithms rely on
   * @param samples how many times it was checked; 0 if the cards lack the feature
   * @param violations how many times it did not hold
   * @param measured further figures, as text; may be empty
   */
  public record Check(String property, long samples, long violations, String measured) {
    /** Whether no violation was seen. */
    public boolean holds() {
      return violations == 0;
    }
  }

  /**
   * The result of {@link #revoke}.
   *
   * @param check whether a write took effect after its revocation
   * @param medianMicros the time from a request for the permission to its acknowledgement
   */
  public record Revoked(Check check, double medianMicros) {}

  private final VerbsMachine machine;
  private final Region owned;
  private final long nanos;

  /** Counts what the processes do, which shows whether the host answers. */
  private final AtomicLong steps = new AtomicLong();

  private CardProbe(VerbsMachine machine, long nanos, int regionBytes) throws IOException {
    this.machine = machine;
    this.nanos = nanos;
    owned = owned(regionBytes);
    long connected = System.nanoTime() + CONNECT_NANOS_MAX;
    for (int process = 1; process <= PROCESSES; process++) {
      machine.verbs(process).awaitMemories(connected);
    }
  }

  /** A region of about this size, in which one process writes at a time. */
  private static Region owned(int bytes) {
    return Region.of(
        3,
        "owned",
        Math.max(1, bytes / LARGE_BYTES),
        LARGE_BYTES,
        Permission.soleWriter(1, PROCESSES),
        new LegalChange.SoleWriterForOneself(PROCESSES));
  }

  /**
   * Hosts the memory of probes, which any machine of the network may run.
   *
   * @param at an address of this machine's card, and a port
   * @throws IOException if there is no card, or the address is taken
   */
  public static MemoryHost serve(InetSocketAddress at) throws IOException {
    return serve(at, LARGE_BYTES);
  }

  /**
   * Hosts the memory for {@link #revoke}, with a region of about this size.
   *
   * @throws IOException if there is no card, or the address is taken
   */
  public static MemoryHost serve(InetSocketAddress at, int regionBytes) throws IOException {
    MemoryHost host = MemoryHost.of(1, PROCESSES, at).authentication(member(PROCESSES + 1)).start();
    try {
      List.of(PLAIN, SWAPPED, owned(regionBytes)).forEach(host::define);
    } catch (RuntimeException e) {
      host.close();
      throw e;
    }
    return host;
  }

  /** Keeps probes away from the memories of groups, and the reverse. It protects nothing else. */
  private static PeerAuthentication member(int number) {
    return PeerAuthentication.ofGroup(
        number, Value.of("the probe of remora devices".getBytes(StandardCharsets.US_ASCII)));
  }

  /**
   * Checks the cards of this machine and of a host.
   *
   * @param host where {@link #serve} listens
   * @param card an address of this machine's card
   * @param nanosEach how long each of the {@value #CHECKS} checks lasts at least
   * @param done called after each check
   * @return the result of each check
   * @throws IOException if the host is not reached, or stops answering
   */
  public static List<Check> run(
      InetSocketAddress host, InetAddress card, long nanosEach, Consumer<Check> done)
      throws IOException {
    List<Check> checks = new ArrayList<>();
    try (VerbsMachine machine = machine(host, card)) {
      CardProbe probe = new CardProbe(machine, nanosEach, LARGE_BYTES);
      for (Step step :
          List.<Step>of(
              probe::order,
              probe::visibility,
              probe::wholeWords,
              probe::swaps,
              () -> probe.revocation().check())) {
        Check check = step.run();
        checks.add(check);
        done.accept(check);
      }
    }
    return List.copyOf(checks);
  }

  /**
   * Runs only the last check of {@link #run}, on a larger region. The time of a revocation may grow
   * with the region.
   *
   * @param regionBytes the size that the host gave to {@link #serve(InetSocketAddress, int)}
   * @throws IOException if the host is not reached, or stops answering
   */
  public static Revoked revoke(
      InetSocketAddress host, InetAddress card, int regionBytes, long nanos) throws IOException {
    try (VerbsMachine machine = machine(host, card)) {
      return new CardProbe(machine, nanos, regionBytes).revocation();
    }
  }

  private static VerbsMachine machine(InetSocketAddress host, InetAddress card) throws IOException {
    return VerbsMachine.of(PROCESSES, List.of(host), card)
        .authentication(CardProbe::member)
        .build();
  }

  @FunctionalInterface
  private interface Step {
    Check run() throws IOException;
  }

  // The checks

  /** Process 1 writes pairs of words in order; who sees the second must see the first. */
  private Check order() throws IOException {
    AtomicLong last = new AtomicLong(Math.max(word(2, PLAIN, 0), word(2, PLAIN, APART)));
    AtomicLong pairs = new AtomicLong();
    AtomicLong violations = new AtomicLong();
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (int i = 0; i < IN_FLIGHT; i++) {
      all.add(
          repeat(
              1,
              pairs,
              next -> {
                Value value = Value.ofWord(last.incrementAndGet());
                memory(1).write(PLAIN, 0, value, first -> {});
                memory(1).write(PLAIN, APART, value, second -> next.run());
              }));
    }
    all.add(
        repeat(
            2,
            pairs,
            next ->
                memory(2)
                    .read(
                        PLAIN,
                        APART,
                        (outcome, second) ->
                            sample(
                                PLAIN,
                                0,
                                first -> {
                                  if (outcome == Outcome.ACK) {
                                    pairs.incrementAndGet();
                                    violations.addAndGet(first < second.word() ? 1 : 0);
                                  }
                                },
                                next))));
    await(all);
    return seen("writes land in the order in which they were posted", pairs, violations, "");
  }

  /** Once a write is acknowledged, a read of another process returns it. */
  private Check visibility() throws IOException {
    AtomicLong last = new AtomicLong(word(2, PLAIN, 1));
    AtomicLong reads = new AtomicLong();
    AtomicLong violations = new AtomicLong();
    long[] took = new long[1 << 16];
    await(
        List.of(
            repeat(
                1,
                reads,
                next -> {
                  long value = last.incrementAndGet();
                  long start = System.nanoTime();
                  memory(1)
                      .write(
                          PLAIN,
                          1,
                          Value.ofWord(value),
                          outcome -> {
                            took[(int) value & (took.length - 1)] = System.nanoTime() - start;
                            if (outcome != Outcome.ACK) {
                              next.run();
                              return;
                            }
                            LongConsumer check =
                                seen -> {
                                  reads.incrementAndGet();
                                  violations.addAndGet(seen < value ? 1 : 0);
                                };
                            execute(2, () -> sample(PLAIN, 1, check, () -> execute(1, next)));
                          });
                })));
    return seen(
        "an acknowledged write is visible to other processes",
        reads,
        violations,
        "a write takes " + median(took));
  }

  /** Words have two equal halves, whether written plainly or with compare-and-swap. */
  private Check wholeWords() throws IOException {
    AtomicLong words = new AtomicLong();
    AtomicLong violations = new AtomicLong();
    long[] before = new long[PATTERNS + 1];
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (int i = 0; i < PATTERNS; i++) {
      int register = 2 + i;
      all.add(repeat(1, words, next -> pattern(1, PLAIN, register, next)));
    }
    all.add(repeat(3, words, next -> pattern(3, SWAPPED, 1, next)));
    all.add(
        repeat(
            2,
            words,
            next -> {
              memory(2)
                  .readRange(
                      PLAIN,
                      2,
                      PATTERNS,
                      (outcome, values) -> {
                        for (int i = 0; i < values.size(); i++) {
                          look(values.get(i).word(), before, i, words, violations);
                        }
                      });
              sample(SWAPPED, 1, word -> look(word, before, PATTERNS, words, violations), next);
            }));
    await(all);
    return seen(WHOLE_WORDS, words, violations, "");
  }

  private void pattern(int process, Region region, int register, Runnable next) {
    long half = System.nanoTime() & 0xFFFF_FFFFL;
    memory(process).write(region, register, Value.ofWord(half << 32 | half), outcome -> next.run());
  }

  /** Counts a word only if it has changed: others say nothing about reads beside writes. */
  private static void look(
      long word, long[] before, int index, AtomicLong words, AtomicLong violations) {
    if (word != before[index]) {
      before[index] = word;
      words.incrementAndGet();
      violations.addAndGet(word >>> 32 == (word & 0xFFFF_FFFFL) ? 0 : 1);
    }
  }

  /** All processes count with compare-and-swap; no step may be lost or counted twice. */
  private Check swaps() throws IOException {
    String property = "compare-and-swap loses no update";
    for (int process = 1; process <= PROCESSES; process++) {
      if (!machine.verbs(process).memory(1).supportsCompareAndSwap()) {
        return new Check(
            property, 0, 0, "the cards do not offer compare-and-swap; no algorithm needs it");
      }
    }
    long first = word(2, SWAPPED, 0);
    AtomicLong won = new AtomicLong();
    AtomicLong unknown = new AtomicLong();
    List<CompletableFuture<Void>> all = new ArrayList<>();
    for (int process = 1; process <= PROCESSES; process++) {
      int self = process;
      AtomicLong expected = new AtomicLong(first);
      all.add(
          repeat(
              self,
              won,
              next -> {
                long guess = expected.get();
                memory(self)
                    .compareAndSwap(
                        SWAPPED,
                        0,
                        guess,
                        guess + 1,
                        (outcome, before) -> {
                          if (outcome != Outcome.ACK) {
                            unknown.incrementAndGet();
                          } else if (before == guess) {
                            won.incrementAndGet();
                            expected.set(guess + 1);
                          } else {
                            expected.set(before);
                          }
                          next.run();
                        });
              }));
    }
    await(all);
    long changed = word(2, SWAPPED, 0) - first;
    long violations =
        Math.max(0, won.get() - changed) + Math.max(0, changed - won.get() - unknown.get());
    return seen(property, won, new AtomicLong(violations), "");
  }

  /**
   * Process 1 writes until process 2 has taken the permission. From then on the register must not
   * change, and nothing that process 1 submits later may be acknowledged.
   */
  private Revoked revocation() throws IOException {
    AtomicLong rounds = new AtomicLong();
    AtomicLong violations = new AtomicLong();
    AtomicLong refused = new AtomicLong();
    long[] took = new long[1 << 12];
    long end = System.nanoTime() + nanos;
    while (!isOver(end, rounds.get() >= ROUNDS_MIN)) {
      change(1);
      Writers writers = new Writers(memory(1), owned, steps);
      execute(1, writers::start);
      get(writers.writing);
      long start = System.nanoTime();
      CompletableFuture<Value> atOnce = new CompletableFuture<>();
      execute(
          2,
          () ->
              memory(2)
                  .changePermission(
                      owned,
                      Permission.soleWriter(2, PROCESSES),
                      outcome -> {
                        writers.revocation = outcome;
                        took[(int) rounds.get() & (took.length - 1)] = System.nanoTime() - start;
                        memory(2).read(owned, 0, (also, value) -> atOnce.complete(value));
                      }));
      Value then = get(atOnce);
      get(writers.ended);
      violations.addAndGet(writers.violations);
      refused.addAndGet(writers.refused);
      if (writers.revocation == Outcome.ACK) {
        rounds.incrementAndGet();
        violations.addAndGet(then.equals(read(2, owned, 0)) ? 0 : 1);
      }
    }
    Check check =
        seen(
            "a write has no effect once the write permission is revoked",
            rounds,
            violations,
            refused
                + " writes were refused, as they should be; revoking the permission takes "
                + median(took));
    return new Revoked(check, medianMicros(took));
  }

  /** The writers of one round of revocation. Other threads read the counts after {@link #ended}. */
  static final class Writers {
    private static final int COUNT = IN_FLIGHT / 2;

    final CompletableFuture<Void> writing = new CompletableFuture<>();
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Null until the host has answered the revocation. */
    volatile @Nullable Outcome revocation;

    int violations;
    int refused;

    private final Memory memory;
    private final Region region;
    private final AtomicLong steps;
    private int acknowledged;
    private int stopped;

    Writers(Memory memory, Region region, AtomicLong steps) {
      this.memory = memory;
      this.region = region;
      this.steps = steps;
    }

    void start() {
      for (int i = 0; i < COUNT; i++) {
        write();
      }
    }

    /**
     * Writes again and again, until a write is not acknowledged or was submitted after the answer
     * to the revocation. An unsuitable card may acknowledge writes for ever.
     */
    private void write() {
      Outcome answer = revocation;
      byte[] bytes = new byte[LARGE_BYTES];
      Arrays.fill(bytes, (byte) acknowledged);
      memory.write(
          region,
          0,
          Value.of(bytes),
          outcome -> {
            steps.incrementAndGet();
            if (outcome != Outcome.ACK) {
              refused += outcome == Outcome.NAK ? 1 : 0;
              stop();
            } else if (answer != null) {
              violations += answer == Outcome.ACK ? 1 : 0;
              stop();
            } else {
              if (++acknowledged >= IN_FLIGHT) {
                writing.complete(null);
              }
              write();
            }
          });
    }

    private void stop() {
      writing.complete(null);
      if (++stopped == COUNT) {
        ended.complete(null);
      }
    }
  }

  private void change(int writer) throws IOException {
    CompletableFuture<Outcome> changed = new CompletableFuture<>();
    execute(
        writer,
        () ->
            memory(writer)
                .changePermission(
                    owned, Permission.soleWriter(writer, PROCESSES), changed::complete));
    get(changed);
  }

  // Steps on the processes' event loops

  private static Check seen(
      String property, AtomicLong samples, AtomicLong violations, String measured)
      throws IOException {
    if (samples.get() == 0) {
      throw new IOException("the probe collected no samples for the check: " + property);
    }
    return new Check(property, samples.get(), violations.get(), measured);
  }

  private Memory memory(int process) {
    return machine.process(process).memory(1);
  }

  private void execute(int process, Runnable task) {
    machine.process(process).execute(task);
  }

  /**
   * Repeats a step on a process's event loop until the time of the check is over, and there are
   * enough samples.
   */
  private CompletableFuture<Void> repeat(int process, AtomicLong samples, Consumer<Runnable> step) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    long end = System.nanoTime() + nanos;
    Runnable next =
        new Runnable() {
          @Override
          public void run() {
            steps.incrementAndGet();
            if (isOver(end, samples.get() >= SAMPLES_MIN)) {
              ended.complete(null);
            } else {
              step.accept(this);
            }
          }
        };
    execute(process, next);
    return ended;
  }

  /** Whether a check ends: after its time, or some time later if it has too few samples. */
  private static boolean isOver(long end, boolean enough) {
    return System.nanoTime() - end >= (enough ? 0 : EXTRA_NANOS_MAX);
  }

  /** Reads a word on the loop of process 2, checks it if the read succeeds, and then continues. */
  private void sample(Region region, int register, LongConsumer check, Runnable next) {
    Memory.ReadCompletion completion =
        (outcome, value) -> {
          if (outcome == Outcome.ACK) {
            check.accept(value.word());
          }
          next.run();
        };
    memory(2).read(region, register, completion);
  }

  private Value read(int process, Region region, int register) throws IOException {
    CompletableFuture<Value> read = new CompletableFuture<>();
    execute(
        process,
        () ->
            memory(process)
                .read(
                    region,
                    register,
                    (outcome, value) -> {
                      if (outcome == Outcome.ACK) {
                        read.complete(value);
                      } else {
                        read.completeExceptionally(
                            new IOException("a read failed with the outcome " + outcome));
                      }
                    }));
    return get(read);
  }

  private long word(int process, Region region, int register) throws IOException {
    return read(process, region, register).word();
  }

  private void await(List<CompletableFuture<Void>> all) throws IOException {
    for (CompletableFuture<Void> each : all) {
      get(each);
    }
  }

  private <T> T get(CompletableFuture<T> future) throws IOException {
    long before;
    try {
      do {
        before = steps.get();
        try {
          return future.get(ANSWER_NANOS_MAX, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
          // It goes on for as long as there is progress.
        }
      } while (steps.get() != before);
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted during a probe");
    }
    for (int process = 1; process <= PROCESSES; process++) {
      Optional<Throwable> failure = machine.failure(process);
      if (failure.isPresent()) {
        throw new IOException(failure.get().getMessage(), failure.get());
      }
    }
    throw new IOException("the host has stopped answering");
  }

  private static double medianMicros(long[] nanos) {
    long[] sorted = Arrays.stream(nanos).filter(each -> each > 0).sorted().toArray();
    return sorted.length == 0 ? 0 : sorted[sorted.length / 2] / 1e3;
  }

  private static String median(long[] nanos) {
    double micros = medianMicros(nanos);
    return micros == 0 ? "unknown" : String.format(Locale.ROOT, "%.1f µs (median)", micros);
  }
}
