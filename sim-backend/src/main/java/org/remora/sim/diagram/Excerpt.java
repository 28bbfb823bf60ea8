package org.remora.sim.diagram;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.sim.TraceEvent;

/**
 * Ranks the steps of a long trace, so that a picture can show the most important ones. A step is an
 * operation or message with all of its events, a mark or a crash.
 *
 * <p>Timers, polls and repetitions are left out. A poll is a read of registers that no other
 * process has written since the reader's last read of them. Marks and crashes rank first. Then come
 * the steps that led to the marks, the nearest first, and the steps of Byzantine processes that
 * reached a correct one, the earliest first.
 */
final class Excerpt {
  private static final Pattern ACCESS =
      Pattern.compile(
          "(read|write) ([^\\[]*)\\[(\\d{1,9})(?:\\.\\.(\\d{1,9}))?].*", Pattern.DOTALL);

  /** Distances in the ranking: to a step's direct cause, and to other news that came before it. */
  private static final int TO_CAUSE = 1;

  private static final int TO_EARLIER_NEWS = 6;

  /** The distance from one step of a liar to its next one. */
  private static final int TO_NEXT_LIE = 2;

  /** Added for an operation that only repeats one at another memory. */
  private static final int FOR_OTHER_MEMORY = 1_000;

  private static final int UNRELATED = 100_000;

  private static final class Step {
    final TraceEvent first;
    final List<Integer> events = new ArrayList<>();

    /** The write whose value it read, or else the last news at its process before it began. */
    @Nullable Step cause;

    /** The last news at its process before it ended. */
    final List<Step> earlierNews = new ArrayList<>();

    /** The polls since its process last found something new in the same registers. */
    int polls;

    boolean folded;
    boolean heard;
    int distance = UNRELATED;
    int penalty;

    Step(TraceEvent first) {
      this.first = first;
    }
  }

  /** A register's last write, and the index of its effect in the trace. */
  private record Written(Step step, int index) {}

  private final List<TraceEvent> trace;
  private final ProcessSet byzantine;
  private final List<Step> steps = new ArrayList<>();
  private final Map<Long, Step> byId = new HashMap<>();
  private final Map<Integer, Step> news = new TreeMap<>();
  private final Map<String, NavigableMap<Integer, Written>> registers = new HashMap<>();
  private final Map<String, Integer> lastReads = new HashMap<>();
  private final Map<String, Integer> pollCounts = new HashMap<>();
  private final Set<String> said = new HashSet<>();
  private final List<Step> ranked;
  private int polls;

  Excerpt(List<TraceEvent> trace, ProcessSet byzantine) {
    this.trace = trace;
    this.byzantine = byzantine;
    for (int i = 0; i < trace.size(); i++) {
      add(i);
    }
    ranked = rank();
  }

  private void add(int index) {
    TraceEvent event = trace.get(index);
    if (event.kind() == TraceEvent.Kind.TIMER) {
      return;
    }
    Step step = byId.get(event.id());
    if (step == null) {
      step = new Step(event);
      step.cause = news.get(event.process());
      steps.add(step);
      if (event.id() != 0) {
        byId.put(event.id(), step);
        step.folded = event.kind() == TraceEvent.Kind.SEND && !said.add(name(event));
      }
    }
    step.events.add(index);
    switch (event.kind()) {
      case EFFECT -> effect(step, event, index);
      case ANSWER -> arrived(step, event.process());
      case RECEIVE -> {
        step.heard |= !byzantine.contains(event.peer());
        arrived(step, event.peer());
      }
      default -> {}
    }
  }

  private void arrived(Step step, int process) {
    Step before = step.folded ? null : news.put(process, step);
    if (before != null) {
      step.earlierNews.add(before);
    }
  }

  private static String name(TraceEvent event) {
    return event.process() + ">" + event.peer() + " " + event.text();
  }

