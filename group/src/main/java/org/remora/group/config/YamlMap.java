package org.remora.group.config;

import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.group.GroupException;
import org.remora.migrate.Founding;
import org.remora.migrate.GroupFiles;
import org.remora.socket.Endpoint;
import org.slf4j.LoggerFactory;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/** A map read from a YAML file. It keeps the line number of each key, for error messages. */
public final class YamlMap implements SettingSource {
  private static final int BYTES_MAX = 1 << 24;

  /**
   * Skips quotes, comments and the inside of words. Group 1 is an unusual space, or has no width.
   */
  private static final Pattern INVISIBLE =
      Pattern.compile(
          "\\\\.|\"(?:[^\"\\\\]|\\\\.)*+\"|'[^']*+'|(?<!\\S)#.*"
              + "|(?<=[\\p{L}\\p{M}\\p{N}])[\\p{Z}\\p{Cf}](?=[\\p{L}\\p{N}])"
              + "|(?! )([\\p{Z}\\p{Cf}])");

  /** The base of relative paths in a text that is in no file: the working directory. */
  private static final Path NO_FILE = Path.of("the group");

  private final Path file;
  private final Node node;
  private final Map<String, Node> values = new LinkedHashMap<>();
  private Founding founding = Founding.UNSTATED;

  private YamlMap(Path file, Node node, Set<String> known) {
    this.file = file;
    this.node = node;
    if (!(node instanceof MappingNode map)) {
      throw mistake(node, "expected a map, with lines of the form key: value");
    }
    for (NodeTuple entry : map.getValue()) {
      String key = entry.getKeyNode() instanceof ScalarNode scalar ? scalar.getValue() : "";
      if (!known.contains(key)) {
        throw mistake(
            entry.getKeyNode(),
            "unknown key " + key + "; known: " + String.join(", ", new TreeSet<>(known)));
      }
      if (values.put(key, entry.getValueNode()) != null) {
        throw mistake(entry.getKeyNode(), key + " is given twice");
      }
    }
  }

  /**
   * Reads a file that contains a map.
   *
   * @throws GroupException that names the line, if the file cannot be read, is not a map, or has
   *     unknown keys
   */
  public static YamlMap read(Path file, Set<String> known) {
    return new YamlMap(file, compose(file), known);
  }

  /** As {@link #read}, for a group file of any release. */
  static YamlMap readGroup(Path file) {
    return ofGroup(file, compose(file));
  }

  private static YamlMap ofGroup(Path file, Node root) {
    Founding founding =
        GroupFiles.upgrade(
            root, ignored -> LoggerFactory.getLogger(YamlMap.class).warn("{}: {}", file, ignored));
    return new YamlMap(file, root, FileSection.TOP.keys()).founded(founding);
  }

  private YamlMap founded(Founding stated) {
    founding = stated;
    return this;
  }

  /** What the migration has taken from a group file. Only its top level has it. */
  Founding founding() {
    return founding;
  }

  /** As {@link #readGroup}, for a text that a program has made. Errors name no line. */
  static YamlMap parse(String text, FileSystem files) {
    Path file = files.equals(NO_FILE.getFileSystem()) ? NO_FILE : files.getPath(NO_FILE.toString());
    return ofGroup(file, compose(file, text));
  }

  /** The root of a file, whatever its keys. */
  static Node compose(Path file) {
    String text = InputFile.read(file, BYTES_MAX);
    refuseInvisible(file, text);
    return compose(file, text);
  }

