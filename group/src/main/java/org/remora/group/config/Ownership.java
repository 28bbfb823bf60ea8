package org.remora.group.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.platform.Platform;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketGuest;
import org.slf4j.LoggerFactory;

/**
 * Checks which group the files of a member belong to, and that its number belongs to this machine.
 * Records that a group was founded.
 */
public final class Ownership {
  /** The longest delay of a start behind a router that drops the calls of a machine to itself. */
  private static final long PROBE_NANOS = 2_000_000_000L;

  private Ownership() {}

  /** Parses the {@code id} of a group file. */
  static int parseId(String text) {
    if (!text.matches("[0-9a-fA-F]{8}") || text.matches("0+")) {
      throw new IllegalArgumentException(
          "must be 8 hexadecimal digits that are not all 0, not " + text);
    }
    return Integer.parseUnsignedInt(text, 16);
  }

  /**
   * The identity of a replica of the crash log that is about to start. Reads its store, and changes
   * nothing there.
   *
   * @param background records the founding, so that the event loop does not wait for the disk
   * @throws IOException if the store belongs to another group, or its identity is unreadable
   */
  public static LogIdentity ofReplica(GroupFile file, int self, Executor background)
      throws IOException {
    refuseTwin(file, self, MachineList.Rules.KEPT);
    long group = LogIdentity.ofGroup(file.id());
    Path store = file.storeOf(self);
    Optional<String> recorded = store == null ? Optional.empty() : IdentityFile.read(store);
    if (recorded.isPresent() && !recorded.get().startsWith("%08x-".formatted(file.id()))) {
      throw new IOException(
          ("the store %s belongs to log %s, but %s describes %s. Name another store, or move this"
                  + " one to a safe place")
              .formatted(
                  store,
                  recorded.get(),
                  file.machineList().restored() == null
                      ? file
                      : "since a restore, the list of machines beside " + file,
                  group == 0 ? "a group without an id" : LogIdentity.describe(group)));
    }
    LogIdentity identity =
        new LogIdentity(
            recorded.map(LogIdentity::parse).orElse(group),
            file.replicas().size(),
            file.memories().size(),
            file.members().memories());
    if (group != 0) {
      // The founding is recorded once the replica knows its log.
      AtomicBoolean isRecorded = new AtomicBoolean(LogIdentity.isLog(identity.value()));
      if (isRecorded.get()) {
        recordFounding(file);
      }
      identity.onChange(() -> {
        if (LogIdentity.isLog(identity.value()) && !isRecorded.getAndSet(true)) {
          background.execute(() -> recordFounding(file));
        }
      });
    }
    return identity;
  }

  /**
   * Refuses the start of an old machine that has got the new list of machines. Its run would be of
   * the present generation, and would stop the new machine. The check calls no memory, because a
   * memory would admit that run.
   *
   * @throws GroupException if the number evidently belongs to another host
   */
  public static void refuseTwin(GroupFile file, int self, MachineList.Rules rules)
      throws IOException {
    Seat seat = file.machineList().seat(self).orElse(null);
    InetAddress announced = seat == null ? null : resolve(seat.at().getHostString());
    if (seat == null || announced == null || isOwn(announced)) {
      return;
    }
    String moved = "machine " + self + " is now at " + seat.addresses().get("listen");
    Path store = file.storeOf(self);
    String name = ".machine-" + self + "-" + seat.generation();
    Path consent = store == null ? file.beside(name) : store.resolve(name);
    InetAddress left = ownFormerAddress(seat);
    if (left != null && rules.refusesFormerHost() && !Files.exists(consent)) {
      throw new GroupException(
          moved
              + ", and this is its former host "
              + left.getHostAddress()
              + ", so switch this one off. If a router leads the new address here, create the file "
              + consent);
    }
    if (rules.refusesTakenAddress()
        && !file.isOverRdma()
        && SocketGuest.isTaken(
            Endpoint.tcp(announced.getHostAddress(), seat.at().getPort()),
            self,
            file.credentials().ofReplica(self),
            PROBE_NANOS)) {
      throw new GroupException(moved + ", and runs there already, so switch this one off");
    }
  }

  /** A former address of a seat that this machine has; null for none. */
  private static @Nullable InetAddress ownFormerAddress(Seat seat) throws IOException {
    for (String host :
        seat.former().stream().map(at -> Seat.parse(at).getHostString()).distinct().toList()) {
      InetAddress left = resolve(host);
      if (left != null && !left.isLoopbackAddress() && !left.isAnyLocalAddress() && isOwn(left)) {
        return left;
      }
    }
    return null;
  }

  /** Null for an unknown name, which proves nothing. */
  private static @Nullable InetAddress resolve(String host) {
    try {
      return Platform.current().resolve(host);
    } catch (UnknownHostException unknown) {
      return null;
    }
  }

  private static boolean isOwn(InetAddress address) throws IOException {
    try (ServerSocketChannel socket = Platform.current().sockets().openServerSocketChannel()) {
      socket.bind(new InetSocketAddress(address, 0));
      return true;
    } catch (SocketException | UnsupportedAddressTypeException foreign) {
      return false;
    }
  }

  /** The name that ties a service's own files to this group. A successor has another one. */
  public static String nameOf(Group group) {
    GroupFile file = GroupFile.of(group);
    ByzantineGroup byzantine = file.byzantine();
    return byzantine == null ? "%08x".formatted(file.id()) : byzantine.region().name();
  }

  /** As {@link #nameOf}, for files that a successor inherits. */
  public static String firstNameOf(Group group) {
    return group.toleratesLies() ? ByzantineGroup.of(group).first().region().name() : nameOf(group);
  }

  private static void recordFounding(GroupFile file) {
    Path note = FoundingSigns.note(file);
    try {
      var _ = create(note, "This group was founded. Keep this file.\n");
    } catch (IOException e) {
      LoggerFactory.getLogger(Ownership.class)
          .info(
              "cannot write {}. While that folder is read-only, a log begins only on request ({})",
              note,
              e.toString());
    }
  }

  /**
   * Records which group file uses the default directory. Files in one folder have the same default,
   * and without ids each group would take the other's stores for its own.
   *
   * @throws IOException if another file that still exists has used the directory
   */
  static void claimDefaultDirectory(GroupFile file) throws IOException {
    Path directory = file.stores().defaultDirectory();
    if (directory == null) {
      return;
    }
    Path own = directory.getFileSystem().getPath(file.toString());
    Path record = directory.resolve("group");
    String name = String.valueOf(own.getFileName());
    if (create(record, name)) {
      return;
    }
    // A power failure during the first start can leave zeros.
    String recorded = new String(Files.readAllBytes(record), UTF_8).replace("\0", "");
    Path other = own.resolveSibling(recorded);
    if (!Files.isRegularFile(other)) {
      Files.writeString(record, name); // the group file was renamed
    } else if (!Files.isSameFile(own, other)) {
      throw new IOException(
          "%s holds the data of the group in %s, not of %s. Set another 'directory' in %s"
              .formatted(directory, other, own, name));
    }
    if (Files.isWritable(record)) { // also if it is unchanged: its writer may have been killed
      DurableFiles.force(record);
    }
  }

  /** Writes a new file that survives a power failure; false if the file exists. */
  private static boolean create(Path file, String text) throws IOException {
    if (Files.exists(file)) {
      return false;
    }
    try {
      Files.writeString(file, text, StandardOpenOption.CREATE_NEW);
    } catch (FileAlreadyExistsException byAnotherMember) {
      return false;
    }
    DurableFiles.force(file);
    return true;
  }
}
