package org.remora.apps.init;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.common.OutputFile;
import org.remora.apps.coordination.CoordinationService;
import org.remora.apps.group.StoreService;
import org.remora.apps.ordering.Orderers;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.OrderingModule;
import org.remora.memory.Host;
import org.remora.socket.Endpoint;
import org.remora.store.byzantine.Follower;

/** All memories, replicas and servers of a group, in this process. */
final class LocalGroup implements AutoCloseable {
  private static final String LOCK = "up.lock";

  private final Path directory;
  private final GroupFile file;
  private final List<Host> memories = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();
  private final List<Runnable> serverStops = new ArrayList<>();
  private final Orderers orderers = new Orderers();
  private @Nullable FileChannel lock;
  private @Nullable Follower follower;

  /** They start later than the members, when those serve. */
  final LocalLearners learners;

  /** Starts nothing yet. */
  LocalGroup(Path directory, GroupFile file) {
    this.directory = directory;
    this.file = file;
    learners = new LocalLearners(file);
  }

  boolean isStore() {
    return file.service().orElse("store").equals("store");
  }

  private boolean isOrdering() {
    return file.service().orElse("").equals("ordering");
  }

  /** The block of the channel that the orderers join; empty if it was deleted, or has no use. */
  Optional<Path> channelBlock() {
    return Optional.of(directory.resolve(NewOrderers.BLOCK))
        .filter(block -> isOrdering() && Files.exists(block));
  }

  /**
   * Starts everything. The checks come first, so that a refused start changes no data.
   *
   * @param err gets the reports of the services
   */
  void start(PrintWriter err) throws IOException {
    Set<InetSocketAddress> addresses = addresses();
    for (InetSocketAddress address : addresses) {
      checkLocal(address);
    }
    List<OrderingModule.Config> configs = new ArrayList<>();
    List<OrderingModule.Block> blocks = new ArrayList<>();
    if (isOrdering()) {
      OrderingModule module = OrderingLoader.load();
      for (int number = 1; number <= file.replicas().size(); number++) {
        // Variables of the environment would give all orderers the same identity or port.
        Path own = directory.resolve(OrderingModule.configName(number));
        configs.add(module.configure(file, number, own, Map.of()));
        addresses.addAll(configs.get(number - 1).check());
      }
      if (channelBlock().isPresent()) {
        blocks.add(module.readBlock(channelBlock().get()));
      }
    }
    lock();
    checkByzantine();
    addresses.forEach(this::checkFree);
    for (int number = 1; number <= file.memories().size(); number++) {
      memories.add(file.startMemory(number));
    }
    for (int number = 1; number <= file.replicas().size(); number++) {
      MemberStarter starter = file.member(number).withMemory(false);
      if (isStore()) {
        StoreService store = new StoreService(file, number, null, err);
        Member member = starter.start(store.machine(file));
        members.add(member);
        serverStops.add(store.open(member)::close);
      } else if (isOrdering()) {
        OrderingModule.Running orderer = configs.get(number - 1).start(starter, false, List.of());
        // A spare cannot append its join.
        orderers.add(orderer, file.members().replicas().contains(number) ? blocks : List.of());
        members.add(orderer.member());
      } else {
        CoordinationService service = CoordinationService.start(file, starter);
        members.add(service.member());
        serverStops.add(service::close);
      }
    }
  }

  /** The addresses of TCP. The ports of an RDMA card are checked by the card, at the start. */
  private Set<InetSocketAddress> addresses() {
    List<Endpoint> sockets = new ArrayList<>();
    if (!file.isOverRdma()) {
      sockets.addAll(file.memories());
      sockets.addAll(file.replicas());
    }
    for (int number = 1; number <= file.replicas().size(); number++) {
      file.learners(number).ifPresent(sockets::add);
    }
    Set<InetSocketAddress> all = new LinkedHashSet<>();
    for (Endpoint at : sockets) {
      if (at.host() != null) {
        all.add(new InetSocketAddress(at.host(), at.port()));
      }
    }
    all.addAll(file.clients());
    all.addAll(learners.read(directory.resolve(NewGroup.FILE)));
    for (int number = 1; number <= file.replicas().size(); number++) {
      file.admin(number).ifPresent(all::add);
    }
    return all;
  }

