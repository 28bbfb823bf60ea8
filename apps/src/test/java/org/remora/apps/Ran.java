package org.remora.apps;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.remora.tests.support.Seeds;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** The result of a command: its exit code and its output. */
public record Ran(int code, String out, String err) {
  private static final Pattern CHOOSES_A_SEED =
      Pattern.compile("(?:agree|plan( grow| shrink| chart)?)(?= -| \\S*/)");

  /** Runs the command; words are separated by blanks. */
  public static Ran remora(String line) {
    return of(line.split(" "));
  }

  /** Runs the command. One that would choose its own seed gets that of the tests. */
  public static Ran of(String... args) {
    List<String> words = new ArrayList<>(List.of(args));
    Matcher random = CHOOSES_A_SEED.matcher(String.join(" ", args));
    if (random.lookingAt() && words.stream().noneMatch(word -> word.startsWith("--seed"))) {
      // Plans take only a long seed for a random one.
      String seed = (args[0].equals("plan") ? "%032x" : "%d").formatted(Seeds.SEED);
      words.addAll(random.group(1) == null ? 1 : 2, List.of("--seed", seed));
    }
    return unseeded(words.toArray(String[]::new));
  }

  /** Runs the command with exactly these arguments. */
  public static Ran unseeded(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code = Main.run(new PrintWriter(out), new PrintWriter(err), args);
    return new Ran(code, out.toString(), err.toString());
  }

  /** As {@link #remora}, with further words that may hold blanks. */
  public static Ran remora(String line, String... more) {
    return of(Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toArray(String[]::new));
  }

  /** The printed object, flat: {@code counts.messages} → 2. */
  public Map<String, Object> json() {
    return flat(out);
  }

  public static Map<String, Object> flat(String text) {
    Map<String, Object> fields = new LinkedHashMap<>();
    Deque<String> path = new ArrayDeque<>();
    try (JsonParser json = new JsonFactory().createParser(ObjectReadContext.empty(), text)) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        String prefix = path.isEmpty() ? "" : path.peek();
        switch (token) {
          case START_OBJECT ->
              path.push(json.currentName() == null ? "" : prefix + json.currentName() + ".");
          case END_OBJECT -> path.pop();
          case PROPERTY_NAME -> {}
          case VALUE_NUMBER_INT -> fields.put(prefix + json.currentName(), json.getLongValue());
          case VALUE_NUMBER_FLOAT -> fields.put(prefix + json.currentName(), json.getDoubleValue());
          case VALUE_STRING -> fields.put(prefix + json.currentName(), json.getString());
          case VALUE_TRUE, VALUE_FALSE ->
              fields.put(prefix + json.currentName(), json.getBooleanValue());
          case VALUE_NULL -> fields.put(prefix + json.currentName(), null);
          default -> throw new IllegalArgumentException(token + " in " + text);
        }
      }
    } catch (JacksonException e) {
      throw new IllegalArgumentException(text, e);
    }
    return fields;
  }

  public List<String> lines() {
    return out.lines().toList();
  }
}
