package org.remora.apps.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.AdminServer;
import org.remora.apps.Ran;
import org.remora.bench.Digest;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.group.Database;
import org.remora.group.DatabaseMember;
import org.remora.group.DatabaseService;
import org.remora.group.DecisionTable;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.memory.Value;
import org.remora.store.machine.KeyValueStore;
import org.remora.subjects.DigestMachine;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** Members that a program starts as README does, on a group from {@code init}, with an operator. */
@Integration
@Timeout(240)
@Slow
class EmbeddedMemberTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Service<Counter> COUNTER =
      Service.of(Counter::new, Count.class, Break.class, Total.class)
          .withEvents(Counted.class)
          .withDecisions(counter -> counter.decisions);
  private static final DatabaseService<Table> TABLE = DatabaseService.of(CountRow.class);

  static final class Counter {
    final DecisionTable decisions = new DecisionTable();
    long total;
  }

  record Counted(long total) {}

  record Count() implements Command.InContext<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Context context) {
      context.emit(new Counted(++counter.total));
      return counter.total;
    }
  }

  record Break() implements Command<Counter, Long> {
    @Override
    public Long applyTo(Counter counter) {
      throw new NoClassDefFoundError("a missing library");
    }
  }

  record Total() implements Query<Counter, Long> {
    @Override
    public Long answer(Counter counter) {
      return counter.total;
    }
  }

  record CountRow() implements Command<Table, Long> {
    @Override
    public Long applyTo(Table table) {
      return ++table.total;
    }
  }

  /** A database of one number. */
  static final class Table implements Database {
    private Map<Long, byte[]> notes = new HashMap<>();
    private Map<Long, byte[]> committedNotes = Map.of();
    private long total;
    private long committed;
    private volatile int closes;

    /** The MiB that a view has beside the total. */
    private int ballast;

    @Override
    public byte @Nullable [] note(long key) {
      assertThat(closes).isZero();
      return notes.get(key);
    }

    @Override
    public void putNote(long key, byte[] note) {
      notes.put(key, note);
    }

    @Override
    public void removeNote(long key) {
      notes.remove(key);
    }

    @Override
    public void commit() {
      committedNotes = Map.copyOf(notes);
      committed = total;
    }

    @Override
    public void rollback() {
      notes = new HashMap<>(committedNotes);
      total = committed;
    }

    @Override
    public View view() {
      Deque<byte[]> parts = new ArrayDeque<>();
      if (committed > 0) {
        parts.add(Long.toString(committed).getBytes(UTF_8));
        parts.addAll(Collections.nCopies(ballast, new byte[1 << 20]));
      }
      return new View() {
        @Override
        public byte @Nullable [] next() {
          return parts.poll();
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void clear() {
      notes.clear();
      total = 0;
    }

    @Override
    public void load(byte[] part) {
      if (part[0] != 0) {
        total = Long.parseLong(new String(part, UTF_8));
      }
    }

    @Override
    public synchronized void close() {
      closes++;
    }
  }

  @TempDir private Path directory;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part = parts.poll(); part != null; part = parts.poll()) {
      part.close();
    }
  }

  private <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  private Path file() {
    return directory.resolve("group.yaml");
  }

  private Group init(String options) {
    assertThat(Ran.remora("init " + options, directory.toString()).code()).isZero();
    return Group.read(file());
  }

  private Group withoutAdminPorts() throws IOException {
    return Group.read(Files.writeString(file(), Files.readString(file()) + "open-admin: false\n"));
  }

  private List<Replicated<Counter>> startAll(Group group) throws Exception {
    List<Replicated<Counter>> members = new ArrayList<>();
    for (int number = 1; number <= group.replicas().size(); number++) {
      members.add(own(group.member(number).start(COUNTER)));
    }
    for (Member member : members) {
      member.awaitReady(WAIT);
    }
    return members;
  }

  private String client(String action) {
    Ran ran = Ran.remora("client --patience 60 " + action, "--group", file().toString());
    assertThat(ran.code()).as(ran.err()).isZero();
    return ran.out();
  }

  private static void listenAt(InetSocketAddress address) throws IOException {
    new ServerSocket(address.getPort(), 1, address.getAddress()).close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--byzantine --members 4"})
  void theOperatorsCommandsReachThem(String options) throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    Group group = init(options);
    List<Replicated<Counter>> members = startAll(group);
    assertThat(Thread.getAllStackTraces().keySet())
        .as("a program that forgets to close its member still ends")
        .noneMatch(thread -> !thread.isDaemon() && !before.contains(thread));
    assertThat(members.get(0).submit(new Count()).get()).isEqualTo(1);

    client("status --wait-ready");
    assertThat(client("machine list")).contains("127.0.0.1");
    client("backup " + directory.resolve("backup"));
    assertThat(directory.resolve("backup")).isNotEmptyFile();
    if (!group.toleratesLies()) {
      client("lead 2");
      assertThat(members.get(1).log().summary().get().leads()).isTrue();
    }

    assertThat(members.get(0).ended()).isNotDone();
    members.get(0).close();
    assertThat(members.get(0).ended()).isCompleted();
    listenAt(group.admin(1).orElseThrow());
  }

  @Test
  void theOperatorsBackupFillsANewGroup() throws Exception {
    startAll(init("--members 3")).get(0).submit(new Count()).get();
    Path backup = directory.resolve("backup");
    client("backup " + backup);
    stop();
    client("restore " + backup + " --on 1,2");
    Path data = directory.resolve("restored");
    Group group = Group.read(file());
    Replicated<Counter> first =
        own(group.member(1).directory(data).restoreFrom(backup).start(COUNTER));
    own(group.member(2).directory(data).start(COUNTER));
    first.awaitReady(WAIT);
    assertThat(first.submit(new Count()).get()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--byzantine --members 4"})
  void aMachineIsAdded(String options) throws Exception {
    List<Replicated<Counter>> members = startAll(init(options));
    members.get(0).submit(new Count()).get();
    // The new member may need the decisions of one that is done.
    var leaving =
        new FutureTask<>(() -> members.get(1).decisions().closeTogether(Duration.ofMinutes(5)));
    new Thread(leaving).start();
    int number = members.size() + 1;
    String add = "client machine add 127.0.0.1 --first-port " + Ports.reserve(5);
    assertThat(Ran.remora(add + " --wait 0", "--group", file().toString()).out())
        .contains("your own program, that as member " + number);
    Replicated<Counter> added = own(Group.read(file()).member(number).start(COUNTER));
    client(add.substring("client ".length()));
    assertThat(added.submit(new Count()).get()).isEqualTo(2);
    assertThat(members.get(0).submit(new Count()).get()).isEqualTo(3);
    assertThat(leaving).isNotDone();
    leaving.cancel(true);
  }

  @Test
  void theGroupFileCanKeepThePortClosed() throws Exception {
    init("--members 1");
    Group group = withoutAdminPorts();
    Member member = startAll(group).get(0);
    listenAt(group.admin(1).orElseThrow());
    CompletableFuture<?> ended = member.ended();
    member.close();
    assertThat(ended.get()).isNull();
  }

  @Test
  void aPortThatIsTakenLeavesNothingRunning() throws Exception {
    Group group = init("--members 1");
    InetSocketAddress admin = group.admin(1).orElseThrow();
    try (var taken = new ServerSocket(admin.getPort(), 1, admin.getAddress())) {
      assertThatThrownBy(() -> group.member(1).start(COUNTER))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(Integer.toString(taken.getLocalPort()));
    }
    assertThat(startAll(group).get(0).submit(new Count()).get()).isEqualTo(1);
  }

  @Test
  void theProgramsOwnAdminServerTakesThePortOver() throws Exception {
    Member member = startAll(init("--members 1")).get(0);
    own(AdminServer.of(member).waitsFor(() -> Optional.of("its own reason")).start());
    assertThat(Ran.remora("client status", "--group", file().toString()).out())
        .contains("its own reason");
    member.close();
    assertThat(member.failure()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFutureTellsOfAFailure(boolean isClosed) throws Exception {
    Group group = init("--members 1");
    Replicated<Counter> member = startAll(isClosed ? withoutAdminPorts() : group).get(0);
    assertThatThrownBy(member.submit(new Break())::get).isInstanceOf(ExecutionException.class);
    assertThatThrownBy(member.ended()::get)
        .hasCauseInstanceOf(ClosedReplicaException.class)
        .hasMessageContaining("a missing library");
    assertThat(member.failure().orElseThrow()).contains("a missing library");
  }

  @Test
  void requestsEventsAndLeadersTasksOutliveTheReplacementOfALiar() throws Exception {
    init("--byzantine --members 4");
    // On real hosts, init writes an admin address beside that for clients.
    String text =
        Pattern.compile("    clients: .*\n")
            .matcher(Files.readString(file()))
            .replaceAll(line -> "$0    admin: tcp:127.0.0.1:" + Ports.reserve() + "\n");
    Group group = Group.read(Files.writeString(file(), text));
    List<Replicated<Counter>> members = new ArrayList<>();
    List<Long> terms = new CopyOnWriteArrayList<>();
    for (int number = 1; number <= 3; number++) {
      members.add(own(group.member(number).start(COUNTER)));
      members.get(number - 1).whileLeading(terms::add);
    }
    Member liar =
        own(group.member(4).liar("lies-to-clients", in -> COUNTER.machine()).start(COUNTER));
    List<Long> events = new CopyOnWriteArrayList<>();
    own(members.get(1).subscribe(Counted.class, 0, (at, event) -> events.add(event.total())));
    Replicated<Counter> first = members.get(0);
    first.submit(new Count()).get();

    List<Long> answers =
        duringReplacement(
            4, () -> first.submit(new Count()), () -> members.get(2).submit(new Count()));
    long total = 1L + answers.size();
    assertThat(answers).containsExactlyInAnyOrderElementsOf(upTo(2, total));
    assertThat(liar.ended().get()).isNull();
    await("the events").until(() -> events, all -> all.size() >= total);
    assertThat(events).isEqualTo(upTo(1, total));
    await("the task in the successor").until(() -> terms.get(terms.size() - 1) > 1L << 40);
    assertThat(terms.get(0)).isLessThan(1L << 40);
    assertThat(members).allMatch(member -> !member.ended().isDone());

    // One thread starts them all again, so none may wait for the others' memories.
    stop();
    List<Replicated<Counter>> again = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      again.add(own(Group.read(file()).member(number).start(COUNTER)));
    }
    assertThat(again.get(2).read(new Total()).get()).isEqualTo(total);
  }

  @Test
  void aFormerLogIsFreed() throws Exception {
    Replicated<Counter> member = startAll(init("--byzantine --members 4")).get(0);
    var former = new WeakReference<>(member.log());
    replace(4);
    assertThat(member.submit(new Count()).get()).isEqualTo(1);
    Await.await("the collection")
        .until(() -> {
          System.gc();
          return former.get() == null;
        });
  }

  @Test
  void aDatabaseStaysOpenThroughAReplacement() throws Exception {
    Group group = init("--byzantine --members 4");
    List<Table> tables = Stream.generate(Table::new).limit(4).toList();
    // The final state goes through files. With 128, and -Xmx400m, the heap could not hold it.
    tables.forEach(table -> table.ballast = Integer.getInteger("remora.ballast", 3));
    List<DatabaseMember<Table>> members = new ArrayList<>();
    for (int number = 1; number <= 4; number++) {
      members.add(own(group.member(number).start(TABLE, tables.get(number - 1))));
    }
    List<Long> answers = duringReplacement(4, () -> members.get(0).submit(new CountRow()));
    assertThat(answers).containsExactlyElementsOf(upTo(1, answers.size()));
    members.get(3).ended().get();
    assertThat(tables).extracting(table -> table.closes).containsExactly(0, 0, 0, 1);
    stop();
    assertThat(tables).allMatch(table -> table.closes == 1);
  }

  @Test
  void aStateMachineOfBytesIsNotUsedInASuccessor() throws Exception {
    Group group = init("--byzantine --members 4");
    List<FutureTask<Member>> restarts = new ArrayList<>();
    own(group.member(4).start(new KeyValueStore()));
    for (int number = 1; number <= 3; number++) {
      Member member = own(group.member(number).start(new KeyValueStore()));
      Callable<Member> supervisor =
          () -> {
            assertThatThrownBy(member.ended()::get)
                .hasMessageContaining("with a new state machine");
            return Group.read(file()).member(member.number()).start(new KeyValueStore());
          };
      restarts.add(new FutureTask<>(supervisor));
      new Thread(restarts.get(number - 1)).start();
    }
    replace(4);
    for (FutureTask<Member> restart : restarts) {
      own(restart.get()).awaitReady(WAIT);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCallbackOfAHeldRequestMayCloseTheMember(boolean isClosed) throws Exception {
    Group group = init("--members 3");
    Replicated<Counter> alone = (isClosed ? withoutAdminPorts() : group).member(1).start(COUNTER);
    CompletableFuture<Long> held =
        alone.submit(new Count()).whenComplete((any, why) -> alone.close());
    alone.close();
    assertThatThrownBy(held::get).hasCauseInstanceOf(ClosedReplicaException.class);
  }

  @Test
  void theStatusNamesTheSettingThatClosesThePorts() throws Exception {
    init("--members 1");
    own(withoutAdminPorts().member(1).start(COUNTER)).awaitReady(WAIT);
    assertThat(Ran.remora("client --group " + file() + " --patience 1 status").err())
        .contains("no replica answers", "open-admin: false");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStoresOfAProgramGiveNoEmptyBackupOfTheKeyValueStore(boolean isClosed) throws Exception {
    Group group = init("--members 1");
    try (Member member =
        (isClosed ? withoutAdminPorts() : group)
            .member(1)
            .start(new DigestMachine(new Digest(), List.of()))) {
      member.log().append(Value.of("a command of the program")).get();
    }
    Path backup = directory.resolve("backup");
    Ran ran = Ran.remora("client --group " + file() + " backup " + backup + " --from-stores");
    assertThat(ran.err()).contains("OfflineBackup.write");
    assertThat(backup).doesNotExist();
  }

  private static List<Long> upTo(long first, long last) {
    return LongStream.rangeClosed(first, last).boxed().toList();
  }

  /** Gives a replica a key that no machine has. */
  private void replace(int replica) throws IOException {
    Path key = directory.resolve("elsewhere.pub");
    KeyFiles.save(PrivateKey.generate().publicKey(), key);
    client("replace-replica " + replica + " --key " + key);
  }

  /** Sends commands without a pause, until one after the replacement. None may fail. */
  @SafeVarargs
  private List<Long> duringReplacement(int replica, Supplier<CompletableFuture<Long>>... senders)
      throws Exception {
    AtomicBoolean isReplaced = new AtomicBoolean();
    List<FutureTask<List<Long>>> loads = new ArrayList<>();
    for (Supplier<CompletableFuture<Long>> sender : senders) {
      Callable<List<Long>> load =
          () -> {
            List<Long> answers = new ArrayList<>();
            for (boolean isLast = false; !isLast; ) {
              isLast = isReplaced.get();
              answers.add(sender.get().get());
            }
            return answers;
          };
      loads.add(new FutureTask<>(load));
      new Thread(loads.get(loads.size() - 1)).start();
    }
    try {
      replace(replica);
    } finally {
      isReplaced.set(true);
    }
    List<Long> all = new ArrayList<>();
    for (FutureTask<List<Long>> load : loads) {
      all.addAll(load.get());
    }
    return all;
  }
}
