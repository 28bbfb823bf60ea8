package org.remora.memory.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;

/**
 * The log that a process belongs to, and the logs that the other members of its group have named.
 * The replica and the connections of one process share this object. Used on the event loop once the
 * process has started.
 *
 * <p><b>An identity</b> has 64 bits. The high half is the id of the group, or 0 if the group has
 * none. The low half is random, and is chosen when the log is founded. It is 0 while a member knows
 * only its group. Identities guard against mistakes, not against attackers.
 *
 * <p><b>A process without a log</b>, such as one with a new disk, cannot be told from a process of
 * a new group that has a wrong address. So members that have a log refuse it. It adopts their log
 * if most of its memories name that log. One wrong address is therefore not enough. A memory
 * without a log counts for the log that was announced there; see {@link #foundAnnounced}.
 */
public final class LogIdentity {
  private static final long GROUP = 0xffffffff00000000L;

  private int processes;
  private int memories;
  private final ProcessSet firstMemories;

  /** The last identity that each memory and each other process has named, by number. */
  private final Map<Integer, Long> ofMemories = new TreeMap<>();

  private final Map<Integer, Long> ofProcesses = new TreeMap<>();

  /** The log that a leader has announced in each memory, as far as it was read. */
  private final Map<Integer, Long> announced = new TreeMap<>();

  private final List<Runnable> listeners = new ArrayList<>();
  private long value;
  private boolean isOfLinks;

  /** When a member first named a log while this process had none; −1 if none has. */
  private long undecidedSince = -1;

  /**
   * The identity of a starting process.
   *
   * @param known the identity in its store, or else {@link #ofGroup}
   * @param memories how many memories its group lists, with the spares
   * @param firstMemories those that are not spares
   */
  public LogIdentity(long known, int processes, int memories, ProcessSet firstMemories) {
    value = known;
    this.processes = processes;
    this.memories = memories;
    this.firstMemories = Objects.requireNonNull(firstMemories);
  }

  /**
   * An identity that only the links between processes check, so that no message crosses from one
   * log into another. A refusal is not reported, because the processes change logs one by one.
   *
   * @param hash any number that identifies the log
   */
  public static LogIdentity ofLinks(long hash) {
    LogIdentity identity = new LogIdentity(hash | 1 | 1L << Integer.SIZE, 0, 0, ProcessSet.none());
    identity.isOfLinks = true;
    return identity;
  }

  /** Whether it was made by {@link #ofLinks}. */
  public boolean isOfLinks() {
    return isOfLinks;
  }

  /** The identity of a member that knows only the id of its group; 0 for a group without one. */
  public static long ofGroup(int id) {
    return (long) id << Integer.SIZE;
  }

  /** The id of the group in an identity; 0 if the group has none. */
  public static int group(long identity) {
    return (int) (identity >>> Integer.SIZE);
  }

  /** Whether an identity names a log, and not only a group. */
  public static boolean isLog(long identity) {
    return (int) identity != 0;
  }

  /**
   * Whether a member with the identity {@code own} has, or may take, the identity {@code other}.
   */
  public static boolean admits(long own, long other) {
    return own == 0 || own == other || own == (other & GROUP);
  }

  /** An identity as files and messages show it: its halves in hexadecimal, with a hyphen. */
  public static String text(long identity) {
    return "%08x-%08x".formatted(group(identity), (int) identity);
  }

  /**
   * The identity in a {@link #text}.
   *
   * @throws IllegalArgumentException if the text is none
   */
  public static long parse(String text) {
    if (!text.matches("[0-9a-f]{8}-[0-9a-f]{8}")) {
      throw new IllegalArgumentException(text + " is not the identity of a crash log");
    }
    return Long.parseUnsignedLong(text.replace("-", ""), 16);
  }

  /** The end of a sentence that begins with "it belongs to". */
  public static String describe(long identity) {
    if (isLog(identity)) {
      return "log " + text(identity);
    }
    return identity == 0 ? "no log yet" : "group %08x".formatted(group(identity));
  }

  /** The identity of this process. Once it names a log, it never changes. */
  public long value() {
    return value;
  }

  /** The {@link #text} of this process's log; empty while it has none. */
  public String name() {
    return isLog(value) ? text(value) : "";
  }

  /** Counts the processes and memories up to this number, after a machine was added. */
  public void growTo(int number) {
    growTo(number, number);
  }

  /** As above, for a group that may have added only one of them. */
  public void growTo(int processCount, int memoryCount) {
    processes = Math.max(processes, processCount);
    memories = Math.max(memories, memoryCount);
  }

  /** Calls a listener after each change of {@link #value}, or of what another member names. */
  public void onChange(Runnable listener) {
    listeners.add(Objects.requireNonNull(listener));
  }

  /** Takes the identity of a log; false, and without effect, if this process has another one. */
  public boolean learn(long log) {
    if (!admits(value, log)) {
      return false;
    }
    if (value != log) {
      value = log;
      listeners.forEach(Runnable::run);
    }
    return true;
  }

