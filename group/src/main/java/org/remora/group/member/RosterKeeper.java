package org.remora.group.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Roster;
import org.remora.group.config.RosterFiles;
import org.remora.group.config.Seat;
import org.remora.log.AddressBook;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies each {@link Roster} that the log decides to a member's connections and files. */
public final class RosterKeeper implements AddressBook.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);

  /** A removed machine can still fetch entries for this time, and so learns that it is to stop. */
  private static final long FAREWELL_NANOS = 10_000_000_000L;

  /** The group at the member's start. */
  final GroupFile group;

  private final Node node;
  private final Executor background;
  private final List<Consumer<Group>> listeners = new ArrayList<>();
  private volatile Roster roster;
  private volatile int versionInLog;

  /** Begins with the roster of the group. {@code background} writes the files. */
  public RosterKeeper(GroupFile group, Node node, Executor background) {
    this.group = group;
    this.node = node;
    this.background = background;
    roster = group.roster();
    if (roster.version() > 0) {
      node.execute(() -> group.removed().stream().forEach(node::disconnect));
      background.execute(this::save);
    }
  }

  /** The newest roster. Any thread may ask. */
  public Roster roster() {
    return roster;
  }

  boolean isInLog() {
    return versionInLog >= roster.version();
  }

  @Override
  public ProcessSet removed() {
    return roster.removed();
  }

  @Override
  public String follow(Value addresses) {
    Roster next;
    try {
      next = Roster.parse(new String(addresses.toBytes(), UTF_8));
      var unused = next.seats(group); // checks that it fits
    } catch (IllegalArgumentException e) {
      return "it cannot follow a change of the machines: " + e.getMessage();
    }
    versionInLog = next.version();
    // A new machine replays the versions from before its time, and must not go back to them.
    if (next.version() < roster.version() || next.equals(roster)) {
      return "";
    }
    Seat own = next.seat(node.self()).orElse(null);
    if (next.version() == roster.version()) {
      return "its list of machines differs from the log's; copy that of another machine";
    } else if (own != null && !roster.changed().contains(own)) {
      // This version is not saved here. With it, the next start would pass for the new machine.
      return "machine "
          + own.number()
          + (own.isRemoved() ? " was removed" : " is now at " + own.addresses().get("listen"))
          + ", so switch this one off";
    }
    next.changed().stream().filter(seat -> !roster.changed().contains(seat)).forEach(this::apply);
    roster = next;
    background.execute(this::save);
    return "";
  }

  private void apply(Seat seat) {
    if (!seat.isRemoved() || seat.number() > node.processes()) {
      node.relocate(seat.number(), seat.at(), seat.at("memory"));
    }
    if (seat.isRemoved()) {
      node.clock()
          .after(
              FAREWELL_NANOS,
              () -> {
                if (roster.changed().contains(seat)) {
                  node.disconnect(seat.number());
                }
              });
    }
    LOG.info(
        "replica {}: machine {} is {}",
        node.self(),
        seat.number(),
        seat.isRemoved() ? "removed" : "at " + seat.addresses().get("listen"));
  }

  synchronized void watch(Consumer<Group> listener) {
    listeners.add(listener);
    listener.accept(group.with(roster));
  }

  /** The log has the roster too, so a failure here only makes the next start slower. */
  private synchronized void save() {
    Roster newest = roster;
    for (Path file :
        Stream.concat(
                RosterFiles.inStore(group, node.self()).stream(),
                RosterFiles.beside(group).stream())
            .toList()) {
      try {
        RosterFiles.save(newest, file);
      } catch (IOException e) {
        LOG.warn(
            "replica {} cannot note the group's machines in {}: {}",
            node.self(),
            file,
            e.toString());
      }
    }
    for (Consumer<Group> listener : listeners) {
      try {
        listener.accept(group.with(newest));
      } catch (RuntimeException e) {
        LOG.warn("replica {}: a listener of the machines threw an exception", node.self(), e);
      }
    }
  }
}
