package org.remora.topology.network;

import java.io.IOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.CompactGraph;
import org.remora.topology.Plan;
import org.remora.topology.core.EdgeList;
import org.remora.topology.io.Csv;

/**
 * Lists the shared-memory links of a {@link Plan} by host and by physical port of the host's
 * network cards, so that operators can set them up.
 *
 * @param ends both ends of every link, host by host
 * @param busiestPort the number of links on the busiest port
 */
public record Connections(List<End> ends, int busiestPort) {
  /** Copies the list. */
  public Connections {
    ends = List.copyOf(ends);
  }

  /**
   * One end of a link.
   *
   * @param host the host
   * @param port the port to use there, null if the network's file names none
   * @param peer the host whose memory it shares
   * @param peerPort the port there
   * @param via the switch that both ports are cabled to, null if the path is longer
   */
  public record End(
      String host,
      @Nullable String port,
      String peer,
      @Nullable String peerPort,
      @Nullable String via) {}

  /**
   * Gives each link of a plan a port at both ends. Ports at the same switch are preferred, as the
   * rails of a GPU cluster require, and then the ports with the fewest links.
   *
   * @param portMax the most links that one port should have
   */
  public static Connections of(Network network, CompactGraph plan, int portMax) {
    int[][] load = new int[plan.nodes()][];
    int[][] port = new int[plan.nodes()][];
    List<List<End>> each = new ArrayList<>();
    for (int h = 0; h < load.length; h++) {
      port[h] = network.ports(h);
      load[h] = new int[port[h].length];
      each.add(new ArrayList<>());
    }
    EdgeList edges = EdgeList.of(plan);
    for (int i = 0; i < edges.size(); i++) {
      int a = edges.from(i);
      int b = edges.to(i);
      List<Network.Card> left = network.cards(a);
      List<Network.Card> right = network.cards(b);
      int bestLeft = 0;
      int bestRight = 0;
      long least = Long.MAX_VALUE;
      for (int x = 0; x < left.size(); x++) {
        for (int y = 0; y < right.size(); y++) {
          boolean near = left.get(x).toSwitch() == right.get(y).toSwitch();
          int here = load[a][port[a][x]];
          int there = load[b][port[b][y]];
          int busier = Math.max(here, there);
          long cost = busier >= portMax ? 1L << 50 : 0;
          cost += near ? 0 : 1L << 40;
          cost += ((long) busier << 20) + here + there;
          if (cost < least) {
            least = cost;
            bestLeft = x;
            bestRight = y;
          }
        }
      }
      load[a][port[a][bestLeft]]++;
      load[b][port[b][bestRight]]++;
      Network.Card from = left.get(bestLeft);
      Network.Card to = right.get(bestRight);
      String via = from.toSwitch() == to.toSwitch() ? network.nodeName(from.toSwitch()) : null;
      String nameA = network.name(a);
      String nameB = network.name(b);
      each.get(a).add(new End(nameA, from.port(), nameB, to.port(), via));
      each.get(b).add(new End(nameB, to.port(), nameA, from.port(), via));
    }
    List<End> all = new ArrayList<>(2 * edges.size());
    each.forEach(all::addAll);
    int busiest = Arrays.stream(load).flatMapToInt(Arrays::stream).max().orElse(0);
    return new Connections(all, busiest);
  }

  /**
   * Writes the ends as CSV with the header {@code host,port,peer,peer_port,via}.
   *
   * @throws IOException if writing fails
   */
  public void write(Writer out) throws IOException {
    out.write("host,port,peer,peer_port,via\n");
    for (End c : ends) {
      List<String> row = new ArrayList<>();
      for (String cell : new @Nullable String[] {c.host, c.port, c.peer, c.peerPort, c.via}) {
        row.add(cell == null ? "" : Csv.quote(cell));
      }
      out.write(String.join(",", row) + "\n");
    }
  }
}
