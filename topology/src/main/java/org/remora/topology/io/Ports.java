package org.remora.topology.io;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.topology.Cabling;
import org.remora.topology.core.EdgeList;

/**
 * Counts each cable once, by the rule that a port has one cable. Tables of neighbours list each
 * cable from both ends, which would double the ports of hosts and the capacity of switches.
 */
public final class Ports {
  /** The attribute of a cable whose port is split among several devices. */
  static final String BREAKOUT = "breakout";

  /** The names that switches shorten: Ethernet1/1 is also Eth1/1 and Et1/1. */
  private static final List<String> LONG_NAMES =
      List.of(
          "ethernet",
          "fastethernet",
          "gigabitethernet",
          "tengigabitethernet",
          "tengige",
          "twentyfivegige",
          "fortygigabitethernet",
          "fortygige",
          "hundredgigabitethernet",
          "hundredgige");

  /** A bond of several ports, which may have several cables. */
  private static final Pattern BOND =
      Pattern.compile("(bond|team|lag|ae|po|port-?channel|bundle-ether|eth-trunk)[0-9]+");

  /** A device's port, in one spelling. */
  private record Port(int node, String name) {}

  private final Cabling read;
  private final List<Cabling.Cable> cables = new ArrayList<>();
  private final Map<Port, Integer> cableAt = new HashMap<>();
  private final Map<Long, Deque<Integer>> unpaired = new HashMap<>();
  private final Set<String> crowded = new LinkedHashSet<>();
  private int repeated;
  private int guessed;
  private int parallel;

  private Ports(Cabling read) {
    this.read = read;
  }

  /** The same devices with each cable once, and with notes on what was merged or is in doubt. */
  public static Cabling eachCableOnce(Cabling read) {
    Ports ports = new Ports(read);
    read.cables().forEach(ports::add);
    List<String> notes = new ArrayList<>(read.notes());
    if (ports.repeated > 0) {
      notes.add("cables that are listed twice count once (found " + ports.repeated + ")");
    }
    if (ports.guessed > 0) {
      notes.add(
          "a cable and its reverse count as one, because no ports tell them apart (found "
              + ports.guessed
              + ")");
    }
    if (ports.parallel > 0) {
      notes.add(
          "repeated cables without ports count as parallel cables (found " + ports.parallel + ")");
    }
    notes.addAll(ports.warnings());
    return new Cabling(read.nodes(), ports.cables, notes);
  }

  /** A warning if a port has several neighbours. */
  public static List<String> warnings(Cabling read) {
    Ports ports = new Ports(read);
    read.cables().stream().filter(c -> c.portA() != null || c.portB() != null).forEach(ports::add);
    return ports.warnings();
  }

  private List<String> warnings() {
    return crowded.isEmpty()
        ? List.of()
        : List.of(
            "warning: a port has one cable, but these lead to several devices, and the result is too"
                + " good if those are one device or a row is out of date: "
                + Names.some(crowded));
  }

  /** One text for all spellings of a port. */
  public static String spelling(String port) {
    String lower = Names.folded(port).replace(" ", "");
    int letters = 0;
    while (letters < lower.length() && Character.isLetter(lower.charAt(letters))) {
      letters++;
    }
    String word = lower.substring(0, letters);
    return letters > 2 && LONG_NAMES.stream().anyMatch(name -> name.startsWith(word))
        ? word.substring(0, 2) + lower.substring(letters)
        : lower;
  }

  /** Null for a port that is not named, or may have several cables. */
  private static @Nullable Port port(Cabling.Cable cable, int node) {
    String written = node == cable.a() ? cable.portA() : cable.portB();
    if (written == null || cable.attributes().containsKey(BREAKOUT)) {
      return null;
    }
    String name = spelling(written);
    return BOND.matcher(name).matches() ? null : new Port(node, name);
  }

  private void add(Cabling.Cable cable) {
    int same = Math.max(atPort(cable, cable.a()), atPort(cable, cable.b()));
    Deque<Integer> earlier =
        unpaired.computeIfAbsent(EdgeList.key(cable.a(), cable.b()), k -> new ArrayDeque<>(1));
    if (same >= 0) {
      repeated++;
    } else if (!earlier.isEmpty() && mayBeSame(cables.get(earlier.getFirst()), cable)) {
      if (cables.get(earlier.getFirst()).a() == cable.b()) {
        same = earlier.getFirst();
        guessed++;
      } else {
        parallel++;
      }
    }
    if (same < 0) {
      same = cables.size();
      earlier.add(same);
      cables.add(cable);
    } else {
      earlier.removeFirstOccurrence(same);
      cables.set(same, merged(cables.get(same), cable));
    }
    for (int node : List.of(cable.a(), cable.b())) {
      Port port = port(cable, node);
      if (port != null) {
        cableAt.putIfAbsent(port, same);
      }
    }
  }

  /** The earlier cable on this end's port if it leads to the same device, else -1. */
  private int atPort(Cabling.Cable cable, int node) {
    Port port = port(cable, node);
    Integer index = port == null ? null : cableAt.get(port);
    if (index == null) {
      return -1;
    }
    int before = otherEnd(cables.get(index), node);
    if (before == otherEnd(cable, node)) {
      return index;
    }
    crowded.add(
        name(node)
            + " "
            + (node == cable.a() ? cable.portA() : cable.portB())
            + " ("
            + name(before)
            + " and "
            + name(otherEnd(cable, node))
            + ")");
    return -1;
  }

  /** Whether no end of two cables between the same devices has a port in both. */
  private static boolean mayBeSame(Cabling.Cable one, Cabling.Cable other) {
    return (port(one, one.a()) == null || port(other, one.a()) == null)
        && (port(one, one.b()) == null || port(other, one.b()) == null);
  }

  /**
   * One cable with all that two rows say. A device names its own port best: a neighbour may know
   * only its address.
   */
  private static Cabling.Cable merged(Cabling.Cable first, Cabling.Cable second) {
    boolean reverse = first.a() == second.b();
    String portA = reverse ? second.portB() : second.portA();
    String portB = reverse ? second.portA() : second.portB();
    Map<String, String> attributes = new HashMap<>(second.attributes());
    attributes.putAll(first.attributes());
    return new Cabling.Cable(
        first.a(),
        first.b(),
        first.portA() == null ? portA : first.portA(),
        first.portB() == null || (reverse && portB != null) ? portB : first.portB(),
        Math.max(first.count(), second.count()),
        attributes);
  }

  private static int otherEnd(Cabling.Cable cable, int node) {
    return cable.a() == node ? cable.b() : cable.a();
  }

  private String name(int node) {
    return read.nodes().get(node).name();
  }
}
