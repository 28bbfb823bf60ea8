package org.remora.checking.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.BadScenarioException;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Names;
import org.remora.memory.registers.Quorum;
import org.remora.sim.DiskLie;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Order;
import org.remora.testing.Plan;

/**
 * The settings of a simulated run that are specific to the replicated log. In the text form of a
 * {@link Plan}, they are written as in these examples:
 *
 * <pre>
 * ring=4           the ring buffer of a memory holds 4 entries
 * window=2         the leader has at most 2 undecided entries
 * partial=1        while 1 or more entries are undecided, the leader proposes a further entry
 *                  only if it is full of commands
 * entry=256        an entry has at most 256 bytes
 * sessions=64      the log keeps 64 client sessions
 * tail=100000      bytes of decided entries that a replica keeps for lagging replicas
 * hold=300000      nanoseconds that the leader waits for an unresponsive replica before it
 *                  overwrites entries that this replica still needs
 * resend=50000     nanoseconds until an undecided command is sent again
 * silence=50000    nanoseconds until an unanswered request goes to another memory or replica
 * places=2         at first the log's memory region has room only for processes 1 and 2 to
 *                  be replicas
 * listed=3         process 1 knows all memories; other processes know only memories 1 to 3
 * clients=1        each process has 1 client
 * requests=5       each client sends 5 requests
 * replicas=1.2     the initial replicas; all by default
 * members=1.2.3    the initial memories; all by default
 * identified=yes   the group has an id, and its memories admit only processes of their log.
 *                  Implied by the files of another group
 * refusing=yes     all state machines refuse the same subset of the commands
 * sick=p3#5        the state machine of process 3, and no other, fails after 5 commands
 * calls=p1:append@0,p2:read@5000
 *                  additional requests, each as process:request@nanoseconds
 * changes=p1:add-memory-4@5000,p2:resize@7000
 *                  requests to reconfigure the log, in the same form; also remove-memory-4,
 *                  add-replica-3 and remove-replica-3
 * </pre>
 *
 * <p>{@link LogSettings} has the details of the settings from {@code ring} to {@code places}.
 * References to processes and memories that do not exist are ignored, because shrinking a
 * counterexample may remove processes and memories from its plan.
 *
 * @param settings the settings of the log
 * @param begin the initial replicas and memories
 * @param clients the number of clients per process. If the plan has {@code propose} fields, which
 *     give processes values to propose, only the processes named in them run clients. The values
 *     are ignored
 * @param requests the number of requests of each client
 * @param calls the requests that processes send at given times
 * @param changes the reconfigurations that processes request
 * @param listed the number of memories that processes other than 1 know
 * @param identified whether the group has an id and handshakes
 * @param refusing whether state machines refuse commands
 * @param sick the process whose state machine fails while the other state machines work; 0 for none
 * @param sickAt the number of commands after which that state machine fails
 */
