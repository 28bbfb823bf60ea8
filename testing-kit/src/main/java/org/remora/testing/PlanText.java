package org.remora.testing;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.sim.Choice;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Writes a {@link Plan} (the setup and the faults of one simulated run) as one line of text, and
 * parses such lines.
 */
final class PlanText {
  private static final String NONE = "-";
  private static final List<String> FIELDS =
      List.of("n", "m", "seed", "flights", "order", "faults", "byzantine");
  private static final List<String> MORE = List.of("torn", "lead", "propose");

  /** Not reserved: a trial from before this word may have a setting of that name. */
  private static final String SPLITS = "splits";

  /** Likewise. */
  private static final String EDITS = "edits";

  private static final String SMALL = "(\\d{1,9})";
  private static final String LARGE = "(\\d{1,19})";

  private PlanText() {}

  /** Whether a word of plans has this name, so that no setting of an algorithm can have it. */
  private static boolean isReserved(String name) {
    return FIELDS.contains(name) || MORE.contains(name);
  }

  static void checkSetting(String name) {
    if (!name.matches("[a-z]+(-[a-z]+)*") || isReserved(name)) {
      throw new IllegalArgumentException(
          "invalid setting name '"
              + name
              + "': use lower-case letters and dashes, and none of the reserved names "
              + String.join(", ", FIELDS)
              + ", "
              + String.join(", ", MORE));
    }
  }

  static String write(Plan plan) {
    List<String> words = new ArrayList<>();
    words.add("n=" + plan.processes());
    words.add("m=" + plan.memories());
    words.add("seed=" + plan.seed());
    words.add("flights=" + plan.flights());
    words.add("order=" + order(plan.order()));
    words.add("faults=" + list(plan.faults(), Fault::text));
    words.add(
        "byzantine="
            + list(
                List.copyOf(plan.byzantine().entrySet()),
                who -> "p" + who.getKey() + ":" + who.getValue().name()));
    if (!plan.splits().isEmpty()) {
      words.add(SPLITS + "=" + list(plan.splits(), PlanText::write));
    }
    if (!plan.edits().isEmpty()) {
      words.add(EDITS + "=" + list(plan.edits(), String::valueOf));
    }
    if (plan.tearing() != SimWorld.Tearing.NONE) {
      words.add("torn=" + Names.of(plan.tearing()));
    }
    for (int p = 1; p <= plan.leaders().size(); p++) {
      List<LeaderChange> changes = plan.leaders().get(p - 1);
      if (!changes.isEmpty()) {
        words.add("lead=" + p + ":" + list(changes, c -> c.nanos() + ">" + c.leader()));
      }
    }
    for (int p = 1; p <= plan.inputs().size(); p++) {
      Input input = plan.inputs().get(p - 1);
      if (!input.value().isBottom()) {
        words.add("propose=" + p + ":" + input(input));
      }
    }
    if (!plan.inputs().isEmpty()
        && plan.inputs().stream().allMatch(input -> input.value().isBottom())) {
      words.add("propose=" + NONE);
    }
    plan.settings().forEach((name, value) -> words.add(name + "=" + value));
    return String.join(" ", words);
  }

  static String write(Plan.Split split) {
    List<String> sides = new ArrayList<>();
    for (Plan.Split.Side side : split.sides()) {
      sides.add(
          Stream.concat(
                  side.processes().stream().mapToObj(Integer::toString),
                  side.memories().stream().mapToObj(memory -> "m" + memory))
              .collect(Collectors.joining(".")));
    }
    String deaf =
        split.deaf().stream().mapToObj(Integer::toString).collect(Collectors.joining("."));
    return Names.of(split.kind())
        + ":"
        + split.nanos()
        + ":"
        + String.join("/", sides)
        + (deaf.isEmpty() ? "" : ":" + deaf)
        + (split.rounds() == 0 ? "" : "+" + split.rounds());
  }

