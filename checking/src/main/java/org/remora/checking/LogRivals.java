package org.remora.checking;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.crash.AnyOrderRules;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Program;
import org.remora.sim.explore.Property;

/**
 * Small configurations of the replicated log for exhaustive model checking. Each configuration is
 * called a world. Each replica considers itself the leader, either from the start or once a timer
 * has expired. Several leaders that compete for ever are the worst case that the leader detector
 * (Ω) can cause.
 *
 * <p>The model checker expects each process to reach a decision, but a log has no single decision.
 * So each process reports, as its "decision", a text that lists everything that its client has seen
 * so far. These texts need not be equal. Properties such as {@link #distinctSessions} and {@link
 * #readsAreLinearizable} search them for results that a correct log cannot give.
 *
 * <p>Disagreement between replicas can be detected with the log's simplest command, which opens a
 * client session and returns its id. In some worlds the clients send only that command. A correct
 * log numbers its sessions consecutively. Two sessions with the same id therefore prove that
 * replicas disagree on the log, whatever the cause.
 *
 * @param memories the number of memories
 * @param ring the number of entries in the log's ring buffer; see {@link LogSettings}
 * @param window the largest number of undecided entries that a leader may have. An entry holds a
 *     batch of commands. In these worlds the leader does not wait for a batch to fill up before it
 *     writes the entry
 * @param messages whether messages between replicas arrive. If false, none arrives, which leaves
 *     fewer executions to try. In both cases, agreement depends only on the memories
 * @param leads for each process, when it considers itself the leader
 * @param members the replicas and memories that the log starts with; null for all processes and all
 *     memories
 * @param client the client that each process runs; it sends requests to the replica of that process
 * @param mutation the safety rule to break on purpose; null for none
 */