  /** An authenticated memory has named its identity, at this time of the process's clock. */
  public void metMemory(int memory, long theirs, long nowNanos) {
    met(ofMemories, memory, theirs, nowNanos);
  }

  /** As {@link #metMemory}, for another process. */
  public void metProcess(int process, long theirs, long nowNanos) {
    met(ofProcesses, process, theirs, nowNanos);
  }

  /**
   * A leader has announced this log in a memory; 0 if none has. Until the memory names a log
   * itself, it counts for that one, because a leader of that log has written to it.
   *
   * <p>That log may never have begun, so announcements alone are never enough. The log is adopted
   * only when a member names it next, as a refusing memory does at each attempt to connect.
   */
  public void foundAnnounced(int memory, long log) {
    announced.put(memory, log);
  }

  private void met(Map<Integer, Long> members, int member, long theirs, long now) {
    Long before = members.put(member, theirs);
    if (!isLog(value) && isLog(theirs)) {
      undecidedSince = undecidedSince < 0 ? now : undecidedSince;
      if (admits(value, theirs) && isOfGroup(theirs, now)) {
        value = theirs;
        before = null;
      }
    }
    if (before == null || before != theirs) {
      listeners.forEach(Runnable::run);
    }
  }

  /** Whether enough members name a log for this process to adopt it. */
  private boolean isOfGroup(long log, long now) {
    ProcessSet naming = those(ofMemories, named -> named == log);
    ProcessSet holding =
        those(announced, named -> named == log)
            .without(those(ofMemories, LogIdentity::isLog))
            .union(naming);
    int first = firstMemories.size() - firstMemories.without(holding).size();
    if (2 * holding.size() > memories || 2 * first > firstMemories.size()) {
      return true;
    }
    // Most memories of the file may have been removed from the log. Then a replica and a memory are
    // enough, if no memory has contradicted them for a while.
    return isOverdue(now)
        && naming.size() == ofMemories.size()
        && !naming.isEmpty()
        && ofProcesses.containsValue(log);
  }

  /** Whether this process has met a log for longer than it usually takes to adopt one. */
  public boolean isOverdue(long nowNanos) {
    return undecidedSince >= 0 && nowNanos - undecidedSince >= Run.SETTLING_NANOS;
  }

  /**
   * Whether this process may still learn its log from memories that have not answered. That ends
   * once it {@linkplain #isOverdue is overdue}, or all memories of a new log have answered.
   */
  public boolean awaitsMemories(long nowNanos) {
    if (undecidedSince >= 0) {
      return !isOverdue(nowNanos);
    }
    return !isLog(value) && !firstMemories.stream().allMatch(ofMemories::containsKey);
  }

  /**
   * Why a member refuses the identity that this process has named, to follow the member's name in a
   * warning. Empty if one end is only about to learn its log, as at every start without a store.
   */
  public String refusal(long named, long theirs, long nowNanos) {
    if (isOfLinks
        || admits(theirs, named)
        || (admits(named, theirs) && (theirs == value || !isOverdue(nowNanos)))) {
      return ""; // This process may also have learned the log since it named its identity.
    }
    return named != 0 && admits(named, theirs)
        ? "belongs to %s of this group. This process joins it once most memories name it"
            .formatted(describe(theirs))
        : "belongs to %s, but this process to %s. Check its address in the group file, and its store"
            .formatted(describe(theirs), describe(named));
  }

  /** Whether another process has named a log other than that of this process. */
  public boolean isForeign(int process) {
    Long theirs = ofProcesses.get(process);
    return theirs != null && isLog(value) && isForeignLog(theirs);
  }

  private boolean isForeignLog(long theirs) {
    return isLog(theirs) && theirs != value;
  }

  /** The members that have named a log other than that of this process, as text; empty if none. */
  public String others() {
    List<String> others = new ArrayList<>();
    Stream.concat(ofMemories.values().stream(), ofProcesses.values().stream())
        .filter(this::isForeignLog)
        .distinct()
        .forEach(log -> {
          List<String> members = new ArrayList<>();
          those(ofMemories, log::equals).stream().forEach(m -> members.add("memory " + m));
          those(ofProcesses, log::equals).stream().forEach(p -> members.add("replica " + p));
          String verb = members.size() == 1 ? " belongs to " : " belong to ";
          others.add(String.join(", ", members) + verb + describe(log));
        });
    return String.join("; ", others);
  }

  /**
   * Whether this process has a log, but most of its group belongs to others. The memories decide
   * that. The other processes decide it only if most memories have not named this process's log.
   */
  public boolean isOutvoted() {
    return isLog(value)
        && 2 * those(ofMemories, named -> named == value).size() <= memories
        && (2 * those(ofMemories, this::isForeignLog).size() > memories
            || 2 * those(ofProcesses, this::isForeignLog).size() > processes);
  }

  private static ProcessSet those(Map<Integer, Long> members, LongPredicate named) {
    return ProcessSet.of(
        members.entrySet().stream()
            .filter(member -> named.test(member.getValue()))
            .mapToInt(Map.Entry::getKey)
            .toArray());
  }
}
