package org.remora.topology.io;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;

/**
 * Says which column of a cabling table holds which detail of a cable. The table has one cable per
 * row. An optional column that is missing has the index -1. Columns are recognised by words in
 * their headers, such as {@code node_a}, {@code Node A}, {@code from}, {@code Source}, {@code
 * a_port}, {@code Rack B}.
 *
 * @param a the column for the device at end A of a cable
 * @param b the column for the device at end B
 * @param portA the column for the port at end A
 * @param portB the column for the port at end B
 * @param rackA the column for the rack or zone at end A
 * @param rackB the column for the rack or zone at end B
 * @param roleA the column for the kind of device at end A
 * @param roleB the column for the kind of device at end B
 * @param count the column for the number of parallel cables that a row stands for
 * @param names the names of all columns, in lower case
 */
record CableColumns(
    int a,
    int b,
    int portA,
    int portB,
    int rackA,
    int rackB,
    int roleA,
    int roleB,
    int count,
    List<String> names)
    implements Table.Header {

  private static final Set<String> SIDE_A =
      Set.of("a", "from", "source", "src", "start", "local", "left", "tail", "1");
  private static final Set<String> SIDE_B =
      Set.of(
          "b",
          "z",
          "to",
          "target",
          "destination",
          "dest",
          "dst",
          "end",
          "remote",
          "right",
          "head",
          "neighbor",
          "neighbour",
          "peer",
          "2");
  private static final Set<String> NODE =
      Set.of(
          "node",
          "device",
          "host",
          "hostname",
          "switch",
          "server",
          "machine",
          "system",
          "router",
          "vertex");
  private static final Set<String> NAME = Set.of("name", "id", "label");
  private static final Set<String> PORT =
      Set.of("port", "interface", "intf", "iface", "ifname", "nic");
  private static final Set<String> RACK = Set.of("rack", "zone", "cabinet");
  private static final Set<String> ROLE = Set.of("role", "kind", "function");
  private static final Set<String> COUNT = Set.of("count", "quantity", "qty", "cables");
  private static final Set<String> FILLERS = Set.of("side", "end", "termination");

  private static final Pattern BETWEEN_WORDS =
      Pattern.compile("[^\\p{L}\\p{N}]+|(?<=\\p{Ll})(?=\\p{Lu})|(?<=\\p{L})(?=\\p{N})");
  private static final Pattern JOINED = Pattern.compile("(node|device|host|port|rack)([abz])");

  /** How well a column fits as the end of a cable; a smaller number is better. */
  private static final int NODE_ITSELF = 0;

  private static final int BY_NODE = 1;
  private static final int BY_SIDE = 2;
  private static final int BY_NAME = 3;
  private static final int BY_TERMINATION = 4;
  private static final int NOT = 5;

  /** Two columns fit equally well. */
  private static final int AMBIGUOUS = -2;

  @Override
  public int needed() {
    return Math.max(a, b) + 1;
  }

  @Override
  public boolean beginsWithNode() {
    return a == 0 || b == 0;
  }

  /** Interprets a row as the header, or returns null if it does not name two ends. */
  static @Nullable CableColumns of(List<String> row) {
    List<List<String>> words = row.stream().map(CableColumns::words).toList();
    int b = end(words, 'b');
    int a = end(words, 'a');
    boolean local = a == -1 && b >= 0;
    if (local) {
      a = end(words, ' '); // As switches list their neighbours: Device, Port, Neighbor, ...
    }
    if (Math.min(a, b) == AMBIGUOUS && Math.max(a, b) >= 0) {
      throw new BadGraphException(
          "several columns name the same end of a cable: " + String.join(", ", row));
    }
    if (a < 0 || b < 0) {
      return null;
    }
    char here = local ? ' ' : 'a';
    int portA = find(words, here, PORT);
    int portB = find(words, 'b', PORT);
    return new CableColumns(
        a,
        b,
        portA < 0 ? byName(words, here, a) : portA,
        portB < 0 ? byName(words, 'b', b) : portB,
        find(words, here, RACK),
        find(words, 'b', RACK),
        find(words, here, ROLE),
        find(words, 'b', ROLE),
        find(words, ' ', COUNT),
        row.stream().map(name -> Names.clean(name).toLowerCase(Locale.ROOT)).toList());
  }

  private static List<String> words(String name) {
    List<String> words = new ArrayList<>();
    for (String word : BETWEEN_WORDS.split(Names.clean(name), -1)) {
      String lower = word.toLowerCase(Locale.ROOT);
      var joined = JOINED.matcher(lower);
      if (joined.matches()) {
        words.add(joined.group(1));
        words.add(joined.group(2));
      } else if (!lower.isEmpty()) {
        words.add(lower);
      }
    }
    return words;
  }

  /** Whether this is the header that the library writes. */
  boolean isOwn() {
    return names.get(a).equals("node_a");
  }

  /** Whether this is an export of NetBox that has the ports of the cables, but not the devices. */
  boolean lacksDevices() {
    List<String> end = words(names.get(a));
    return end.contains("termination")
        && end.stream().noneMatch(NODE::contains)
        && names.contains("status");
  }

  /** The column for the site at end 'a' or 'b', or -1. */
  int site(char side) {
    return find(names.stream().map(CableColumns::words).toList(), side, Set.of("site"));
  }

  /** Which end the column with this index is about. */
  char side(int column) {
    return side(words(names.get(column)));
  }

  /** Which end a column is about: 'a', 'b', ' ' for none, '?' for both. */
  private static char side(List<String> words) {
    boolean a = words.stream().anyMatch(SIDE_A::contains);
    boolean b =
        words.stream().anyMatch(word -> SIDE_B.contains(word) && !(a && word.equals("end")));
    return a && b ? '?' : a ? 'a' : b ? 'b' : ' ';
  }

  private static int end(List<List<String>> columns, char side) {
    int best = -1;
    int fit = NOT;
    for (int i = 0; i < columns.size(); i++) {
      int each = side(columns.get(i)) == side ? fit(columns.get(i), side) : NOT;
      if (each < fit) {
        best = i;
        fit = each;
      } else if (each == fit && each != NOT) {
        best = AMBIGUOUS;
      }
    }
    return best;
  }

  private static int fit(List<String> words, char side) {
    boolean node = false;
    boolean name = false;
    for (String word : words) {
      node |= NODE.contains(word);
      name |= NAME.contains(word);
      if (!NODE.contains(word)
          && !NAME.contains(word)
          && !SIDE_A.contains(word)
          && !SIDE_B.contains(word)
          && !FILLERS.contains(word)) {
        return NOT;
      }
    }
    if (words.contains("node") && !name) {
      return NODE_ITSELF;
    }
    boolean isNumber = words.equals(List.of("1")) || words.equals(List.of("2"));
    int bySide = words.contains("termination") ? BY_TERMINATION : BY_SIDE;
    return node ? BY_NODE : side == ' ' || isNumber ? NOT : name ? BY_NAME : bySide;
  }

  private static int find(List<List<String>> columns, char side, Set<String> subjects) {
    for (int i = 0; i < columns.size(); i++) {
      if (side(columns.get(i)) == side && columns.get(i).stream().anyMatch(subjects::contains)) {
        return i;
      }
    }
    return -1;
  }

  /**
   * Finds a column like "side a name" or "Termination A". It names the port if the device has a
   * column of its own.
   */
  private static int byName(List<List<String>> columns, char side, int node) {
    for (int i = 0; i < columns.size(); i++) {
      int fit = fit(columns.get(i), side);
      if (i != node
          && side != ' '
          && side(columns.get(i)) == side
          && (fit == BY_TERMINATION || (fit == BY_NAME && columns.get(i).contains("name")))) {
        return i;
      }
    }
    return -1;
  }

  /** The columns that do not change the graph: the cable's attributes, by index. */
  List<Integer> unused() {
    List<Integer> used = List.of(a, b, portA, portB, rackA, rackB, roleA, roleB, count);
    return IntStream.range(0, names.size())
        .filter(column -> !used.contains(column) && !names.get(column).isEmpty())
        .boxed()
        .toList();
  }
}
