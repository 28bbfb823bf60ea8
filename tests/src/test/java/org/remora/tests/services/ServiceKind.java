package org.remora.tests.services;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminServer;
import org.remora.admin.HostedService;
import org.remora.admin.ServiceHost;
import org.remora.apps.coordination.CoordinationService;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.group.Servers;
import org.remora.apps.group.StoreService;
import org.remora.coordination.CoordinationSettings;
import org.remora.crash.log.StateMachine;
import org.remora.group.Client;
import org.remora.group.DatabaseService;
import org.remora.group.Decision;
import org.remora.group.DecisionTable;
import org.remora.group.Decisions;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;
import org.remora.memory.Value;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.upgrade.ZooClient;

/** One kind of service in a group of this JVM, as a store of boxes by their keys. */
abstract class ServiceKind {
  static final Duration WAIT = Duration.ofSeconds(60);

  /** With this heap the crash log keeps 8 MiB of a typed service's results. */
  private static final long HEAP_BYTES = 128 << 20;

  static final byte[] BOX = "x".repeat(20_000).getBytes(UTF_8);

  final Map<Integer, Member> members = new TreeMap<>();
  final Map<Integer, StateMachine> machines = new TreeMap<>();
  final Deque<AutoCloseable> parts = new ArrayDeque<>();
  Group group;
  Path file;

  /** By the heading of its column in the manual. */
  static ServiceKind of(String heading) {
    return switch (heading) {
      case "`Service`" -> new OnHeap();
      case "`DatabaseService`" -> new InDatabase();
      case "`Decisions`" -> new OfDecisions();
      case "store" -> new Store();
      case "coordination" -> new Coordination();
      default -> throw new IllegalArgumentException(heading);
    };
  }

  /** The options of {@code init}. */
  String options() {
    return "";
  }

  /** Starts all members, and no client. */
  final void start(Path groupFile, boolean isNewer) throws Exception {
    file = groupFile;
    group = Group.read(file);
    for (int number = 1; number <= group.replicas().size(); number++) {
      members.put(number, start(number, isNewer));
    }
    for (Member member : members.values()) {
      member.awaitReady(WAIT);
    }
  }

  /** The newer program has a migration that adds the key "migrated". */
  abstract Member start(int number, boolean isNewer) throws Exception;

  /** False if the state is full. */
  abstract boolean put(String key) throws Exception;

  abstract void remove(String key) throws Exception;

  abstract boolean has(String key) throws Exception;

  /** A command whose result has a box; empty if its clients have no sessions in the log. */
  abstract Optional<Value> commandThatReturns(String key);

  /** Returns the step that makes a replica forget the commands from now on. For its event loop. */
  Runnable forgetLater(int number) {
    List<Value> state = new ArrayList<>();
    machines.get(number).capture().forEachRemaining(state::add);
    return () -> machines.get(number).restore(state.iterator());
  }

  final <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  static boolean isAdmitted(Future<?> answer) throws Exception {
    try {
      answer.get();
      return true;
    } catch (ExecutionException e) {
      if (String.valueOf(e.getCause().getMessage()).contains("FullException")) {
        return false;
      }
      throw e;
    }
  }

  @SuppressWarnings("try") // The test handles every exception.
  public void close() throws Exception {
    for (AutoCloseable part = parts.poll(); part != null; part = parts.poll()) {
      part.close();
    }
    members.clear();
  }

  abstract static class Typed extends ServiceKind {
    abstract Client<Shelf> client() throws Exception;

    @SuppressWarnings("unchecked") // Both kinds of members are.
    ServiceAccess<Shelf> first() {
      return (ServiceAccess<Shelf>) members.get(1);
    }

    @Override
    boolean put(String key) throws Exception {
      return isAdmitted(first().submit(new Shelf.Put(key, BOX)));
    }

    @Override
    void remove(String key) throws Exception {
      first().submit(new Shelf.Remove(key)).get();
    }

    @Override
    boolean has(String key) throws Exception {
      return first().read(new Shelf.Has(key)).get();
    }

    @Override
    Optional<Value> commandThatReturns(String key) {
      return Optional.of(Shelf.ON_HEAP.encode(new Shelf.Copy(key)));
    }

    static void migrate(Shelf shelf) {
      new Shelf.Put("migrated", new byte[] {'m'}).applyTo(shelf);
    }
  }

  static final class OnHeap extends Typed {
    @Override
    Member start(int number, boolean isNewer) throws Exception {
      Service<Shelf> service = isNewer ? Shelf.ON_HEAP.version(2, Typed::migrate) : Shelf.ON_HEAP;
      machines.put(number, service.machine());
      return own(
          Replicated.of(
              group.member(number).heapBytes(HEAP_BYTES).start(machines.get(number)), service));
    }

    @Override
    Client<Shelf> client() throws Exception {
      return own(group.client(Shelf.ON_HEAP, 1));
    }
  }

  static final class InDatabase extends Typed {
    private final Map<Path, Shelf> databases = new TreeMap<>();

    private Shelf database(int number) {
      return databases.computeIfAbsent(group.storeOf(number), any -> Shelf.database());
    }

    @Override
    Member start(int number, boolean isNewer) throws Exception {
      DatabaseService<Shelf> service =
          isNewer ? Shelf.IN_DATABASE.version(2, Typed::migrate) : Shelf.IN_DATABASE;
      return own(group.member(number).heapBytes(HEAP_BYTES).start(service, database(number)));
    }

