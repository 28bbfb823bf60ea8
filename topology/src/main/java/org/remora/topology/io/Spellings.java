package org.remora.topology.io;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;

/**
 * Turns the names in a file of any format into devices. A host list is many devices, a placeholder
 * is none, and a short and a full host name are one. A wrong count would certify paths and
 * majorities that do not exist, so each doubt gets a warning.
 */
final class Spellings {
  /** A placeholder such as N/A or (null). A plain word such as NC or none may be a name. */
  private static final Pattern NO_NAME = Pattern.compile(".*(\\p{L}[^\\p{L}]|[^\\p{L}]\\p{L}).*");

  private static final Pattern ADDRESS =
      Pattern.compile(
          "[0-9]{1,3}(\\.[0-9]{1,3}){3}|\\p{XDigit}{2}([:-]\\p{XDigit}{2}){5}"
              + "|\\p{XDigit}{4}(\\.\\p{XDigit}{4}){2}");

  /** Texts like gpu01-gpu40, gpu01..40, gpu[01], gpu*, db[a-f] and db{a,b}. */
  private static final Pattern MAY_BE_LIST =
      Pattern.compile(
          "([A-Za-z_-]++)[0-9]++(?: ?(?:\\p{Pd}|to|;|/| ) ?\\1| ?(?:\\.\\.\\.?|…) ?\\1?)[0-9]++"
              + "|[\\w-]++(?:\\*|\\[[0-9]++\\])"
              + "|[\\w.-]++[\\[{]\\w++[-:,.][\\w:,.-]++[\\]}][\\w.-]*+");

  private static final Pattern SINGLE = Pattern.compile("\\[([0-9]++)\\]");

  private final Cabling read;
  private final List<List<String>> names = new ArrayList<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private final Map<String, String> shortest = new HashMap<>();
  private boolean changed;
  private double expanded;

  private Spellings(Cabling read) {
    this.read = read;
    notes.addAll(read.notes());
  }

  /** The devices and cables that the file means; {@code empty} receives them if they differ. */
  static Cabling resolve(Cabling read, CablingBuilder empty) {
    Spellings spellings = new Spellings(read);
    spellings.expand();
    spellings.merge();
    spellings.warn();
    Cabling meant = spellings.changed ? spellings.rebuild(empty) : read;
    spellings.notes.addAll(meant.notes());
    return new Cabling(meant.nodes(), meant.cables(), List.copyOf(spellings.notes));
  }

  private void expand() {
    List<String> lists = new ArrayList<>();
    List<String> dropped = new ArrayList<>();
    boolean anyList = read.nodes().stream().anyMatch(node -> HostList.isOne(node.name()));
    for (Cabling.Node node : read.nodes()) {
      String name = node.name();
      if (HostList.isOne(name)) {
        lists.add(name);
        names.add(namesIn(name));
      } else if (Names.isPlaceholder(name) && NO_NAME.matcher(name).matches()) {
        dropped.add("'" + name + "'");
        names.add(List.of());
      } else {
        // Beside other lists, gpu[07] is a list of one.
        names.add(List.of(anyList ? SINGLE.matcher(name).replaceAll("$1") : name));
      }
    }
    note("host lists are read as several devices", lists);
    note("these values are read as 'no device'", dropped);
    changed =
        anyList
            || !dropped.isEmpty()
            || read.cables().stream().anyMatch(c -> isRange(c.portA()) || isRange(c.portB()));
  }

  /** Ports with only commas between them are the lanes of one cable, as NetBox writes them. */
  private static boolean isRange(@Nullable String port) {
    return port != null && (port.contains("[") || port.contains("{")) && HostList.isOne(port);
  }

  private List<String> namesIn(String list) {
    List<String> found = HostList.namesIn(list, 0);
    expanded += found.size();
    HostList.requireRoom(expanded, 0);
    return found;
  }

