package org.remora.topology.io;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which rows of a cabling table are cables of the data network. Inventories also list
 * power, console and management cables, and cables that are not in service. Each of them would look
 * like a second path between hosts, and the plan would seem to survive more than it does.
 */
final class NetworkRows {
  private static final Pattern POWER_TYPE =
      words("power(port|outlet|feed|cable|cord)?|pdu|psu|ups|iec|nema|strom(kabel)?");
  private static final Pattern CONSOLE_TYPE =
      words("console(server)?(port)?|konsole|serial|rs ?232|usb|kvm");
  private static final Pattern MANAGEMENT =
      words("mgmt|mgt|management|oobm?|out of band|ipmi|i?drac|ilom?|[ci]?bmc|cimc|xcc|irmc");
  private static final Pattern POWER_PORT = words("power(port|supply)?|pwr|psu?|pem|outlet|inlet");
  private static final Pattern CONSOLE_PORT = words("con(sole)?|ttys?|ttyusb|usb|kvm|com(?=[0-9])");
  private static final Pattern PDU = words("pdu");
  private static final Pattern PANEL_PORT = words("(front|rear) ?port");

  private static final Pattern OUT_OF_SERVICE =
      words(
          "planned|geplant|proposed|ordered|future|reserved|staged|decommission(ed|ing)?|retired"
              + "|removed|down|disabled|disconnected|unplugged|inactive|offline|failed|faulty|broken"
              + "|unused|not ?(connect(ed)?|installed|in use|in service)|false|no");
  private static final Pattern IN_SERVICE =
      words(
          "connected|verbunden|up|active|installed|ok|online|live|production|enabled|in use"
              + "|in service|true|yes");

  private static final Pattern TYPE_COLUMN =
      words("type|kind|category|class|media|medium|purpose|function|usage|role|network");

  /** A device's model, such as "Power S1022", says nothing about a cable. */
  private static final Pattern MODEL_COLUMN = words("(device|server|machine|system) type|model");

  private static final Pattern STATUS_COLUMN =
      words("status|state|^(is )?(connected|enabled|installed|active)$");
  private static final Pattern NOT_WORD = Pattern.compile("[^\\p{L}\\p{N}]+");

  private final CableColumns columns;
  private final List<Integer> types = new ArrayList<>();
  private final List<Integer> statuses = new ArrayList<>();
  private final Map<String, Integer> leftOut = new LinkedHashMap<>();
  private final Set<String> devices = new LinkedHashSet<>();
  private final Set<String> unknownStatuses = new LinkedHashSet<>();

  NetworkRows(CableColumns columns) {
    this.columns = columns;
    for (int i = 0; i < columns.names().size(); i++) {
      String name = columns.names().get(i);
      if (i == columns.a() || i == columns.b()) {
        continue;
      }
      if (has(STATUS_COLUMN, name)) {
        statuses.add(i);
      } else if (has(TYPE_COLUMN, name) && !has(MODEL_COLUMN, name)) {
        types.add(i);
      }
    }
  }

  /** Matches one of the alternatives as a word; digits may stand beside it, as in PSU1. */
  private static Pattern words(String alternatives) {
    return Pattern.compile("(?<!\\p{L})(" + alternatives + ")(?!\\p{L})");
  }

  private static boolean has(Pattern words, String text) {
    return !text.isEmpty() && words.matcher(plain(text)).find();
  }

  private static String plain(String text) {
    return NOT_WORD.matcher(text.toLowerCase(Locale.ROOT)).replaceAll(" ").strip();
  }

  /** Whether the values of this column decide about rows. */
  boolean reads(int column) {
    return types.contains(column) || statuses.contains(column);
  }

  /** Whether the row is a cable of the network; other rows are counted for {@link #notes}. */
  boolean accepts(List<String> row) {
    String kind = otherKind(row);
    if (kind == null) {
      return true;
    }
    leftOut.merge(kind, 1, Integer::sum);
    for (int end : List.of(columns.a(), columns.b())) {
      if (!Names.isPlaceholder(row.get(end))) {
        devices.add(Names.clean(row.get(end)));
      }
    }
    return false;
  }

  private @Nullable String otherKind(List<String> row) {
    List<Integer> ports = List.of(columns.portA(), columns.portB());
    // Below the header that this library writes, each name is a node of a plan.
    List<Integer> ends = columns.isOwn() ? List.of() : List.of(columns.a(), columns.b());
    if (any(POWER_TYPE, types, row) || any(POWER_PORT, ports, row) || any(PDU, ends, row)) {
      return "power";
    }
    if (any(CONSOLE_TYPE, types, row) || any(CONSOLE_PORT, ports, row)) {
      return "console";
    }
    // A "management server" is a host, so a role does not make its cables management cables.
    List<Integer> cableTypes = new ArrayList<>(types);
    cableTypes.removeAll(List.of(columns.roleA(), columns.roleB()));
    if (any(MANAGEMENT, cableTypes, row) || any(MANAGEMENT, ports, row)) {
      return "management";
    }
    for (int column : statuses) {
      String status = row.get(column);
      if (has(OUT_OF_SERVICE, status)) {
        return "with status '" + plain(status) + "'";
      }
      if (!Names.isPlaceholder(status) && !has(IN_SERVICE, status)) {
        unknownStatuses.add("'" + plain(status) + "'");
      }
    }
    return null;
  }

  private static boolean any(Pattern words, List<Integer> places, List<String> row) {
    return places.stream().anyMatch(column -> column >= 0 && has(words, row.get(column)));
  }

  /** Whether the given end of the row, 'a' or 'b', is a port of a patch panel. */
  boolean endsAtPanel(List<String> row, char side) {
    int port = side == 'a' ? columns.portA() : columns.portB();
    return (port >= 0 && has(PANEL_PORT, row.get(port)))
        || types.stream().anyMatch(i -> has(PANEL_PORT, row.get(i)) && columns.side(i) == side);
  }

  /** Whether any row was left out. */
  boolean leftOutAny() {
    return !leftOut.isEmpty();
  }

  /** Says which rows were left out, and which devices with them. */
  List<String> notes(Predicate<String> isNode) {
    List<String> notes = new ArrayList<>();
    if (leftOutAny()) {
      List<String> kinds = new ArrayList<>();
      leftOut.forEach((kind, count) -> kinds.add(count + " " + kind));
      notes.add("left out cables that are no working data network: " + Names.some(kinds));
    }
    List<String> gone = devices.stream().filter(isNode.negate()).toList();
    Names.noteAny(notes::add, "left out devices that have only such cables: ", gone);
    Names.noteAny(notes::add, "cables with an unknown status count as working: ", unknownStatuses);
    return notes;
  }
}