  private void effect(Step step, TraceEvent event, int index) {
    Matcher access = ACCESS.matcher(event.text());
    if (access.matches() && event.outcome().startsWith("ack")) {
      NavigableMap<Integer, Written> region =
          registers.computeIfAbsent(event.peer() + " " + access.group(2), any -> new TreeMap<>());
      int first = Integer.parseInt(access.group(3));
      if (access.group(1).equals("write")) {
        region.put(first, new Written(step, index));
      } else {
        int last = access.group(4) == null ? first : Integer.parseInt(access.group(4));
        read(step, event, index, region.subMap(first, true, Math.max(first, last), true).values());
      }
    } else {
      step.folded = !said.add(name(event) + event.outcome());
      step.heard = event.outcome().equals("ack");
    }
    if (!step.folded && !said.add(event.process() + " " + event.text() + event.outcome())) {
      step.penalty = FOR_OTHER_MEMORY;
    }
  }

  private void read(Step step, TraceEvent event, int index, Collection<Written> contents) {
    int since = Objects.requireNonNullElse(lastReads.put(name(event), index), -1);
    step.folded = true;
    for (Written written : contents) {
      if (written.index > since && written.step.first.process() != event.process()) {
        step.folded = false;
        step.cause = written.step;
        written.step.heard |= !byzantine.contains(event.process());
      }
    }
    if (step.folded) {
      polls++;
      pollCounts.merge(name(event), 1, Integer::sum);
    } else {
      step.polls = Objects.requireNonNullElse(pollCounts.remove(name(event)), 0);
    }
  }

  private List<Step> rank() {
    Queue<Map.Entry<Integer, Step>> queue = new PriorityQueue<>(Map.Entry.comparingByKey());
    int lies = 0;
    for (Step step : steps) {
      if (step.first.id() == 0) {
        queue.add(Map.entry(0, step));
      } else if (step.heard && step.penalty == 0 && byzantine.contains(step.first.process())) {
        step.distance = TO_NEXT_LIE * ++lies;
      }
    }
    if (!trace.isEmpty() && trace.get(trace.size() - 1).kind() != TraceEvent.Kind.MARK) {
      // The run ended without a decision, so its last news matter.
      news.values().forEach(step -> queue.add(Map.entry(TO_EARLIER_NEWS, step)));
    }
    Set<Step> reached = new HashSet<>();
    while (!queue.isEmpty()) {
      Map.Entry<Integer, Step> next = queue.remove();
      Step step = next.getValue();
      int distance = next.getKey();
      if (reached.add(step)) {
        step.distance = Math.min(step.distance, distance);
        if (step.cause != null) {
          queue.add(Map.entry(distance + TO_CAUSE, step.cause));
        }
        step.earlierNews.forEach(each -> queue.add(Map.entry(distance + TO_EARLIER_NEWS, each)));
      }
    }
    // Among equals the later step comes first: the end of a run shows its violation.
    List<Step> shown = new ArrayList<>(steps);
    Collections.reverse(shown);
    shown.removeIf(step -> step.folded);
    shown.sort(Comparator.comparingInt(step -> step.distance + step.penalty));
    return shown;
  }

  /** The number of steps that a picture may show. */
  int steps() {
    return ranked.size();
  }

  /** The number of polls in the trace. */
  int polls() {
    return polls;
  }

  /** The events of the first {@code count} steps. A read after polls begins with their number. */
  List<TraceEvent> events(int count) {
    SortedMap<Integer, TraceEvent> events = new TreeMap<>();
    for (Step step : ranked.subList(0, count)) {
      for (int index : step.events) {
        TraceEvent e = trace.get(index);
        String text = step.polls == 0 ? e.text() : (step.polls + 1) + "× " + e.text();
        events.put(
            index,
            new TraceEvent(e.nanos(), e.kind(), e.process(), e.peer(), e.id(), text, e.outcome()));
      }
    }
    return List.copyOf(events.values());
  }
}