  private void merge() {
    if (names.stream().flatMap(List::stream).noneMatch(HostNames::mayBeFull)) {
      return;
    }
    Set<String> all = new LinkedHashSet<>();
    names.forEach(all::addAll);
    Set<String> doubtful = new LinkedHashSet<>();
    shortest.putAll(new HostNames(all).shortest(doubtful));
    // A device has no cable to itself, so the two ends of a cable are not one host.
    for (Cabling.Cable cable : read.cables()) {
      List<String> ends = List.of(name(cable.a()), name(cable.b()));
      if (device(ends.get(0)).equals(device(ends.get(1)))) {
        doubtful.addAll(ends);
        ends.forEach(shortest::remove);
      }
    }
    note(
        "a short and a full host name are one device",
        all.stream().filter(shortest::containsKey).map(n -> n + " is " + device(n)).toList());
    note(
        "warning: names that differ only after a dot count as different devices, and the result is"
            + " too good if they are one",
        List.copyOf(doubtful));
    changed |= !shortest.isEmpty();
  }

  private void warn() {
    List<String> placeholders = new ArrayList<>();
    List<String> lists = new ArrayList<>();
    List<String> addresses = new ArrayList<>();
    for (List<String> each : names) {
      if (each.size() == 1) {
        String name = each.get(0);
        if (Names.isPlaceholder(name)) {
          placeholders.add("'" + name + "'");
        } else if (MAY_BE_LIST.matcher(name).matches()) {
          lists.add(name);
        } else if (ADDRESS.matcher(name).matches()) {
          addresses.add(name);
        }
      }
    }
    note("warning: names that may mean 'no device' count as devices", placeholders);
    note(
        "warning: names that may stand for several devices count as one (write a list like"
            + " gpu[01-40])",
        lists);
    if (addresses.size() < names.size()) {
      note(
          "warning: addresses count as devices of their own, and the result is too good if the file"
              + " also has these devices by name",
          addresses);
    }
  }

  private void note(String what, List<String> examples) {
    Names.noteAny(notes::add, what + ": ", examples);
  }

  private String name(int node) {
    return read.nodes().get(node).name();
  }

  private String device(String name) {
    return shortest.getOrDefault(name, name);
  }

  private Cabling rebuild(CablingBuilder cabling) {
    for (int v = 0; v < names.size(); v++) {
      for (String name : names.get(v)) {
        int node = cabling.node(device(name), 0);
        read.nodes().get(v).attributes().forEach((key, value) -> cabling.agree(node, key, value));
      }
    }
    for (Cabling.Cable cable : read.cables()) {
      List<String> from = names.get(cable.a());
      List<String> to = names.get(cable.b());
      if (!from.isEmpty() && !to.isEmpty()) {
        add(cabling, cable, from, to);
      }
    }
    return cabling.asWritten();
  }

  /** Adds a cable for each name of a list. Lists of ports go with it, position by position. */
  private void add(
      CablingBuilder cabling, Cabling.Cable cable, List<String> from, List<String> to) {
    List<String> portsA = ports(cable.portA());
    List<String> portsB = ports(cable.portB());
    List<List<String>> cells = List.of(from, to, portsA, portsB);
    int cables = cells.stream().mapToInt(List::size).max().orElseThrow();
    if ((from.size() > 1 && to.size() > 1)
        || cells.stream().anyMatch(cell -> cell.size() > 1 && cell.size() < cables)) {
      throw new BadGraphException(
          "cannot tell which cables join "
              + Names.shortened(name(cable.a()))
              + " and "
              + Names.shortened(name(cable.b()))
              + ": write a list of devices at one end only, and lists of ports of the same length");
    }
    for (int i = 0; i < cables; i++) {
      cabling.cable(
          0,
          cabling.node(device(at(from, i)), 0),
          cabling.node(device(at(to, i)), 0),
          at(portsA, i),
          at(portsB, i),
          // Beside a list, a count that equals its length may be the total.
          cable.count() == cables ? 1 : cable.count(),
          cable.attributes());
    }
  }

  private List<String> ports(@Nullable String port) {
    return port == null ? List.of("") : isRange(port) ? namesIn(port) : List.of(port);
  }

  private static String at(List<String> cell, int i) {
    return cell.get(cell.size() == 1 ? 0 : i);
  }
}
