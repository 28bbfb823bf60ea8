package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.sim.explore.event.Events;
import org.remora.sim.explore.event.InFlight;

/**
 * Converts the events of the explorer (the model checker) to and from text. Each event is one token
 * without spaces:
 *
 * <pre>
 *   p1        process 1 starts
 *   p1>m2     a request of process 1 takes effect at memory 2
 *   m2>p1     an answer of memory 2 arrives at process 1
 *   m2~p1     like m2>p1, but for a read that returns what memory 2 held at an earlier time
 *   p1>p2     a message of process 1 arrives at process 2
 *   t1        timer 0 of process 1 expires
 *   t1.1      timer 1 of process 1 expires
 *   m2!       memory 2 crashes
 *   b1>m2.3   Byzantine process 1 makes move 3 (a write or permission change) at memory 2
 *   p1!3      process 1 crashes in its next step, after sending 3 requests or messages
 * </pre>
 *
 * <p>If a token matches several requests, answers or messages in flight, they are sorted by content
 * and numbered from 0. A suffix gives that number: {@code p1>m2.1} selects, from the pending
 * requests of process 1 to memory 2, the second in that sort order.
 */
final class ScheduleText {
  private static final Pattern WORD =
      Pattern.compile(
          "(?:p(?<start>\\d+)|b(?<byzantine>\\d+)>m(?<where>\\d+)|p(?<by>\\d+)>m(?<at>\\d+)|m(?<of>\\d+)>p(?<to>\\d+)"
              + "|m(?<past>\\d+)~p(?<reader>\\d+)"
              + "|p(?<from>\\d+)>p(?<receiver>\\d+)|t(?<timer>\\d+)|m(?<memory>\\d+)!"
              + "|p(?<process>\\d+)!(?<emitted>\\d+))(?:\\.(?<minor>\\d+))?");

  private static final Comparator<InFlight.Message> BY_CONTENT =
      Comparator.comparingInt(InFlight.Message::channel)
          .thenComparing(message -> HexFormat.of().formatHex(message.value().toBytes()))
          .thenComparing(message -> message.value().isBottom());

  private ScheduleText() {}

  static String of(World world, int[] state, int event) {
    int payload = Events.payload(event);
    return switch (Events.kind(event)) {
      case Events.START -> "p" + payload;
      case Events.EXPIRY -> "t" + Events.process(event) + minor(Events.minor(event));
      case Events.MEMORY_CRASH -> "m" + payload + "!";
      case Events.MOVE -> move(world, Events.process(event), Events.minor(event));
      case Events.CHANGE -> {
        InFlight.Request change = (InFlight.Request) world.inFlight.get(payload);
        yield move(world, change.memory(), change.slot());
      }
      case Events.PROCESS_CRASH -> "p" + Events.process(event) + "!" + Events.minor(event);
      default ->
          world.inFlight.get(payload) instanceof InFlight.Answer answer
                  && world.indexOf(state, payload) < 0
              ? past(world, state, answer)
              : inFlight(world, state, world.inFlight.get(payload));
    };
  }

  private static String move(World world, int memory, int move) {
    int process = world.adversary.moves.get(move).process();
    return "b" + process + ">m" + memory + minor(move);
  }

  private static String inFlight(World world, int[] state, InFlight moving) {
    if (moving instanceof InFlight.Request request) {
      return "p" + request.process() + ">m" + request.memory() + minor(rank(world, state, request));
    }
    if (moving instanceof InFlight.Answer answer) {
      return "m" + answer.memory() + ">p" + answer.process() + minor(rank(world, state, answer));
    }
    InFlight.Message message = (InFlight.Message) moving;
    int rank = messages(world, state, message.from(), message.to()).indexOf(message);
    return "p" + message.from() + ">p" + message.to() + minor(rank);
  }

