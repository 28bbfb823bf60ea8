import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.*;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.remora.admin.*;
import org.remora.campaign.Campaign;
import org.remora.checking.machine.MachineTrial;
import org.remora.coordination.*;
import org.remora.group.*;
import org.remora.group.sparse.*;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.store.StoreClient;
import org.remora.testing.Trials;

/** The manual on services. */
class Services {
  static class Jobs {
    static final Service<Jobs> SERVICE = null;
    final DecisionTable owners = new DecisionTable();
    final List<String> waiting = new ArrayList<>();
    long submitted;

    static Command<Jobs, ?> command(java.util.random.RandomGenerator random) { return null; }
    boolean addsUp() { return true; }
  }
  record Drop() implements Command<Jobs, Long> { public Long applyTo(Jobs jobs) { return 0L; } }
  record Waiting() implements Query<Jobs, Long> { public Long answer(Jobs jobs) { return 0L; } }
  static class Bank { final Map<UUID, Long> holds = new TreeMap<>(); }
  record Release(UUID id) implements Command<Bank, Long> { public Long applyTo(Bank bank) { return 0L; } }
  static class SoldOut extends RuntimeException { SoldOut(long missing) {} }
  interface Shop extends Database {
    void update(String sql, Object... values);
    long number(String sql, Object... values);
  }
  interface Storage { void write(String report, long term); }

  Client<Jobs> client;
  Replicated<Jobs> member;
  Storage storage;
  HostedService hostedService;
  Path file, path;
  String token;

  String nextReport() { return ""; }

  // CLIENTS.md
  record Submitted(long number) {}
  record Submit(String payload) implements Command.InContext<Jobs, Long> {
    public Long applyTo(Jobs jobs, Context context) {
      jobs.waiting.add(payload);
      context.emit(new Submitted(++jobs.submitted));
      return jobs.submitted;
    }
  }
  static final Service<Jobs> JOBS = Service.of(Jobs::new, Submit.class).withEvents(Submitted.class);

  void subscribe() {
    Subscription news = client.subscribe(Submitted.class, 0, (position, event) -> System.out.println(event));
  }

  // COORDINATION.md, without ZooKeeper's client
  @Test
  @ExtendWith(CoordinationExtension.class)
  void test(TestingServer server) throws Exception {
    String servers = server.connectString();
    server.restart();
    server.expire(1L);
  }

  // DATABASE.md
  record Sell(String item, int amount) implements Command<Shop, Long> {
    public Long applyTo(Shop shop) {
      shop.update("UPDATE stock SET count = count - ? WHERE item = ?", amount, item);
      long left = shop.number("SELECT count FROM stock WHERE item = ?", item);
      if (left < 0) throw new SoldOut(-left);             // undoes the update
      return left;
    }
  }
  static final DatabaseService<Shop> SHOP = DatabaseService.<Shop>of(Sell.class).withRefusal(SoldOut.class);

  /** DATABASE.md */
  void load(Shop other) throws Exception {
    StateFile kept = StateFile.open(path);                  // in org.remora.memory.disk
    kept.check();
    try (StateFile.Parts parts = kept.parts(); Shop copy = other) {
      while (parts.hasNext()) copy.load(parts.next().toBytes());
      copy.commit();
    }
  }

  /** DECISIONS.md */
  void decide() {
    Service<Jobs> JOBS = Service.of(Jobs::new, Submit.class).withDecisions(jobs -> jobs.owners);
    member.decisions().propose("owner-of-17", "process 1");
  }

  // LOG.md
  record Hold(long amount) implements Command.InContext<Bank, UUID> {
    public UUID applyTo(Bank bank, Context c) {
      UUID id = c.newId();
      bank.holds.put(id, amount);
      c.schedule(id, c.now().plusSeconds(60), new Release(id));   // c.cancel(id) removes it
      return id;
    }
  }

  /** LOG.md */
  void store() throws Exception {
    StoreClient store = StoreClient.withToken(List.of(new InetSocketAddress("127.0.0.1", 7301)), token);
    store.set("colour", "red");
    boolean done = store.setIf("colour", "red", "blue").done();
  }

  /** SPARSE-CLUSTER.md */
  void sparse() throws Exception {
    Deployment files = new Deployment(Path.of("plan.json"));
    try (SparseNode node = files.read().node(7, files.directory()).start()) {   // keep it open for the others
      long index = node.propose(Value.of("red")).get().index();
      Value first = node.decision(1).get().value();
    }
  }

  /** log/leaders.md */
  void lead() throws Exception {
    member.whileLeading(term -> {              // on its own thread, which is interrupted when the leadership ends
      while (true) {
        storage.write(nextReport(), term);     // the storage refuses a term below the highest that it has seen
        Thread.sleep(1_000);
      }
    });
  }

  /** log/testing.md */
  void campaign() throws Exception {
    Campaign.of(Jobs.SERVICE, Jobs::command).withInvariant(Jobs::addsUp).run(1, 20);
  }

  /** operate/heap.md */
  void limit() throws Exception {
    Service.of(Jobs::new, Submit.class, Drop.class);
  }

  /** operate/own-service.md */
  void host() throws Exception {
    try (ServiceHost host = ServiceHost.start(Group.read(file).member(1), hostedService)) {
      host.ended().join();   // until host.close(); throws if a part fails
    }
  }

  // testing/state-machine.md
  @Test
  void jobsReplicate() {
    Trials.of(1, 100).check(MachineTrial.of(JOBS::machine,
        random -> JOBS.encode(new Submit("job " + random.nextInt(9))), random -> JOBS.encode(new Waiting())));
  }
}