  private static Plan.Split split(String whole) {
    String text = whole.replaceFirst("\\+\\d{1,4}$", "");
    int rounds = text.equals(whole) ? 0 : Integer.parseInt(whole.substring(text.length()));
    long nanos = numbers("(?:open|hold|late):" + LARGE + ":[^:]*(?::[\\d.]+)?", text)[0];
    String[] parts = text.split(":", -1);
    List<Plan.Split.Side> sides = new ArrayList<>();
    for (String side : parts[2].split("/", -1)) {
      sides.add(new Plan.Split.Side(members(side, false), members(side, true)));
    }
    return new Plan.Split(
        Names.constant(Plan.Split.Kind.class, parts[0]),
        nanos,
        sides,
        members(parts.length > 3 ? parts[3] : "", false),
        rounds);
  }

  private static ProcessSet members(String side, boolean memories) {
    return ProcessSet.of(
        Arrays.stream(side.split("\\.", -1))
            .filter(member -> !side.isEmpty() && member.startsWith("m") == memories)
            .mapToInt(member -> (int) numbers("m?([1-9]\\d{0,4})", member)[0])
            .toArray());
  }

  private static String input(Input input) {
    return URLEncoder.encode(input.value().asText(), StandardCharsets.UTF_8)
        + "@"
        + input.nanos()
        + (input.priority() == 0 ? "" : "!" + input.priority());
  }

  private static <T> String list(List<T> elements, Function<T, String> text) {
    return elements.isEmpty() ? NONE : elements.stream().map(text).collect(Collectors.joining(","));
  }

  private static String order(Order order) {
    if (order instanceof Order.Adversarial adversarial) {
      return "adversarial:" + adversarial.events();
    }
    return order instanceof Order.Chosen chosen
        ? list(chosen.choices(), Choice::toString)
        : "in-time";
  }

  /**
   * Parses a plan. The behaviours in it are looked up by name in {@code behaviours}, and words with
   * the names in {@code settings} are settings of the algorithm.
   */
  static Plan parse(String text, List<Behaviour> behaviours, Set<String> settings) {
    Map<String, String> fields = new TreeMap<>();
    SortedMap<String, String> given = new TreeMap<>();
    Map<String, List<String>> ofProcesses = new TreeMap<>();
    for (String field : text.strip().split("\\s+", -1)) {
      int equals = field.indexOf('=');
      String name = equals < 0 ? field : field.substring(0, equals);
      String content = field.substring(equals + 1);
      boolean known = equals >= 0;
      if (name.equals("lead") || name.equals("propose")) {
        known &= ofProcesses.computeIfAbsent(name, n -> new ArrayList<>()).add(content);
      } else if (settings.contains(name)) {
        known &= given.put(name, content) == null;
      } else {
        known &=
            (isReserved(name) || name.equals(SPLITS) || name.equals(EDITS))
                && fields.put(name, content) == null;
      }
      if (!known) {
        throw new IllegalArgumentException("unknown or repeated field of a plan: " + field);
      }
    }
    if (!fields.keySet().containsAll(FIELDS)) {
      throw new IllegalArgumentException("a plan needs all of the fields " + FIELDS + ": " + text);
    }
    SortedMap<Integer, Behaviour> byzantine = new TreeMap<>();
    for (String who : elements(fields.get("byzantine"))) {
      long[] process = numbers("p" + SMALL + ":.*", who);
      byzantine.put((int) process[0], behaviour(who.substring(who.indexOf(':') + 1), behaviours));
    }
    int n = Integer.parseInt(fields.getOrDefault("n", ""));
    Plan plan =
        new Plan(
            n,
            Integer.parseInt(fields.getOrDefault("m", "")),
            Long.parseLong(fields.getOrDefault("seed", "")),
            flights(fields.getOrDefault("flights", "")),
            parseOrder(fields.getOrDefault("order", "")),
            elements(fields.get("faults")).stream().map(Fault::parse).toList(),
            byzantine,
            tearing(fields.getOrDefault("torn", "none")),
            each(n, ofProcesses.get("lead"), List.of(), PlanText::leaders),
            each(n, ofProcesses.get("propose"), Input.NONE, PlanText::parseInput),
            given,
            elements(fields.get(SPLITS)).stream().map(PlanText::split).toList(),
            elements(fields.get(EDITS)).stream()
                .map(edit -> (int) numbers(SMALL, edit)[0])
                .toList());
    checkFaults(plan);
    return plan;
  }

