package org.remora.group.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.Member;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;
import org.remora.group.config.Starts;
import org.remora.log.internal.AddressBook;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.remora.socket.Endpoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies each {@link MachineList} that the log decides to a member's connections and files. */
public final class MachineListFollower implements AddressBook.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);

  /** A removed machine can still fetch entries for this time, and so learns that it is to stop. */
  private static final long FAREWELL_NANOS = 10_000_000_000L;

  /** A message is a question with the sender's version, or a machine list. */
  private static final int CHANNEL = Integer.MAX_VALUE - 15;

  volatile MachineList.Rules rules = MachineList.Rules.KEPT;

  /** The group at the member's start. */
  final GroupFile group;

  private final Node node;
  private final Executor background;
  private final List<Consumer<Group>> listeners = new ArrayList<>();
  private final Links links;

  /** The removed machines that are still called. */
  private final Set<Seat> leaving = new HashSet<>();

  private volatile Consumer<String> stop = why -> {};

  private volatile MachineList machineList;
  private volatile int versionInLog;

  /** Begins with the machine list of the group. {@code background} writes the files. */
  public MachineListFollower(GroupFile group, Node node, Executor background) {
    this.group = group;
    this.node = node;
    this.background = background;
    machineList = group.machineList();
    links = node.links(CHANNEL, Value::asText);
    if (machineList.version() > 0) {
      Starts.disconnectRemoved(group, node);
      background.execute(this::save);
      MachineListFiles.ignoredEdits(group).forEach(LOG::warn);
    }
    if (!Platform.current().isSimulated()) {
      background.execute(MachineListFollower::rehearse);
    }
  }

  /**
   * Loads the code of a change. Otherwise the first one holds up the event loop, and all writes.
   */
  private static void rehearse() {
    Group sample =
        Group.builder()
            .key(new byte[32])
            .member(Endpoint.tcp("127.0.0.1", 1), Endpoint.tcp("127.0.0.1", 2))
            .build();
    MachineList first = MachineList.of(sample);
    Seat old = first.seats(sample).get(0);
    Location to = Location.of("127.0.0.2");
    Seat seat = old.next(old.addressesOn(to.host(), to.card(), 0), false);
    MachineList next = MachineList.parse(first.with(seat).text());
    seat.requireOwnAddress(List.of(old));
    var _ =
        List.of(
            next.equals(first),
            Set.of(seat, old, seat.removed()),
            next.removed(),
            GroupFile.of(sample).with(next));
  }

  /** The newest machine list. Any thread may ask. */
  public MachineList machineList() {
    return machineList;
  }

  boolean isInLog() {
    return versionInLog >= machineList.version();
  }

  @Override
  public ProcessSet removed() {
    return machineList.removedMemories();
  }

  @Override
  public String follow(Value addresses) {
    MachineList next;
    try {
      next = MachineList.parse(new String(addresses.toBytes(), UTF_8));
      var _ = next.seats(group); // checks that it fits
    } catch (IllegalArgumentException e) {
      return "it cannot follow a change of the machines: " + e.getMessage();
    }
    versionInLog = next.version();
    // A new machine replays the versions from before its time, and must not go back to them.
    if (next.version() < machineList.version() || next.equals(machineList)) {
      return "";
    }
    if (next.version() == machineList.version()) {
      return "its list of machines differs from the log's; copy that of another machine";
    } else if (!dismissalIn(next).isEmpty()) {
      // This version is not saved here. With it, the next start could pass for the new machine.
      return dismissalIn(next);
    }
    for (Seat seat : next.changed()) {
      if (!machineList.changed().contains(seat)) {
        // The old machine may never see this entry decided, because nobody calls it from now on.
        if (seat.hasReplica()
            && seat.number() <= node.processes()
            && rules.dismissesOldMachines()) {
          links.send(seat.number(), Value.of(next.text()));
        }
        apply(seat);
      }
    }
    machineList = next;
    background.execute(this::save);
    return "";
  }

  /** Why a later version stops this machine; empty if it does not. */
  private String dismissalIn(MachineList next) {
    Seat own = next.seat(node.self()).orElse(null);
    if (own == null || machineList.changed().contains(own)) {
      return "";
    }
    return "machine "
        + own.number()
        + (own.isRemoved() ? " was removed" : " is now at " + own.address())
        + ", so switch this one off";
  }

  @Override
  public void stopsBy(Consumer<String> ofReplica) {
    stop = ofReplica;
    node.execute(() -> links.onReceive(this::received));
  }

  @Override
  public void inquire() {
    for (int other = 1; other <= node.processes(); other++) {
      // Questions to a dead machine would pile up.
      if (other != node.self() && links.unreachableNanos(other) == 0) {
        links.send(other, Value.ofWord(machineList.version()));
      }
    }
  }

  private void received(int from, Value message) {
    if (message.length() == Long.BYTES) {
      Seat seat = machineList.seat(from).filter(Seat::isRemoved).orElse(null);
      if (seat != null && message.word() < machineList.version() && rules.dismissesOldMachines()) {
        if (!leaving.contains(seat)) {
          relocate(seat);
          disconnectLater(seat);
        }
        links.send(from, Value.of(machineList.text()));
      }
      return;
    }
    try {
      MachineList told = MachineList.parse(new String(message.toBytes(), UTF_8));
      // Safety: a late answer to a predecessor must not stop a later machine with this number.
      if (told.version() > machineList.version() && !dismissalIn(told).isEmpty()) {
        stop.accept(dismissalIn(told));
      }
    } catch (IllegalArgumentException e) {
      LOG.warn("replica {} ignores an answer of replica {}: {}", node.self(), from, e.getMessage());
    }
  }

  private void disconnectLater(Seat seat) {
    leaving.add(seat);
    node.clock()
        .after(
            FAREWELL_NANOS,
            () -> {
              leaving.remove(seat);
              if (machineList.changed().contains(seat)) {
                node.disconnect(seat.number(), seat.hasReplica(), seat.hasMemory());
              }
            });
  }

  private void relocate(Seat seat) {
    node.relocate(
        seat.number(),
        seat.hasReplica() ? seat.at() : null,
        seat.hasMemory() ? seat.at("memory") : null);
  }

  private void apply(Seat seat) {
    if (!seat.isRemoved()
        || seat.number() > (seat.hasReplica() ? node.processes() : node.memories())) {
      relocate(seat);
    }
    if (seat.isRemoved()) {
      disconnectLater(seat);
    }
    LOG.info(
        "replica {}: machine {} is {}",
        node.self(),
        seat.name(),
        seat.isRemoved() ? "removed" : "at " + seat.address());
  }

  synchronized void watch(Consumer<Group> listener) {
    listeners.add(listener);
    listener.accept(group.with(machineList));
  }

  /** The log has the machine list too, so a failure here only makes the next start slower. */
  private synchronized void save() {
    MachineList newest = machineList;
    List<Path> files = new ArrayList<>();
    MachineListFiles.inStore(group, node.self()).ifPresent(files::add);
    MachineListFiles.beside(group).ifPresent(files::add);
    for (Path file : files) {
      try {
        MachineListFiles.save(newest, file);
      } catch (IOException e) {
        LOG.warn(
            "replica {} cannot note the group's machines in {}: {}",
            node.self(),
            file,
            e.toString());
      }
    }
    for (Consumer<Group> listener : List.copyOf(listeners)) { // One may add another.
      try {
        listener.accept(group.with(newest));
      } catch (RuntimeException e) {
        LOG.warn("replica {}: a listener of the machines threw an exception", node.self(), e);
      }
    }
  }
}
