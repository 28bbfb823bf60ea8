package org.remora.admin.machines;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.remora.group.Group;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Seat;
import org.remora.memory.ProcessSet;

/**
 * The ports at which a client calls the replicas. Once the machines of a crash group have changed,
 * each answer names them in a header, so clients follow without a request of their own.
 *
 * <pre>
 * Remora-Machines: 7 =a:7300,a:7400 +d:7300,d:7400 -c:7300,c:7400
 * </pre>
 *
 * <p>The version comes first. Each machine then has its ports for clients and for operators, after
 * {@code =} if it is as in the group file, {@code +} if it has changed, and {@code -} if it was
 * removed.
 */
public record Ports(int version, List<InetSocketAddress> addresses, ProcessSet removed) {
  /** The name of the header. */
  public static final String HEADER = "Remora-Machines";

  private static final Pattern FORM =
      Pattern.compile("[0-9]{1,9}( [=+-][^ ,]+:[0-9]{1,5},[^ ,]+:[0-9]{1,5})+");

  /** Copies the list. */
  public Ports {
    addresses = List.copyOf(addresses);
  }

  /** The header for a group; empty if its machines have never changed. */
  public static String header(Group group) {
    MachineList machineList = GroupFile.of(group).machineList();
    if (machineList.version() == 0) {
      return "";
    }
    StringBuilder text = new StringBuilder().append(machineList.version());
    for (Seat seat : machineList.seats(group).stream().filter(Seat::hasReplica).toList()) {
      text.append(seat.isRemoved() ? " -" : seat.generation() > 0 ? " +" : " =");
      text.append(text(group.clients(seat.number()).orElse(seat.at("admin"))))
          .append(',')
          .append(text(group.admin(seat.number()).orElse(seat.at("clients"))));
    }
    return text.toString();
  }

  private static String text(InetSocketAddress at) {
    return at.getHostString() + ":" + at.getPort();
  }

  /** The replicas that were not removed. */
  public ProcessSet replicas() {
    return ProcessSet.all(addresses.size()).without(removed);
  }

  /** The number of replicas that can be called. */
  public int present() {
    return addresses.size() - removed.size();
  }

  /** The next replica in turn that was not removed. */
  public int after(int replica) {
    return IntStream.range(replica, replica + addresses.size())
        .map(each -> each % addresses.size() + 1)
        .filter(each -> !removed.contains(each))
        .findFirst()
        .orElse(replica);
  }

  /**
   * The ports after a replica's header. They stay unless the header has the address that was
   * called: a client behind a proxy or a tunnel could not reach the machines themselves.
   */
  public Ports following(int replica, String header) {
    if (header.startsWith(version + " ") || !FORM.matcher(header).matches()) {
      return this;
    }
    String[] words = header.split(" ", -1);
    int newer = Integer.parseInt(words[0]);
    int kind =
        replica < words.length ? kindOf(addresses.get(replica - 1), pair(words[replica])) : -1;
    if (newer < version || kind < 0) {
      return this;
    }
    List<InetSocketAddress> next = new ArrayList<>(addresses);
    ProcessSet gone = ProcessSet.none();
    for (int number = 1; number < words.length; number++) {
      String at = pair(words[number]).get(kind);
      int colon = at.lastIndexOf(':');
      InetSocketAddress address =
          InetSocketAddress.createUnresolved(
              at.substring(0, colon), Integer.parseInt(at.substring(colon + 1)));
      if (number > next.size()) {
        next.add(address);
      } else if (words[number].startsWith("+")) {
        next.set(number - 1, address);
      }
      gone = words[number].startsWith("-") ? gone.union(ProcessSet.of(number)) : gone;
    }
    return new Ports(newer, next, gone);
  }

  private static int kindOf(InetSocketAddress called, List<String> pair) {
    String numeric =
        called.isUnresolved() ? "" : called.getAddress().getHostAddress() + ":" + called.getPort();
    return Math.max(pair.indexOf(text(called)), pair.indexOf(numeric));
  }

  private static List<String> pair(String word) {
    return List.of(word.substring(1).split(",", -1));
  }
}