  /**
   * Names a character that was pasted in place of a space. YAML would make it part of a key or a
   * value.
   */
  private static void refuseInvisible(Path file, String text) {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      Matcher found = INVISIBLE.matcher(lines.get(i));
      while (found.find()) {
        if (found.group(1) != null) {
          int character = found.group(1).codePointAt(0);
          throw new GroupException(
              "%s:%s: column %s has the character U+%04X (%s); use a plain space, or quote the value"
                  .formatted(
                      file, i + 1, found.start() + 1, character, Character.getName(character)));
        }
      }
    }
  }

  private static Node compose(Path file, String text) {
    LoadSettings settings = LoadSettings.builder().setLabel(file.toString()).build();
    try {
      return new Composer(settings, new ParserImpl(settings, new StreamReader(settings, text)))
          .getSingleNode()
          .orElseThrow(() -> new GroupException(file + " is empty"));
    } catch (MarkedYamlEngineException e) {
      throw new GroupException(place(file, e.getProblemMark()) + ": " + e.getProblem());
    } catch (StackOverflowError e) {
      throw new GroupException(file + ": the YAML is nested too deep");
    } catch (YamlEngineException e) {
      throw new GroupException("cannot read " + file + ": " + e.getMessage());
    }
  }

  /** This map with another text at a key. */
  YamlMap with(String key, String text) {
    return with(key, new ScalarNode(Tag.STR, text, ScalarStyle.PLAIN));
  }

  /** This map with other maps in the list at a key. */
  YamlMap with(String key, List<YamlMap> list) {
    return with(
        key,
        new SequenceNode(Tag.SEQ, list.stream().map(map -> map.node).toList(), FlowStyle.BLOCK));
  }

  private YamlMap with(String key, Node value) {
    Map<String, Node> all = new LinkedHashMap<>(values);
    all.put(key, value);
    return of(all);
  }

  /** This map with some of its keys. */
  YamlMap only(Predicate<String> keys) {
    Map<String, Node> all = new LinkedHashMap<>(values);
    all.keySet().removeIf(keys.negate());
    return of(all);
  }

  private YamlMap of(Map<String, Node> all) {
    List<NodeTuple> entries = new ArrayList<>();
    all.forEach((name, each) ->
        entries.add(new NodeTuple(new ScalarNode(Tag.STR, name, ScalarStyle.PLAIN), each)));
    return new YamlMap(
            file,
            new MappingNode(
                Tag.MAP, true, entries, FlowStyle.BLOCK, node.getStartMark(), node.getEndMark()),
            all.keySet())
        .founded(founding);
  }

  /** The file, for messages and as the base of relative paths. */
  Path file() {
    return file;
  }

  @SuppressWarnings("ReferenceEquality") // a real file may have the same name
  boolean isFile() {
    return file != NO_FILE;
  }

  @Override
  public boolean has(String key) {
    return values.containsKey(key);
  }

  /** The maps of the list at a key, at least one. */
  List<YamlMap> list(String key, FileSection section) {
    if (!(value(key) instanceof SequenceNode list) || list.getValue().isEmpty()) {
      throw mistake(value(key), key + " must be a list");
    }
    List<YamlMap> maps = new ArrayList<>();
    list.getValue().forEach(each -> maps.add(new YamlMap(file, each, section.keys())));
    return maps;
  }

  /** The map at a key. */
  YamlMap map(String key, FileSection section) {
    return new YamlMap(file, value(key), section.keys());
  }

  /** Parses the text at a key. If {@code parser} rejects it, the error names the line. */
  @Override
  public <T> T value(String key, Function<String, T> parser) {
    Node found = value(key);
    if (!(found instanceof ScalarNode scalar)) {
      throw mistake(found, key + " must be a single value");
    }
    try {
      return parser.apply(scalar.getValue());
    } catch (NumberFormatException e) {
      throw mistake(found, key + " must be a number, not " + scalar.getValue());
    } catch (IllegalArgumentException e) {
      throw mistake(found, key + ": " + e.getMessage());
    }
  }

  /** As above; {@code standard} if the key is missing. */
  <T> T valueOr(String key, T standard, Function<String, T> parser) {
    return has(key) ? value(key, parser) : standard;
  }

  /** The flag at a key; false if the key is missing. */
  boolean is(String key) {
    return valueOr(key, false, YamlMap::flag);
  }

  private static boolean flag(String text) {
    return switch (text) {
      case "true" -> true;
      case "false" -> false;
      default -> throw new IllegalArgumentException("must be true or false, not " + text);
    };
  }

  /** The file that is named at a key, relative to the directory of this file. */
  @Override
  public Path path(String key) {
    return value(key, file.toAbsolutePath()::resolveSibling);
  }

  /**
   * The address at a key. The path of a Unix-domain socket is relative to the directory of this
   * file.
   */
  @Override
  public Endpoint endpoint(String key) {
    Endpoint found = value(key, Endpoint::parse);
    Path socket = found.path();
    // Not made absolute, because such a path is limited to about a hundred characters.
    return socket == null ? found : Endpoint.unix(file.resolveSibling(socket));
  }

  /** The number at a key, at least 1; {@code standard} if the key is missing. */
  int number(String key, int standard) {
    return valueOr(key, standard, text -> (int) positive(Integer.parseInt(text)));
  }

  /** As above, for numbers that may be larger. */
  long longNumber(String key, long standard) {
    return valueOr(key, standard, text -> positive(Long.parseLong(text)));
  }

  private static long positive(long number) {
    if (number < 1) {
      throw new IllegalArgumentException("must be at least 1, not " + number);
    }
    return number;
  }

  private Node value(String key) {
    Node found = values.get(key);
    if (found == null) {
      throw mistake(node, key + " is missing");
    }
    return found;
  }

  /** An error at a key, or in the map as a whole if the key is missing. */
  GroupException mistake(String key, String what) {
    return mistake(values.getOrDefault(key, node), key + ": " + what);
  }

  /** An error in this map as a whole. */
  GroupException mistake(String what) {
    return mistake(node, what);
  }

  private GroupException mistake(Node at, String what) {
    return new GroupException(
        place(file, at.getStartMark().filter(mark -> isFile())) + ": " + what);
  }

  /** A file, with the line of a mark if there is one. */
  static String place(Path file, Optional<Mark> mark) {
    return file + mark.map(at -> ":" + (at.getLine() + 1)).orElse("");
  }
}
