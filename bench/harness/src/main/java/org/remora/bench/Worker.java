package org.remora.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.logging.LogManager;

/**
 * The main program of a JVM that benchmarks one {@link Subject}. It prints a line for each
 * measurement, and exits with 0 only if the replicas agree in the end. It also exits when its
 * standard input ends, so that it does not outlive its parent.
 */
public final class Worker {
  /** Begins the line with the commands a second of one step of the warm-up. */
  static final String WARMED = "warmed ";

  /** The line after the last measurement. */
  static final String FINISHED = "finished measuring";

  private static final int WARM_UP_OUTSTANDING = 64;
  private static final long AGREE_SECONDS = 40;

  /** The number of commands that succeeded so far. Every replica must apply at least this many. */
  private static long acknowledged;

  private Worker() {}

  /**
   * Measures.
   *
   * @param args the class of the subject, its directory, then NAME=VALUE: steps (a list with
   *     commas), warm, settle and seconds (of each measurement), and what the subject takes
   */
  public static void main(String[] args) throws Exception {
    endWithInput();
    // Disable logging, which costs time and is not needed here.
    LogManager.getLogManager().reset();
    Map<String, String> options = new TreeMap<>();
    for (String arg : Arrays.asList(args).subList(2, args.length)) {
      int equals = arg.indexOf('=');
      options.put(arg.substring(0, equals), arg.substring(equals + 1));
    }
    Subject subject =
        Class.forName(args[0]).asSubclass(Subject.class).getDeclaredConstructor().newInstance();
    subject.start(Path.of(args[1]), options);
    Usage usage = Usage.of(options.get(Subject.DISK));
    List<Step> steps =
        Arrays.stream(value(options, "steps").split(",", -1)).map(Step::parse).toList();
    int bytes = steps.get(0).bytes();
    long warm = nanos(options, "warm");
    warmUp(subject, bytes, warm);
    Set<Operation> warmed = EnumSet.of(Operation.WRITE);
    for (Step step : steps) {
      if (subject.select(step.operation())) {
        if (warmed.add(step.operation())) {
          run(subject, Usage.of(null), warming(step.operation(), bytes), warm / 3);
        }
        run(subject, usage, step, nanos(options, "settle"));
        System.out.println(run(subject, usage, step, nanos(options, "seconds")).line());
      }
    }
    System.out.println(FINISHED);
    boolean agreed = agree(subject);
    if (!agreed) {
      System.err.println(
          acknowledged
              + " commands were acknowledged, but the replicas' states differ or lack some of"
              + " these commands; replica states: "
              + seen(subject));
    }
    System.out.flush();
    // Halt, since not every subject can be stopped.
    Runtime.getRuntime().halt(agreed ? 0 : 1);
  }

  private static void warmUp(Subject subject, int bytes, long nanos) throws Exception {
    long each = TimeUnit.SECONDS.toNanos(Run.WARM_UP_STEP_SECONDS);
    for (long left = nanos; left > 0; left -= each) {
      Step step = warming(Operation.WRITE, bytes);
      System.out.println(
          WARMED + run(subject, Usage.of(null), step, Math.min(left, each)).perSecond());
    }
  }

  /** Many outstanding commands, even if only one is measured: a slow subject needs them to warm. */
  private static Step warming(Operation operation, int bytes) {
    return new Step(operation, WARM_UP_OUTSTANDING, bytes, 0);
  }

  private static Measurement run(Subject subject, Usage usage, Step step, long nanos)
      throws Exception {
    ClosedLoop loop = new ClosedLoop(subject, step);
    Measurement measured = loop.run(nanos, usage);
    acknowledged += step.operation().reads() ? 0 : loop.done();
    Throwable failure = loop.failure();
    if (failure != null) {
      System.err.println(measured.failed() + " commands failed, the first with " + failure);
    }
    return measured;
  }

  /**
   * Waits until all replicas agree and have applied all acknowledged commands. Returns false if
   * that takes too long.
   */
  private static boolean agree(Subject subject) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(AGREE_SECONDS);
    while (new HashSet<>(seen(subject)).size() > 1
        || seen(subject).stream().anyMatch(seen -> seen.count() < acknowledged)) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    return true;
  }

  private static List<Digest.Seen> seen(Subject subject) {
    return subject.replicas().stream().map(Digest::seen).toList();
  }

  private static void endWithInput() {
    Thread watch =
        new Thread(
            () -> {
              try {
                while (System.in.read() >= 0) {
                  // Ignore the input; only its end matters.
                }
              } catch (IOException e) {
                System.err.println("cannot read standard input: " + e);
              }
              Runtime.getRuntime().halt(2);
            },
            "end-with-input");
    watch.setDaemon(true);
    watch.start();
  }

  private static long nanos(Map<String, String> options, String name) {
    return (long) (Double.parseDouble(value(options, name)) * 1e9);
  }

  private static String value(Map<String, String> options, String name) {
    String value = options.get(name);
    if (value == null) {
      throw new IllegalArgumentException("missing option " + name);
    }
    return value;
  }
}
