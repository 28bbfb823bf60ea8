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
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.admin.spi.OrderingModule;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.common.OutputFile;
import org.remora.apps.group.Hosting;
import org.remora.apps.group.StoreService;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.ByzantineGroup;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;

/** All memories, replicas and servers of a group, in this process. */
final class LocalGroup implements AutoCloseable {
  private static final String LOCK = "up.lock";

  private final Path directory;
  private final Group file;
  private final String command;

  /** The memories, and then the replicas. */
  private final List<ServiceHost> hosts = new ArrayList<>();

  private @Nullable FileChannel lock;

  /** They start later than the members, when those serve. */
  final LocalLearners learners;

  /** Starts nothing yet. */
  LocalGroup(Path directory, Group file) {
    this.directory = directory;
    this.file = file;
    command = Hosting.commandOf(file);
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
    Map<Integer, OrderingModule.Config> configs = new HashMap<>();
    List<OrderingModule.Block> blocks = new ArrayList<>();
    if (isOrdering()) {
      OrderingModule module = OrderingLoader.load();
      for (int number : replicas()) {
        // Variables of the environment would give all orderers the same identity or port.
        Path own = directory.resolve(OrderingModule.configName(number));
        OrderingModule.Config config = module.configure(file, number, own, Map.of());
        configs.put(number, config);
        addresses.addAll(config.check());
      }
      if (channelBlock().isPresent()) {
        blocks.add(module.readBlock(channelBlock().get(), true));
      }
    }
    lock();
    checkByzantine();
    addresses.forEach(this::checkFree);
    for (int memory : present(file.memories(), file.removedMemories())) {
      hosts.add(ServiceHost.start(file, memory, newest -> newest.startMemory(memory)));
    }
    for (int number : replicas()) {
      // All replicas share this JVM, and a learner may join them.
      long heap = Runtime.getRuntime().maxMemory() / (file.replicas().size() + 1);
      MemberStarter starter = file.member(number).withMemory(false).heapBytes(heap);
      if (isStore()) {
        hosts.add(ServiceHost.start(starter, new StoreService(file, number, null, err)));
      } else if (isOrdering()) {
        // A spare cannot append its join.
        List<OrderingModule.Block> joins =
            file.members().replicas().contains(number) ? blocks : List.of();
        OrderingModule.Config config = Objects.requireNonNull(configs.get(number));
        hosts.add(config.start(starter, false, false, List.of(), joins, block -> {}).host());
      } else {
        hosts.add(LocalLearners.service(err).start(starter, true));
      }
    }
  }

  /** The addresses of TCP. The ports of an RDMA card are checked by the card, at the start. */
  private Set<InetSocketAddress> addresses() {
    List<Endpoint> sockets = new ArrayList<>();
    if (!file.isOverRdma()) {
      sockets.addAll(without(file.memories(), file.removedMemories()));
      sockets.addAll(without(file.replicas(), file.removed()));
    }
    for (int number : replicas()) {
      file.learners(number).ifPresent(sockets::add);
    }
    Set<InetSocketAddress> all = new LinkedHashSet<>();
    for (Endpoint at : sockets) {
      if (at.host() != null) {
        all.add(new InetSocketAddress(at.host(), at.port()));
      }
    }
    all.addAll(clients());
    all.addAll(learners.read(directory.resolve(NewGroup.FILE)));
    for (int number : replicas()) {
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
              + " with 'remora %s --group group.yaml --number N'".formatted(command));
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
      throw new BadInputException(
          (lock == null ? "cannot write to " + directory : "cannot lock " + directory.resolve(LOCK))
              + ": "
              + OutputFile.reason(e));
    }
    if (!locked) {
      throw new BadInputException(
          "another 'remora up' runs the group in " + directory + "; use that one, or stop it");
    }
  }

  private void checkByzantine() {
    if (!file.toleratesLies()) {
      return;
    }
    ByzantineGroup byzantine = ByzantineGroup.of(file);
    // All keys are read first, so that a bad one stops the start before it writes anything.
    for (int number : present(file.memories(), file.removedMemories())) {
      if (file.isOverRdma()) {
        byzantine.ofMember(file.replicas().size() + number);
      } else {
        file.tls("memory-" + number);
      }
    }
    for (int number : replicas()) {
      file.tls("process-" + number);
      byzantine.ofReplica(number);
    }
  }

  /** The addresses for clients, without those of removed replicas. */
  List<InetSocketAddress> clients() {
    return without(file.clients(), file.removed());
  }

  private int[] replicas() {
    return present(file.replicas(), file.removed());
  }

  private static <T> List<T> without(List<T> members, ProcessSet removed) {
    return Arrays.stream(present(members, removed))
        .mapToObj(number -> members.get(number - 1))
        .toList();
  }

  /** The numbers of these members, without the removed ones. */
  private static int[] present(List<?> members, ProcessSet removed) {
    return ProcessSet.all(members.size()).without(removed).stream().toArray();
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

  /** Whether an open service still prepares, such as an orderer that joins its channel. */
  boolean isPreparing() {
    return hosts.stream().anyMatch(host -> host.member().isPresent() && !host.isServing());
  }

  /** The members that run now. */
  List<Member> members() {
    return hosts.stream().flatMap(host -> host.member().stream()).toList();
  }

  /** A memory or replica that has failed; empty if there is none. */
  Optional<ServiceHost> failed() {
    return hosts.stream().filter(host -> host.failure().isPresent()).findFirst();
  }

  /** Stops the replicas from the last to the first, which usually leads, and then the memories. */
  @Override
  public void close() throws IOException {
    learners.close();
    for (int i = hosts.size() - 1; i >= 0; i--) {
      hosts.get(i).close();
    }
    if (lock != null) {
      lock.close();
    }
  }
}