  /** Building a world checks the numbers in its faults. */
  private static void checkFaults(Plan plan) {
    for (Fault fault : plan.faults()) {
      try {
        SimWorld.of(plan.processes(), plan.memories()).faults(List.of(fault)).build();
      } catch (IndexOutOfBoundsException e) {
        throw new IllegalArgumentException(
            "a fault names a process or memory that does not exist: " + fault.text(), e);
      }
    }
  }

  /** The contents of words such as {@code 2:x}, for each process; empty if there are no words. */
  private static <T> List<T> each(
      int n, @Nullable List<String> words, T otherwise, Function<String, T> parse) {
    if (words == null) {
      return new ArrayList<>();
    }
    List<T> all = new ArrayList<>(Collections.nCopies(Math.max(0, n), otherwise));
    Set<Integer> seen = new HashSet<>();
    for (String word : words.equals(List.of(NONE)) ? List.<String>of() : words) {
      int process = (int) numbers(SMALL + ":.*", word)[0];
      if (process < 1 || process > n || !seen.add(process)) {
        throw new IllegalArgumentException(
            "in the plan's text, '"
                + word
                + "' must begin with a process id from 1 to "
                + n
                + ", and each process may appear only once per field name");
      }
      all.set(process - 1, parse.apply(word.substring(word.indexOf(':') + 1)));
    }
    return all;
  }

  private static List<LeaderChange> leaders(String text) {
    List<LeaderChange> changes = new ArrayList<>();
    for (String change : text.split(",", -1)) {
      long[] parts = numbers(LARGE + ">" + SMALL, change);
      changes.add(new LeaderChange(parts[0], (int) parts[1]));
    }
    return changes;
  }

  private static Input parseInput(String text) {
    int at = text.lastIndexOf('@');
    int end = text.indexOf('!', at);
    if (at < 1) {
      throw new IllegalArgumentException("cannot parse this part of the plan: " + text);
    }
    return new Input(
        Value.of(URLDecoder.decode(text.substring(0, at), StandardCharsets.UTF_8)),
        numbers(LARGE, text.substring(at + 1, end < 0 ? text.length() : end))[0],
        end < 0 ? 0 : (int) numbers(SMALL, text.substring(end + 1))[0]);
  }

  private static SimWorld.Tearing tearing(String name) {
    Worlds.require(
        Names.all(SimWorld.Tearing.class).contains(name), "unknown kind of torn writes: " + name);
    return Names.constant(SimWorld.Tearing.class, name);
  }

  private static List<String> elements(@Nullable String list) {
    return list == null || list.equals(NONE) ? List.of() : Arrays.asList(list.split(",", -1));
  }

  private static Flights flights(String name) {
    Worlds.require(
        Names.all(Flights.class).contains(name),
        "invalid field 'flights' (message latencies): "
            + name
            + " is not the name of a latency distribution");
    return Names.constant(Flights.class, name);
  }

  private static Behaviour behaviour(String name, List<Behaviour> behaviours) {
    return behaviours.stream()
        .filter(each -> each.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown behaviour "
                    + name
                    + "; the Byzantine behaviours available in this test are "
                    + behaviours.stream().map(Behaviour::name).toList()));
  }

  private static Order parseOrder(String text) {
    if (text.equals("in-time")) {
      return new Order.InTime();
    }
    if (text.startsWith("adversarial:")) {
      return new Order.Adversarial(Integer.parseInt(text.substring("adversarial:".length())));
    }
    return new Order.Chosen(Stream.of(text.split(",", -1)).map(Choice::parse).toList());
  }

  private static long[] numbers(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("cannot parse this part of the plan: " + text);
    }
    long[] numbers = new long[matcher.groupCount()];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = Long.parseLong(matcher.group(i + 1));
    }
    return numbers;
  }
}