@SuppressWarnings("FutureReturnValueIgnored") // clients wait for what they see, not for futures
public record LogRivals(
    int memories,
    int ring,
    int window,
    boolean messages,
    List<Leads> leads,
    @Nullable Configuration members,
    Client client,
    @Nullable LogMutation mutation) {
  /** A channel of the clients. */
  private static final int ASIDE = 9;

  private static final AnyOrderRules KEPT = new AnyOrderRules();

  /** The rules whose violation a search from the start finds within seconds. */
  public static final List<LogMutation> RULES =
      List.of(
          LogMutation.DECIDE_ON_MINORITY,
          LogMutation.READ_BEFORE_PERMISSION,
          LogMutation.READ_WITHOUT_PROBE,
          LogMutation.READ_BEFORE_ADOPTED);

  /** The commands and random numbers of a restarted process begin after this one. */
  private static final int RESTARTED_FROM = 4;

  private static final String SESSION = "s";

  private static final String READ = "read:";

  /**
   * When a process considers itself the leader. Before that, it follows a process that always does.
   */
  public enum Leads {
    /** From the start. */
    ALWAYS,
    /** Once a timer has expired. */
    LATER
  }

  /** The requests of a process to its replica, from its start. */
  @FunctionalInterface
  public interface Client {
    /** Starts the client of a process. It reports in {@code seen} what it learns. */
    void begin(ProcessContext process, Replica replica, Seen seen);
  }

  /** Everything that a client has seen, in words. */
  public static final class Seen {
    private final Consumer<Value> decide;
    private String all = "";

    private Seen(Consumer<Value> decide) {
      this.decide = decide;
    }

    /** Adds a word. */
    public void add(String what) {
      all = all.isEmpty() ? what : all + ' ' + what;
      decide.accept(Value.of(all));
    }
  }

  /** Copies the list. */
  public LogRivals {
    leads = List.copyOf(leads);
  }

  /** Two processes that always consider themselves the leader. */
  public static LogRivals of(int memories, int ring, int window, Client client) {
    return new LogRivals(
        memories, ring, window, false, List.of(Leads.ALWAYS, Leads.ALWAYS), null, client, null);
  }

  /**
   * The smallest world of the log, or that of a broken rule: the violation is found in it.
   *
   * @param memories the number of memories; null for the smallest one
   * @param mutation the rule to break, one of {@link #RULES}; null for none
   */
  public static LogRivals smallest(@Nullable Integer memories, @Nullable LogMutation mutation) {
    boolean reads =
        mutation == LogMutation.READ_BEFORE_ADOPTED || mutation == LogMutation.READ_WITHOUT_PROBE;
    int count = memories != null ? memories : mutation == LogMutation.DECIDE_ON_MINORITY ? 2 : 1;
    LogRivals log =
        reads
            ? of(
                count, 4, 2, readsWhatItHearsOf(mutation == LogMutation.READ_WITHOUT_PROBE ? 2 : 1))
            : of(count, 1, 1, opens(1, 1));
    return mutation == null ? log : log.broken(mutation);
  }

  /** The explorer of a {@link #smallest} world, with the properties that matter in it. */
  public Explorer explorer() {
    return ring > 1 ? explorer(readsAreLinearizable(), someRead()) : explorer(distinctSessions());
  }

  /** This world with messages between the replicas. */
  public LogRivals withMessages() {
    return new LogRivals(memories, ring, window, true, leads, members, client, mutation);
  }

  /** This world with other times at which processes lead. */
  public LogRivals withLeads(Leads... others) {
    return new LogRivals(
        memories, ring, window, messages, List.of(others), members, client, mutation);
  }

  /** This world with other initial members. */
  public LogRivals withMembers(Configuration begin) {
    return new LogRivals(memories, ring, window, messages, leads, begin, client, mutation);
  }

  /** This world with a broken safety rule. */
  public LogRivals broken(LogMutation rule) {
    return new LogRivals(memories, ring, window, messages, leads, members, client, rule);
  }

  /** Clients of processes 1, 2, … that open these numbers of sessions, each in its own entry. */
  public static Client opens(int... sessions) {
    return (process, replica, seen) -> {
      for (int i = 0; i < sessions[process.self() - 1]; i++) {
        replica.openSession().thenAccept(session -> seen.add(SESSION + session.id()));
      }
    };
  }

  /** Clients that append these numbers of commands: v11, v12, … at process 1. */
  public static Client appends(int... commands) {
    return appendsFrom(1, commands);
  }

  /** Like {@link #appends}, but the numbers of the commands begin with {@code first}. */
  public static Client appendsFrom(int first, int... commands) {
    return (process, replica, seen) -> {
      for (int i = 0; i < commands[process.self() - 1]; i++) {
        append(process, replica, first + i);
      }
    };
  }

  /**
   * The client of process {@code writer} appends a command, and tells the other client once it is
   * acknowledged. That one then reads.
   */
  public static Client readsWhatItHearsOf(int writer) {
    return (process, replica, seen) -> {
      Links aside = process.links(ASIDE, Value::asText);
      if (process.self() == writer) {
        append(process, replica, 1)
            .thenAccept(answer -> aside.send(3 - writer, Value.of("appended")));
      } else {
        aside.onReceive((from, message) ->
            replica.read(Value.EMPTY).thenAccept(state -> seen.add(READ + state.asText())));
      }
    };
  }

  /**
   * Like {@link #readsWhatItHearsOf} with process 1 as the writer, but the reader has also read
   * once before, when a timer expired.
   */
  public static Client readsBefore() {
    Client later = readsWhatItHearsOf(1);
    return (process, replica, seen) -> {
      later.begin(process, replica, seen);
      if (process.self() != 1) {
        process.clock().after(1, () -> replica.read(Value.EMPTY));
      }
    };
  }

  /**
   * The client of process 1 appends v11, and becomes another client when a timer expires. That of
   * process 2 is the other client from the start.
   */
  public static Client appendsAndThen(Client then) {
    return (process, replica, seen) -> {
      if (process.self() == 1) {
        append(process, replica, 1);
        process.clock().after(1, () -> then.begin(process, replica, seen));
      } else {
        then.begin(process, replica, seen);
      }
    };
  }

  /** The client of process 1 moves the log from memory 1 to memory 2. Then both clients append. */
  public static Client moves() {
    return (process, replica, seen) -> {
      if (process.self() == 1) {
        replica.change(new Change(Change.Kind.ADD_MEMORY, 2));
        var _ =
            replica
                .change(new Change(Change.Kind.REMOVE_MEMORY, 1))
                .thenRun(() -> append(process, replica, 1));
      } else {
        append(process, replica, 1);
      }
    };
  }

  private static CompletableFuture<Value> append(
      ProcessContext process, Replica replica, int number) {
    int first = isRestarted(process) ? RESTARTED_FROM : 0;
    return replica.append(Value.of("v" + process.self() + (first + number)));
  }

  private static boolean isRestarted(ProcessContext process) {
    return process.earlierRuns() != EarlierRuns.NONE;
  }

  /** The explorer of this world, which checks the given properties and the sole writer. */
  public Explorer explorer(Property... properties) {
    return explorer(UnaryOperator.identity(), properties);
  }

  /**
   * The explorer of this world on another machine.
   *
   * @param around wraps the program of a process, for example to let it restart
   */
  public Explorer explorer(UnaryOperator<Program> around, Property... properties) {
    LogSettings settings =
        LogSettings.of(1)
            .withKeptBy(LogSettings.KeptBy.LEADER)
            .withRing(ring, window)
            .withPartialEntries(window)
            .withEntryBytes(ENTRY_BYTES)
            .withQueues(8, 4, 4)
            .withTransfer(0, 1 << 10)
            .withTiming(new LogSettings.Timing(1, 1, 1, 1, 1, 1, 1, 1));
    int processes = leads.size();
    Region region = ReplicatedLog.region(settings, processes);
    return Explorer.of(
            processes,
            memories,
            around.apply(
                (process, decide) -> start(new Context(process, messages), settings, decide)))
        .regions(List.of(region))
        .properties(
            Stream.concat(Stream.of(Property.soleWriter(region, processes)), Stream.of(properties))
                .toList())
        .decisionsMax(DECISIONS_MAX);
  }

  /** Room for one command that opens a session or names three memories, but not for two. */
  private static final int ENTRY_BYTES = 57;

  private static final int DECISIONS_MAX = 8;

  private void start(ProcessContext process, LogSettings settings, Consumer<Value> decide) {
    Seen seen = new Seen(decide);
    Leader omega = new Leader(process.self());
    if (leads.get(process.self() - 1) == Leads.LATER) {
      omega.leader = leads.indexOf(Leads.ALWAYS) + 1;
      process.clock().after(1, omega);
    }
    Configuration begin =
        members == null ? ReplicatedLog.everybody(leads.size(), memories) : members;
    ReplicaListener listener = new ReplicaListener() {};
    Applied machine = new Applied(seen);
    Replica replica =
        mutation == null
            ? ReplicatedLog.joinUnder(
                process, omega, machine, settings, begin, listener, Archive.NONE, KEPT, false)
            : mutation.join(process, omega, machine, settings, begin, listener, Archive.NONE);
    client.begin(process, replica, seen);
  }

  /** No two sessions have the same number. */
  public static Property distinctSessions() {
    return Property.always(
        "sessions",
        seen -> {
          List<String> all = words(seen).filter(word -> word.startsWith(SESSION)).toList();
          return all.stream().distinct().count() == all.size();
        });
  }

  /** In some execution the client of a process learns something. */
  public static Property sometimesSeenBy(int process) {
    return Property.sometimes("process " + process, seen -> seen.containsKey(process));
  }

  /** Both runs of a restarted process see something. */
  public static Property sometimesInBothRuns() {
    return Property.sometimes(
        "both runs",
        seen ->
            seen.values().stream().anyMatch(value -> value.asText().contains(Explorer.NEXT_RUN)));
  }

  /** All replicas apply the same, some of them less; and nothing twice in one run. */
  public static Property sameSequence() {
    return Property.always(
        "sequence",
        seen -> {
          List<String> runs =
              seen.values().stream()
                  .flatMap(value -> Stream.of(value.asText().split(Explorer.NEXT_RUN, -1)))
                  .toList();
          String longest = runs.stream().max(Comparator.comparingInt(String::length)).orElse("");
          List<String> words = List.of(longest.split(" ", -1));
          return words.stream().distinct().count() == words.size()
              && runs.stream().allMatch(longest::startsWith);
        });
  }

  /** A client that has heard of a command reads a state that includes it. */
  public static Property readsAreLinearizable() {
    return Property.always(
        "reads",
        seen ->
            words(seen).allMatch(word -> !word.startsWith(READ) || word.startsWith(READ + "v")));
  }

  /** In some execution a read is answered. */
  public static Property someRead() {
    return Property.sometimes(
        "a read", seen -> words(seen).anyMatch(word -> word.startsWith(READ)));
  }

  private static Stream<String> words(SortedMap<Integer, Value> seen) {
    return seen.values().stream().flatMap(value -> Stream.of(value.asText().split("\\s", -1)));
  }

  /**
   * Expands a schedule in which {@code p1=m2:7} means seven times: an operation of process 1 takes
   * effect at memory 2 and is answered.
   */
  public static String schedule(String words) {
    return Pattern.compile("p(\\d)=m(\\d):(\\d+)")
        .matcher(words)
        .replaceAll(found ->
            String.format("p%1$s>m%2$s m%2$s>p%1$s ", found.group(1), found.group(2))
                .repeat(Integer.parseInt(found.group(3)))
                .strip());
  }

  /** An Ω that names another process until its timer expires, if a timer is set. */
  private static final class Leader implements Omega, Runnable {
    private final int self;
    private int leader;
    private @Nullable Runnable listener;

    Leader(int self) {
      this.self = self;
      leader = self;
    }

    @Override
    public int leader() {
      return leader;
    }

    @Override
    public void onChange(Runnable newListener) {
      listener = newListener;
    }

    @Override
    public void run() {
      leader = self;
      Objects.requireNonNull(listener).run();
    }
  }

  /** A state machine whose state is the list of all applied commands. */
  private static final class Applied implements StateMachine {
    private final Seen seen;
    private String all = "";

    Applied(Seen seen) {
      this.seen = seen;
    }

    @Override
    public Value apply(long index, Value command) {
      all = (all + ' ' + command.asText()).strip();
      seen.add(command.asText());
      return command;
    }

    @Override
    public Value query(Value question) {
      return Value.of(all);
    }

    @Override
    public Value snapshot() {
      return Value.of(all);
    }

    @Override
    public void restore(Value state) {
      all = state.asText();
    }
  }

  /**
   * A process whose coin gives every session another number, and whose log may be cut off from all
   * messages.
   */
  private static final class Context extends ForwardingProcess implements Coin {
    private final boolean messages;
    private long drawn;

    Context(ProcessContext process, boolean messages) {
      super(process);
      this.messages = messages;
      drawn = process.coin().below(Long.MAX_VALUE) + (isRestarted(process) ? RESTARTED_FROM : 0);
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      return messages || channel == ASIDE ? process.links(channel, notation) : Mute.LINKS;
    }

    @Override
    public Coin coin() {
      return this;
    }

    @Override
    public boolean flip() {
      return true;
    }

    @Override
    public long below(long bound) {
      return bound == 1 ? 0 : self() + processes() * drawn++;
    }
  }

  /** Links that never deliver a message. */
  private enum Mute implements Links {
    LINKS;

    @Override
    public void send(int to, Value message) {}

    @Override
    public void broadcast(Value message) {}

    @Override
    public void onReceive(Receiver receiver) {}
  }
}