public record LogPlan(
    LogSettings settings,
    Configuration begin,
    int clients,
    int requests,
    List<Call> calls,
    List<Change> changes,
    int listed,
    boolean identified,
    boolean refusing,
    int sick,
    int sickAt) {
  private static final long DELAY = Clock.DELAY_NANOS;

  /** How many regions a log can have after the first. */
  public static final int REGIONS = 6;

  private static final int CLIENTS_MAX = 100;

  /** Enough for each command of the log. */
  private static final int ENTRY_MIN = 64;

  /** A mistyped ring would take all of the heap. */
  private static final int RING_MAX = 10_000;

  private static final Pattern CHANGE =
      Pattern.compile(
          "p(\\d{1,4}):(resize|((?:add|remove)-(?:replica|memory))-(\\d{1,4}))@(\\d{1,19})");

  private static final Pattern CALL = Pattern.compile("p(\\d{1,4}):(append|read)@(\\d{1,19})");

  private static final Pattern SICK = Pattern.compile("p(\\d{1,4})#(\\d{1,9})");

  /** The settings that are numbers: their names, and what they are by default. */
  enum Setting {
    RING(4),
    WINDOW(2),
    PARTIAL(2),
    ENTRY(256),
    SESSIONS(64),
    TAIL(100_000),
    HOLD(300 * (int) DELAY),
    RESEND(50 * (int) DELAY),
    SILENCE(50 * (int) DELAY),
    PLACES(0),
    LISTED(0),
    CLIENTS(1),
    REQUESTS(5);

    private final int byDefault;

    Setting(int byDefault) {
      this.byDefault = byDefault;
    }

    /** The plan with this setting; without it if the value is the default. */
    Plan set(Plan plan, long value) {
      return value == byDefault
          ? plan.withoutSetting(Names.of(this))
          : plan.withSetting(Names.of(this), Long.toString(value));
    }

    private int in(Plan plan) {
      String given = plan.settings().get(Names.of(this));
      if (given == null) {
        return byDefault;
      }
      require(given.matches("\\d{1,9}"), Names.of(this), given);
      return Integer.parseInt(given);
    }
  }

  static final String REPLICAS = "replicas";
  static final String MEMBERS = "members";
  private static final String CALLS = "calls";
  private static final String CHANGES = "changes";
  static final String IDENTIFIED = "identified";
  static final String REFUSING = "refusing";
  static final String SICK_ONE = "sick";

  /** The names of all settings. */
  public static String[] names() {
    return Stream.concat(
            Names.all(Setting.class).stream(),
            Stream.of(REPLICAS, MEMBERS, CALLS, CHANGES, IDENTIFIED, REFUSING, SICK_ONE))
        .toArray(String[]::new);
  }

  /**
   * A request that a process sends, whatever its clients do.
   *
   * @param process the process
   * @param nanos the time of the request, in nanoseconds after the process has joined
   * @param reads whether it reads; it appends a command otherwise
   */
  public record Call(int process, long nanos, boolean reads) {
    private static Call parse(String text) {
      Matcher parts = CALL.matcher(text);
      require(parts.matches(), CALLS, text);
      return new Call(
          Integer.parseInt(parts.group(1)),
          Long.parseLong(parts.group(3)),
          parts.group(2).equals("read"));
    }

    @Override
    public String toString() {
      return "p" + process + ":" + (reads ? "read" : "append") + "@" + nanos;
    }
  }

  /**
   * A change that a process requests.
   *
   * @param process the process
   * @param nanos the time of the request, in nanoseconds after the process has joined
   * @param member the change of the membership; empty to move the log to its next region
   */
  public record Change(int process, long nanos, List<Configuration.Change> member) {
    private static Change parse(String text) {
      Matcher parts = CHANGE.matcher(text);
      require(parts.matches(), CHANGES, text);
      @Nullable String kind = parts.group(3);
      List<Configuration.Change> member =
          kind == null
              ? List.of()
              : List.of(
                  new Configuration.Change(
                      Names.constant(Configuration.Change.Kind.class, kind),
                      Integer.parseInt(parts.group(4))));
      return new Change(Integer.parseInt(parts.group(1)), Long.parseLong(parts.group(5)), member);
    }

    /** Whether there are all of the processes and memories in it. */
    private boolean exists(Plan plan) {
      return process >= 1
          && process <= plan.processes()
          && member.stream()
              .allMatch(each ->
                  each.number() >= 1
                      && each.number()
                          <= (Names.of(each.kind()).endsWith("replica")
                              ? plan.processes()
                              : plan.memories()));
    }

    @Override
    public String toString() {
      String what =
          member.isEmpty()
              ? "resize"
              : Names.of(member.get(0).kind()) + "-" + member.get(0).number();
      return "p" + process + ":" + what + "@" + nanos;
    }
  }

  /**
   * Reads the settings of a plan.
   *
   * @throws BadScenarioException if one is invalid
   */
  public static LogPlan of(Plan plan) {
    int n = plan.processes();
    int m = plan.memories();
    if (m == 0) {
      throw new BadScenarioException(
          "invalid plan: a log needs at least one memory, but the plan has none (m=0)");
    }
    if (!plan.byzantine().isEmpty()) {
      throw new BadScenarioException("this log does not tolerate Byzantine processes");
    }
    int places = Setting.PLACES.in(plan) >= n ? 0 : Setting.PLACES.in(plan);
    int listed = Setting.LISTED.in(plan) == 0 ? m : Math.min(m, Setting.LISTED.in(plan));
    int clients = Setting.CLIENTS.in(plan);
    LogSettings settings;
    try {
      settings =
          LogSettings.of(1)
              .withKeptBy(LogSettings.KeptBy.LEADER)
              .withRing(Setting.RING.in(plan), Setting.WINDOW.in(plan))
              .withPartialEntries(Setting.PARTIAL.in(plan))
              .withEntryBytes(Setting.ENTRY.in(plan))
              .withQueues(64, 16, Setting.SESSIONS.in(plan))
              .withTransfer(Setting.TAIL.in(plan), 256)
              .withProcesses(places)
              .withTiming(
                  new LogSettings.Timing(
                      4 * DELAY,
                      40 * DELAY,
                      3 * DELAY,
                      4 * DELAY,
                      60 * DELAY,
                      Setting.RESEND.in(plan),
                      Setting.SILENCE.in(plan),
                      Setting.HOLD.in(plan)));
    } catch (BadScenarioException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new BadScenarioException("invalid settings of the log: " + e.getMessage());
    }
    if (clients > CLIENTS_MAX || settings.ring() > RING_MAX || settings.entryBytes() < ENTRY_MIN) {
      throw new BadScenarioException(
          String.format(
              "invalid settings of the log: 'clients' must be at most %d per process, 'ring' at"
                  + " most %d entries, and 'entry' (the size of an entry) at least %d bytes",
              CLIENTS_MAX, RING_MAX, ENTRY_MIN));
    }
    ProcessSet replicas = set(plan, REPLICAS, places == 0 ? n : places);
    ProcessSet memories = set(plan, MEMBERS, listed);
    List<Call> calls =
        words(plan, CALLS).stream()
            .map(Call::parse)
            .filter(call -> call.process >= 1 && call.process <= n)
            .toList();
    List<Change> changes =
        words(plan, CHANGES).stream()
            .map(Change::parse)
            .filter(change -> change.exists(plan))
            .toList();
    String refusing = plan.settings().getOrDefault(REFUSING, "no");
    require(refusing.matches("yes|no"), REFUSING, refusing);
    String identified = plan.settings().getOrDefault(IDENTIFIED, "no");
    require(identified.matches("yes|no"), IDENTIFIED, identified);
    String sick = plan.settings().getOrDefault(SICK_ONE, "p0#0");
    Matcher one = SICK.matcher(sick);
    require(one.matches(), SICK_ONE, sick);
    return new LogPlan(
        settings,
        new Configuration(0, replicas, memories),
        clients,
        Setting.REQUESTS.in(plan),
        calls,
        changes,
        listed,
        identified.equals("yes") || plan.faults().stream().anyMatch(LogPlan::isForeign),
        refusing.equals("yes"),
        Integer.parseInt(one.group(1)),
        Integer.parseInt(one.group(2)));
  }

  private static List<String> words(Plan plan, String name) {
    String all = plan.settings().get(name);
    return all == null ? List.of() : Arrays.asList(all.split(",", -1));
  }

  /** A set such as {@code 1.2.3}; all up to {@code most} if it is not given. */
  private static ProcessSet set(Plan plan, String name, int most) {
    String given = plan.settings().get(name);
    if (given == null) {
      return ProcessSet.all(most);
    }
    require(given.matches("\\d{1,4}(\\.\\d{1,4})*"), name, given);
    int[] numbers =
        Arrays.stream(given.split("\\.", -1))
            .mapToInt(Integer::parseInt)
            .filter(i -> i >= 1 && i <= most)
            .toArray();
    return numbers.length == 0 ? ProcessSet.all(most) : ProcessSet.of(numbers);
  }

  private static void require(boolean valid, String name, String given) {
    if (!valid) {
      throw new BadScenarioException("invalid field of the plan: " + name + "=" + given);
    }
  }

  /** The plan with these changes. */
  static Plan withChanges(Plan plan, List<Change> changes) {
    return withList(plan, CHANGES, changes);
  }

  /** The plan with these calls. */
  static Plan withCalls(Plan plan, List<Call> calls) {
    return withList(plan, CALLS, calls);
  }

  private static Plan withList(Plan plan, String name, List<?> elements) {
    return elements.isEmpty()
        ? plan.withoutSetting(name)
        : plan.withSetting(
            name, elements.stream().map(Object::toString).collect(Collectors.joining(",")));
  }

  /** Adds the plans in which one element of a list is missing. */
  private static void addShorter(List<Plan> simpler, Plan plan, String name, List<?> elements) {
    for (int i = elements.size() - 1; i >= 0; i--) {
      List<Object> fewer = new ArrayList<>(elements);
      fewer.remove(i);
      simpler.add(withList(plan, name, fewer));
    }
  }

  /** The plans that are one step simpler in a setting of the log. */
  public static List<Plan> simpler(Plan plan) {
    List<Plan> simpler = new ArrayList<>();
    for (String name : plan.settings().keySet()) {
      Plan without = plan.withoutSetting(name);
      // Fewer clients and requests than by default are simpler. Do not restore the default then.
      if (Setting.CLIENTS.in(without) <= Setting.CLIENTS.in(plan)
          && Setting.REQUESTS.in(without) <= Setting.REQUESTS.in(plan)) {
        simpler.add(without);
      }
    }
    LogPlan log = of(plan);
    addShorter(simpler, plan, CHANGES, log.changes);
    addShorter(simpler, plan, CALLS, log.calls);
    for (Setting number : List.of(Setting.CLIENTS, Setting.REQUESTS)) {
      int now = number.in(plan);
      for (int fewer : new int[] {now / 2, now - 1}) {
        if (fewer >= 1 && fewer < now) {
          simpler.add(number.set(plan, fewer));
        }
      }
    }
    simpler.removeIf(each -> !isValid(each));
    return simpler;
  }

  private static boolean isValid(Plan plan) {
    try {
      var _ = of(plan);
      return true;
    } catch (BadScenarioException e) {
      return false;
    }
  }

  /** Whether the log moves to other regions because it gets other settings. */
  public boolean isResized() {
    return changes.stream().anyMatch(change -> change.member.isEmpty());
  }

  /** Whether some process has no place in the log when that begins. */
  public boolean isGrown() {
    return settings.processes() != 0;
  }

  /** The settings that follow on others, as long as there is another region. */
  public LogSettings after(LogSettings before, long seed) {
    int region = (before.entryBytes() - settings.entryBytes()) / 16 + 1;
    if (region > REGIONS) {
      return before;
    }
    int ring = settings.window() + (int) ((seed + region * 5L) & 3);
    return before.withRing(ring, 1 + ring / 2).withEntryBytes(before.entryBytes() + 16);
  }

  /** Whether the replicas keep their state on disks. */
  public boolean hasDisks(Plan plan) {
    return identified || plan.faults().stream().anyMatch(Fault.ProcessRestart.class::isInstance);
  }

  private static boolean isForeign(Fault fault) {
    return fault instanceof Fault.ForeignMemory
        || (fault instanceof Fault.LyingDisk disk && disk.lie() == DiskLie.OTHER_GROUP);
  }

  /**
   * Whether the log may stop for good because memories lose their contents: a majority may be gone
   * at once, or one before the log has begun, which then waits for it. A replica with a foreign
   * store may take an emptied memory for its own log.
   */
  public boolean mayStop(Plan plan, boolean hasBegun) {
    long reborn = 0;
    long crashes = 0;
    for (Fault fault : plan.faults()) {
      // A restart that loses nothing causes a false alarm only where registers tear.
      boolean harmless =
          fault instanceof Fault.MemoryRollback back
              && back.copyNanos() == back.nanos()
              && plan.order() instanceof Order.InTime
              && plan.tearing() == SimWorld.Tearing.NONE;
      reborn += fault.restartsMemory() && !harmless ? 1 : 0;
      crashes +=
          fault instanceof Fault.MemoryCrash || fault instanceof Fault.MemoryCrashAfter ? 1 : 0;
    }
    boolean foreign = plan.faults().stream().anyMatch(LogPlan::isForeign);
    int members = begin.memories().size();
    return reborn > 0
        && (changes.stream().anyMatch(change -> !change.member.isEmpty())
            || crashes + reborn > members - Quorum.majority(members)
            || ((crashes > 0 || foreign) && !hasBegun));
  }
}
