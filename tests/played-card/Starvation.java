import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.remora.apps.Main;
import org.remora.checking.adversary.Liar;
import org.remora.byzantine.log.core.Core;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.log.Log;
import org.remora.memory.Value;

/**
 * Measures commands and reads at the correct members beside each liar, as {@code StarvationTest}
 * does in the simulator, for the script {@code starvation}. The arguments are a directory, a seed,
 * and the names of liars if not all.
 */
public final class Starvation {
  private static final long TRIP_NANOS = 10_000_000;
  private static final long TIMEOUT_MILLIS = 1_000;
  private static final int CALLS_PER_TIMEOUT = 8;
  private static final int TIMEOUTS_TO_START = 3;
  private static final int TIMEOUTS_TO_ADAPT = 20;
  private static final int TIMEOUTS_MEASURED = 4;
  private static final double SLOWDOWN_MAX = 4;

  /** A correct replica whose card keeps changing the last byte of all that it has written. */
  private static final String TEARS = "tears";

  // Positions in the switches of network.c.
  private static final int GARBLES = 8;
  private static final int TRIP = 16;

  private final Path directory;
  private final long seed;
  private final SplittableRandom random;
  private final ByteBuffer switches;
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();

  private Starvation(Path directory, long seed) throws Exception {
    this.directory = directory;
    this.seed = seed;
    random = new SplittableRandom(seed);
    Path file = Path.of(System.getenv("REMORA_NETWORK"));
    try (var open = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      switches = open.map(FileChannel.MapMode.READ_WRITE, 0, TRIP + Long.BYTES);
    }
    switches.order(ByteOrder.nativeOrder()).putLong(TRIP, TRIP_NANOS);
  }

  public static void main(String[] args) throws Exception {
    List<String> liars = new ArrayList<>(List.of(args).subList(2, args.length));
    if (liars.isEmpty()) {
      for (Liar liar : Liar.values()) {
        liars.add(liar.name().toLowerCase(Locale.ROOT).replace('_', '-'));
      }
      liars.add(TEARS);
    }
    long seed = Long.parseLong(args[1]);
    Starvation run = new Starvation(Path.of(args[0]), seed);
    Map<String, Double> usual = run.medians("", 0);
    usual.forEach((call, trips) -> System.out.printf("%s: %.1f round trips%n", call, trips));
    double worstOfAll = 0;
    for (int i = 0; i < liars.size(); i++) {
      int machine = 1 + Math.floorMod(seed + i, 3);
      Map<String, Double> ratios = run.medians(liars.get(i), machine);
      ratios.replaceAll((call, trips) -> trips / usual.get(call));
      var worst = ratios.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow();
      System.out.printf(
          "%s at machine %d: %.1f times, for a %s%n",
          liars.get(i), machine, worst.getValue(), worst.getKey());
      worstOfAll = Math.max(worstOfAll, worst.getValue());
    }
    System.exit(worstOfAll <= SLOWDOWN_MAX ? 0 : 1);
  }