  private static String past(World world, int[] state, InFlight.Answer answer) {
    int rank = world.pastAnswers.all(state, answer.memory(), answer.process()).indexOf(answer);
    return "m" + answer.memory() + "~p" + answer.process() + minor(rank);
  }

  private static String minor(int number) {
    return number == 0 ? "" : "." + number;
  }

  /** Parses a word; negative if no such event is possible in this state. */
  static int parse(World world, int[] state, String word) {
    Matcher matcher = WORD.matcher(word);
    if (!matcher.matches()) {
      return -1;
    }
    int minor = number(matcher, "minor");
    if (matcher.group("start") != null) {
      return isProcess(world, number(matcher, "start"))
          ? Events.of(Events.START, number(matcher, "start"))
          : -1;
    }
    if (matcher.group("where") != null) {
      int memory = number(matcher, "where");
      return memory < 1 || memory > world.memories || minor >= world.adversary.moves.size()
          ? -1
          : world.event(memory, minor);
    }
    if (matcher.group("timer") != null) {
      int process = number(matcher, "timer");
      return isProcess(world, process) && minor < Integer.SIZE
          ? Events.of(Events.EXPIRY, process, minor)
          : -1;
    }
    if (matcher.group("memory") != null) {
      int memory = number(matcher, "memory");
      return memory >= 1 && memory <= world.memories ? Events.of(Events.MEMORY_CRASH, memory) : -1;
    }
    if (matcher.group("process") != null) {
      int process = number(matcher, "process");
      return isProcess(world, process)
          ? Events.of(Events.PROCESS_CRASH, process, number(matcher, "emitted"))
          : -1;
    }
    if (matcher.group("past") != null) {
      List<InFlight.Answer> past =
          world.pastAnswers.all(state, number(matcher, "past"), number(matcher, "reader"));
      return minor < past.size()
          ? Events.of(Events.ARRIVAL, world.inFlight.number(past.get(minor)))
          : -1;
    }
    for (int number : world.allInFlight(state)) {
      if (inFlight(world, state, world.inFlight.get(number)).equals(word)) {
        boolean takesEffect = world.inFlight.get(number) instanceof InFlight.Request;
        return Events.of(takesEffect ? Events.EFFECT : Events.ARRIVAL, number);
      }
    }
    return -1;
  }

  private static boolean isProcess(World world, int number) {
    return number >= 1 && number <= world.processes;
  }

  /** The number in a group, of at most 6 digits; 0 if there is none. */
  private static int number(Matcher matcher, String group) {
    String digits = matcher.group(group);
    return digits == null || digits.length() > 6 ? 0 : Integer.parseInt(digits);
  }

  /**
   * The number of other requests, or answers, between the same process and memory that come before
   * one by content.
   */
  private static int rank(World world, int[] state, InFlight moving) {
    String name = name(moving);
    int rank = 0;
    for (int number : world.allInFlight(state)) {
      InFlight other = world.inFlight.get(number);
      if (other.getClass() == moving.getClass()
          && endpoints(other).equals(endpoints(moving))
          && name(other).compareTo(name) < 0) {
        rank++;
      }
    }
    return rank;
  }

  private static List<Integer> endpoints(InFlight moving) {
    return List.of(request(moving).process(), request(moving).memory());
  }

  private static String name(InFlight moving) {
    return request(moving).operation().key() + " " + request(moving).slot();
  }

  /** A request itself, or the request of an answer. */
  private static InFlight.Request request(InFlight moving) {
    return moving instanceof InFlight.Answer answer ? answer.request() : (InFlight.Request) moving;
  }

  private static List<InFlight.Message> messages(World world, int[] state, int from, int to) {
    List<InFlight.Message> messages = new ArrayList<>();
    for (int number : world.allInFlight(state)) {
      if (world.inFlight.get(number) instanceof InFlight.Message message
          && message.from() == from
          && message.to() == to
          && !messages.contains(message)) {
        messages.add(message);
      }
    }
    messages.sort(BY_CONTENT);
    return messages;
  }
}