  private void checkLocal(InetSocketAddress address) throws IOException {
    InetAddress host = address.getAddress();
    if (host == null
        || !(host.isLoopbackAddress()
            || host.isAnyLocalAddress()
            || NetworkInterface.getByInetAddress(host) != null)) {
      throw new BadInputException(
          "%s is not this machine, and 'up' runs all members here; start each on its own machine"
                  .formatted(address.getHostString())
              + " with 'remora %s --group group.yaml --number N'"
                  .formatted(isStore() ? "replica" : file.service().orElseThrow()));
    }
  }

  /** The system releases the lock when the process ends, however it ends. */
  private void lock() throws IOException {
    boolean locked;
    try {
      lock = FileChannel.open(directory.resolve(LOCK), CREATE, WRITE);
      locked = lock.tryLock() != null;
    } catch (OverlappingFileLockException inThisJvm) {
      locked = false;
    } catch (IOException e) {
      throw new BadInputException("cannot write to " + directory + ": " + OutputFile.reason(e));
    }
    if (!locked) {
      throw new BadInputException(
          "another 'remora up' runs the group in " + directory + "; use that one, or stop it");
    }
  }

  private void checkByzantine() {
    ByzantineGroup byzantine = file.byzantine();
    if (byzantine == null) {
      return;
    }
    // All keys are read first, so that a bad one stops the start before it writes anything.
    for (int number = 1; number <= file.memories().size(); number++) {
      if (file.isOverRdma()) {
        byzantine.ofMember(file.replicas().size() + number);
      } else {
        file.tls("memory-" + number);
      }
    }
    for (int number = 1; number <= file.replicas().size(); number++) {
      file.tls("process-" + number);
      byzantine.ofReplica(number);
    }
  }

  private void checkFree(InetSocketAddress address) {
    try {
      FreePorts.probe(address);
    } catch (IOException e) {
      throw new BadInputException(
          "cannot listen on port %d of %s: %s; stop the program that uses it, or change the port in %s"
              .formatted(address.getPort(), address.getHostString(), e.getMessage(), file));
    }
  }

  /** The group to start in place of this one, once a replica was replaced; else empty. */
  Optional<GroupFile> successor(BooleanSupplier stop) throws IOException, InterruptedException {
    if (!file.toleratesLies() || isOrdering()) {
      return Optional.empty();
    }
    Follower known = follower == null ? Follower.ofMember(file) : follower;
    follower = known;
    for (Member member : members) {
      if (known.poll(member.number(), member.log(), stop)) {
        return Optional.of((GroupFile) known.group());
      }
    }
    return Optional.empty();
  }

  /**
   * Whether an orderer still waits to join its channel.
   *
   * @throws IOException if it cannot join
   */
  boolean isJoining() throws IOException, InterruptedException {
    orderers.joined();
    return orderers.isJoining();
  }

  List<Member> members() {
    return members;
  }

  /** Says which part has stopped by itself, and why; empty while all run. */
  Optional<String> failure() {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < memories.size(); i++) {
      String name = "memory " + (i + 1);
      memories.get(i).failure().ifPresent(why -> all.add(name + " has stopped: " + why));
    }
    for (Member member : members) {
      member
          .failure()
          .ifPresent(why -> all.add("replica " + member.number() + " has stopped: " + why));
    }
    return all.stream().findFirst().or(orderers::failure);
  }

  /**
   * Stops the replicas from the last to the first, which usually leads. The servers pass on the
   * last answers, and the memories take the last writes, so both stop later.
   */
  @Override
  public void close() throws IOException {
    orderers.close();
    learners.close();
    for (int i = members.size() - 1; i >= 0; i--) {
      members.get(i).close();
    }
    serverStops.forEach(Runnable::run);
    memories.forEach(Host::close);
    if (lock != null) {
      lock.close();
    }
  }
}
