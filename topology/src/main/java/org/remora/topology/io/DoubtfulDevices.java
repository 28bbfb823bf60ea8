package org.remora.topology.io;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.remora.topology.Cabling;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.EdgeList;

/**
 * Finds devices that probably carry no traffic between hosts, but were read as if they did. The
 * results for such a file are better than the truth. The signs are not certain, so the devices
 * stay, and the user gets a warning.
 */
public final class DoubtfulDevices {
  private static final Pattern NO_SWITCH =
      Pattern.compile(
          "(?<![a-z])(pdu|ups|power|console|kvm|mgmt|management|oob|ipmi|bmc)(?![a-z])");
  private static final Pattern PANEL =
      Pattern.compile("(?<![a-z])(pp|patch|(patch)?panel)(?![a-z])");

  private DoubtfulDevices() {}

  /** Warnings for a file whose nodes are all taken for machines that share memory. */
  public static List<String> inGraph(Cabling cabling, Adjacency graph) {
    int n = graph.nodes();
    int[] degrees = new int[n];
    Arrays.setAll(degrees, graph::degree);
    Arrays.sort(degrees);
    List<String> switches = new ArrayList<>();
    List<String> hubs = new ArrayList<>();
    for (int v = 0; v < n; v++) {
      Cabling.Node node = cabling.nodes().get(v);
      if ("switch".equalsIgnoreCase(node.role())) {
        switches.add(node.name());
      } else if (graph.degree(v) > Math.max(3, n / 2) && graph.degree(v) >= 2 * degrees[n / 2]) {
        hubs.add(node.name());
      }
    }
    List<String> notes = new ArrayList<>();
    warn(
        notes,
        switches,
        "switches count as nodes that share memory (for a physical network use --network)");
    warn(
        notes,
        hubs,
        "a node that is linked to most others may be a switch, a power strip or a placeholder,"
            + " and the result is then too good");
    return notes;
  }

  /** Warnings for a physical network, about the devices that are taken for switches. */
  public static List<String> inNetwork(Cabling cabling, boolean[] isHost) {
    EdgeList cables = new EdgeList(cabling.cables().size());
    for (Cabling.Cable cable : cabling.cables()) {
      if (isHost[cable.a()] != isHost[cable.b()]) {
        cables.add(cable.a(), cable.b());
      }
    }
    Adjacency graph = Adjacency.of(isHost.length, cables);
    int hosts = 0;
    for (boolean host : isHost) {
      hosts += host ? 1 : 0;
    }
    List<String> panels = new ArrayList<>();
    List<String> named = new ArrayList<>();
    List<String> hubs = new ArrayList<>();
    for (int v = 0; v < isHost.length; v++) {
      if (isHost[v]) {
        continue;
      }
      Cabling.Node node = cabling.nodes().get(v);
      String words = (node.name() + " " + node.role()).toLowerCase(Locale.ROOT);
      if (PANEL.matcher(words).find()) {
        panels.add(node.name());
      } else if (NO_SWITCH.matcher(words).find() || Names.isPlaceholder(node.name())) {
        named.add(node.name());
      } else if (graph.degree(v) > hosts / 2
          && isSecondPath(graph, v)
          && !HostFinder.isSwitch(node)) {
        hubs.add(node.name());
      }
    }
    List<String> notes = new ArrayList<>();
    warn(
        notes,
        panels,
        "patch panels count as switches, so the result may be too good (list each connection"
            + " from end to end)");
    warn(
        notes,
        named,
        "devices whose name or role suggests no switch of the data network count as such"
            + " switches, so the result may be too good");
    warn(
        notes,
        hubs,
        "a device that is cabled to most hosts counts as a switch, and the result is too good if"
            + " it is none");
    return notes;
  }

  private static boolean isSecondPath(Adjacency graph, int device) {
    for (int i = 0; i < graph.degree(device); i++) {
      if (graph.degree(graph.neighbour(device, i)) > 1) {
        return true;
      }
    }
    return false;
  }

  private static void warn(List<String> notes, List<String> devices, String what) {
    Names.noteAny(notes::add, "warning: " + what + ": ", devices);
  }
}
