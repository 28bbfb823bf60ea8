package org.remora.testing.run;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.sim.TraceEvent;

/** The logs of the processes that are not Byzantine. The runs of a restarted process share one. */
public final class Commits {
  private static final String MARK = "commits ";
  private static final String FORK_MARK = "FORK: ";

  private record First(int process, Value value) {}

  private final SortedMap<Integer, SortedMap<Long, Value>> logs = new TreeMap<>();
  private final SortedMap<Long, First> slots = new TreeMap<>();
  private @Nullable String fork;

  /** No commits. */
  public Commits() {}

  /** Records a commit, and returns its mark for the trace. */
  public String add(int process, long slot, Value value) {
    logs.computeIfAbsent(process, p -> new TreeMap<>()).putIfAbsent(slot, value);
    First first = slots.computeIfAbsent(slot, any -> new First(process, value));
    String mark = MARK + slot + ": " + value;
    if (fork != null || first.value.equals(value)) {
      return mark;
    }
    fork =
        String.format(
            Locale.ROOT,
            "the log forks at slot %d: p%d committed %s, and then p%d committed %s",
            slot,
            first.process,
            first.value,
            process,
            value);
    return FORK_MARK + mark;
  }

  /** Whether no process has committed. */
  public boolean isEmpty() {
    return slots.isEmpty();
  }

  /** The first value that a process has committed in each slot. */
  public SortedMap<Long, Value> of(int process) {
    return Collections.unmodifiableSortedMap(
        logs.getOrDefault(process, Collections.emptySortedMap()));
  }

  /** The same for every process that has committed. */
  public SortedMap<Integer, SortedMap<Long, Value>> all() {
    SortedMap<Integer, SortedMap<Long, Value>> all = new TreeMap<>();
    logs.keySet().forEach(process -> all.put(process, of(process)));
    return all;
  }

  /** Describes the first slot that got two values; null if there is none. */
  public @Nullable String fork() {
    return fork;
  }

  /** Describes a slot that one process has skipped and another has committed; null for none. */
  public @Nullable String gap() {
    for (Map.Entry<Integer, SortedMap<Long, Value>> log : logs.entrySet()) {
      long last = log.getValue().lastKey();
      for (Map.Entry<Long, First> slot : slots.headMap(last).entrySet()) {
        if (!log.getValue().containsKey(slot.getKey())) {
          return String.format(
              Locale.ROOT,
              "p%d committed slot %d without slot %d, in which p%d committed %s",
              log.getKey(),
              last,
              slot.getKey(),
              slot.getValue().process,
              slot.getValue().value);
        }
      }
    }
    return null;
  }

  /** A trace up to its fork, without the commits of other slots. Other traces stay as they are. */
  public static List<TraceEvent> upToFork(List<TraceEvent> trace) {
    for (int i = 0; i < trace.size(); i++) {
      if (isMark(trace.get(i), FORK_MARK + MARK)) {
        String mark = trace.get(i).text().substring(FORK_MARK.length());
        String ofSlot = mark.substring(0, mark.indexOf(':') + 1);
        return trace.subList(0, i + 1).stream()
            .filter(event -> !isMark(event, MARK) || isMark(event, ofSlot))
            .toList();
      }
    }
    return trace;
  }

  private static boolean isMark(TraceEvent event, String beginning) {
    return event.kind() == TraceEvent.Kind.MARK && event.text().startsWith(beginning);
  }
}