  /** By call and role, the highest median of a correct member, in round trips. */
  private Map<String, Double> medians(String lie, int liar) throws Exception {
    Path file = init();
    List<Member> members = new ArrayList<>();
    for (int number = 1; number <= 4; number++) {
      MemberStarter starter = Group.read(file).member(number);
      if (number == liar && !lie.equals(TEARS)) {
        starter.liar(lie, group -> new Counter());
      }
      members.add(starter.start(new Counter()));
    }
    List<Member> correct = members.stream().filter(m -> m.node().self() != liar).toList();
    for (Member member : correct) {
      member.awaitReady(Duration.ofMinutes(1));
    }
    // The first epochs end while the members start. Without this, the liar may have no role.
    Thread.sleep(TIMEOUTS_TO_START * TIMEOUT_MILLIS);
    Core any = core(correct.get(0));
    long now = ask(correct.get(0), any.status::epoch);
    long epoch = now + Math.floorMod(1 - now, any.context.sets().cycle());
    for (Member member : correct) {
      Core core = core(member);
      member.node().execute(() -> core.votes.chosen(epoch));
    }
    switches.putInt(GARBLES, lie.equals(TEARS) ? liar : 0);
    List<long[]> took = new ArrayList<>();
    for (Member member : correct) {
      took.add(schedule(member.log(), false));
      took.add(schedule(member.log(), true));
    }
    Thread.sleep((TIMEOUTS_TO_ADAPT + TIMEOUTS_MEASURED + 2) * TIMEOUT_MILLIS);
    Map<String, Double> medians = new TreeMap<>();
    for (int i = 0; i < took.size(); i++) {
      long[] nanos = took.get(i);
      int first = TIMEOUTS_TO_ADAPT * CALLS_PER_TIMEOUT;
      Arrays.sort(nanos, first, nanos.length);
      medians.merge(
          (i % 2 == 0 ? "command at " : "read at ") + role(correct.get(i / 2)),
          (double) nanos[(first + nanos.length) / 2] / TRIP_NANOS,
          Math::max);
    }
    members.forEach(Member::abort);
    switches.putInt(GARBLES, 0);
    return medians;
  }

  /** Calls at random times, whether or not earlier calls are answered. Fills in their times. */
  private long[] schedule(Log log, boolean reads) {
    long[] nanos = new long[(TIMEOUTS_TO_ADAPT + TIMEOUTS_MEASURED) * CALLS_PER_TIMEOUT];
    Arrays.fill(nanos, Long.MAX_VALUE);
    long period = TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS) / CALLS_PER_TIMEOUT;
    for (int i = 0; i < nanos.length; i++) {
      int call = i;
      Runnable once =
          () -> {
            long began = System.nanoTime();
            CompletableFuture<Value> answer =
                reads ? log.read(Value.EMPTY) : log.append(Value.EMPTY);
            answer.thenRun(() -> nanos[call] = System.nanoTime() - began);
          };
      clock.schedule(once, i * period + random.nextLong(period), TimeUnit.NANOSECONDS);
    }
    return nanos;
  }

  private static String role(Member member) throws Exception {
    var status = core(member).status;
    return ask(
        member, () -> status.leads() ? "the leader" : status.isActive() ? "a signer" : "a passive");
  }

  private static Core core(Member member) throws Exception {
    Field core = member.log().getClass().getDeclaredField("core"); // No API tells who signs.
    core.setAccessible(true);
    return (Core) core.get(member.log());
  }

  private static <T> T ask(Member member, Supplier<T> question) throws Exception {
    return CompletableFuture.supplyAsync(question, member.node()::execute).get(1, TimeUnit.MINUTES);
  }

  private Path init() throws Exception {
    Path folder = Files.createTempDirectory(directory, "group");
    // With TCP addresses of their own, several seeds can run at once.
    String options =
        "--transport rdma --byzantine --cards N.1,N.2,N.3,N.4 --hosts H.1,H.2,H.3,H.4"
            .replace("N", "127.0.0")
            .replace("H", "127.0." + (1 + Math.floorMod(seed, 250)));
    List<String> words = new ArrayList<>(List.of("init", folder.toString()));
    words.addAll(List.of(options.split(" ")));
    PrintWriter none = new PrintWriter(Writer.nullWriter());
    Main.run(none, new PrintWriter(System.err, true), words.toArray(String[]::new));
    Path file = folder.resolve("group.yaml");
    String timeout = "\nbyzantine:\n  timeout-millis: " + TIMEOUT_MILLIS + "\n";
    String text = Files.readString(file);
    return Files.writeString(file, text.replace("\nbyzantine:\n", timeout));
  }

  private static final class Counter implements StateMachine {
    private long count;

    @Override
    public Value apply(long index, Value command) {
      return Value.ofWord(++count);
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(count);
    }

    @Override
    public void restore(Value snapshot) {
      count = snapshot.word();
    }
  }
}