    @Override
    Client<Shelf> client() throws Exception {
      return own(group.client(Shelf.IN_DATABASE, 1));
    }

    @Override
    Runnable forgetLater(int number) {
      List<String> keys = List.copyOf(database(number).boxes.keySet());
      return () -> database(number).boxes.keySet().retainAll(keys);
    }
  }

  static final class OfDecisions extends ServiceKind {
    private final Map<Integer, Decisions> all = new TreeMap<>();

    @Override
    Optional<Value> commandThatReturns(String key) {
      return Optional.of(Decisions.SERVICE.encode(new DecisionTable.Propose(key, Value.EMPTY)));
    }

    @Override
    Member start(int number, boolean isNewer) throws Exception {
      Service<DecisionTable> service =
          isNewer
              ? Decisions.SERVICE.version(
                  2,
                  (DecisionTable table) ->
                      new DecisionTable.Propose("migrated", Value.EMPTY).applyTo(table))
              : Decisions.SERVICE;
      machines.put(number, service.machine());
      Member member = group.member(number).heapBytes(HEAP_BYTES).start(machines.get(number));
      all.put(number, own(Decisions.of(Replicated.of(member, service))));
      return all.get(number).member();
    }

    @Override
    boolean put(String key) throws Exception {
      return isAdmitted(all.get(1).propose(key, Value.of(BOX)));
    }

    @Override
    void remove(String key) throws Exception {
      Decision decision = all.get(1).read(key).get().orElseThrow();
      CompletableFuture.allOf(all.get(1).forget(decision), all.get(2).forget(decision)).get();
    }

    @Override
    boolean has(String key) throws Exception {
      return all.get(1).read(key).get().isPresent();
    }
  }

  /** A ready service, whose state machines the test can reach. */
  abstract static class Hosted extends ServiceKind {
    final Member ready(ServiceHost host) {
      own(host);
      return org.remora.tests.support.Await.await("a member")
          .until(host::member, member -> member.isPresent())
          .orElseThrow();
    }
  }

  static final class Store extends Hosted {
    private KeyValueClient client;

    @Override
    Member start(int number, boolean isNewer) throws Exception {
      client = null;
      StoreService store =
          new StoreService(group, number, null, new PrintWriter(Writer.nullWriter()));
      HostedService watched =
          new HostedService() {
            @Override
            public List<InetSocketAddress> adminAddresses(Group in, int replica) {
              return store.adminAddresses(in, replica);
            }

            @Override
            public StateMachine machine(Group in) {
              machines.put(number, store.machine(in));
              return machines.get(number);
            }

            @Override
            public void open(Member member, AdminServer.Builder port) {
              store.open(member, port);
            }
          };
      return ready(ServiceHost.start(group.member(number), watched));
    }

    @Override
    Optional<Value> commandThatReturns(String key) {
      return Optional.of(StoreCommand.setIf(key, Value.EMPTY, Value.EMPTY).encode());
    }

    private KeyValueClient client() {
      if (client == null) {
        client =
            group.toleratesLies()
                ? own(ByzantineStoreClient.of(group, 1, WAIT))
                : new StoreClient(AdminClient.of(group, group.clients(), 1, WAIT));
      }
      return client;
    }

    @Override
    boolean put(String key) throws Exception {
      try {
        return client().set(key, new String(BOX, UTF_8)).done();
      } catch (StoreClient.FullException full) {
        return false;
      }
    }

    @Override
    void remove(String key) throws Exception {
      client().set(key, null);
    }

    @Override
    boolean has(String key) throws Exception {
      return client().get(key).isPresent();
    }
  }

  static final class Coordination extends Hosted {
    private static final int QUOTA_EXCEEDED = -125;
    private ZooClient client;

    @Override
    String options() {
      return " --service coordination";
    }

    @Override
    Optional<Value> commandThatReturns(String key) {
      return Optional.empty();
    }

    static CoordinationService server() {
      return new CoordinationService(CoordinationSettings.DEFAULT, line -> {});
    }

    @Override
    Member start(int number, boolean isNewer) throws Exception {
      client = null;
      CoordinationService server = server();
      Member member = ready(server.start(group.member(number), true));
      machines.put(number, server.newestState());
      return member;
    }

    /** Among liars, clients connect to a learner. */
    private ZooClient client() throws Exception {
      if (client == null) {
        InetSocketAddress address = group.clients().get(0);
        if (group.toleratesLies()) {
          LearnerFile learner = LearnerFile.read(file, "app");
          Servers.allowLogins(group, List.of(learner), WAIT);
          own(server().start(group, learner)).awaitReady(WAIT);
          address = learner.clients();
        }
        client = own(ZooClient.await(address, ZooClient.NEW_SESSION));
      }
      return client;
    }

    @Override
    boolean put(String key) throws Exception {
      return succeeds(
          client().attempt(ZooClient.CREATE, "/" + key, BOX, ZooClient.OPEN, 0), QUOTA_EXCEEDED);
    }

    @Override
    void remove(String key) throws Exception {
      succeeds(client().attempt(ZooClient.DELETE, "/" + key, -1), 0);
    }

    @Override
    boolean has(String key) throws Exception {
      return succeeds(client().attempt(ZooClient.GET_DATA, "/" + key, false), -101);
    }

    private static boolean succeeds(int error, int expected) {
      if (error != 0 && error != expected) {
        throw new AssertionError("error " + error);
      }
      return error == 0;
    }
  }
}
