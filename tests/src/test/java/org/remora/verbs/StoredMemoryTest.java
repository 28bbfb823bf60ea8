package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.memory.Outcome.ACK;
import static org.remora.memory.Outcome.NAK;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.files.JournalNote;
import org.remora.memory.files.MemoryStore;
import org.remora.memory.registers.Frame;
import org.remora.socket.Durability;
import org.remora.tests.RunningTestMachine;
import org.remora.tests.support.Await;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;
import org.remora.tests.verbs.Pair;
import org.remora.verbs.access.Stamps;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * Tests each rule of {@link HostJournal}, {@link NoticeServer} and {@link Results}. A power cut
 * puts back the journal as it was when it was last forced. Processes 1 and 2 are real, and process
 * 3 is a {@link RawPeer}.
 */
@SoftRoce
@Slow
public class StoredMemoryTest {
  private static final Region OPEN =
      Region.of(1, "open", 600, 4_096, Permission.open(3), LegalChange.NEVER);
  private static final Region WORDS =
      Region.ofWords(2, "words", 2, Permission.open(3), LegalChange.NEVER);
  private static final Region OWNED =
      Region.of(
          3,
          "owned",
          2,
          4_096,
          Permission.soleWriter(1, 3),
          new LegalChange.SoleWriterForOneself(3));
  private static final Region FENCED = Region.fenced(4, "fenced", 3, 1, 1, 64);
  private static final Value RED = Value.of("red ".repeat(600));
  private static final Value BLUE = Value.of("blue");

  @TempDir private Path directory;
  private MemoryHost host;
  private VerbsMachine machine;
  private volatile Disk forced;
  private volatile boolean diskFails;
  private final AtomicInteger copies = new AtomicInteger();
  private volatile CompletableFuture<Boolean> diskReturns = CompletableFuture.completedFuture(true);

  @AfterEach
  void stop() {
    diskReturns.complete(true);
    machine.close();
    host.close();
  }

  @Test
  void aPowerCutUndoesNoWriteSwapPermissionOrWish() throws Exception {
    start(settings -> settings);
    long incarnation = host.incarnation();
    assertThat(write(1, OPEN, 7, RED)).isEqualTo(ACK);
    cutPower();
    assertThat(read(OPEN, 7)).isEqualTo(RED);

    this.<Long>at(
            1,
            (memory, done) ->
                memory.compareAndSwap(WORDS, 1, 0, 42, (outcome, word) -> done.accept(word)))
        .get();
    cutPower();
    assertThat(read(WORDS, 1)).isEqualTo(Value.ofWord(42));

    acquire(2);
    cutPower();
    assertThat(write(1, OWNED, 0, RED)).isEqualTo(NAK);
    assertThat(write(2, OWNED, 0, RED)).isEqualTo(ACK);

    assertThat(wish(1, 5)).isZero();
    cutPower();
    assertThat(wish(2, 9)).isEqualTo(5);
    assertThat(host.incarnation()).isEqualTo(incarnation);
  }

  @Test
  void aWriteIsOneRequest() throws Exception {
    start(settings -> settings);
    WorkRequests before = requests();
    write(1, OPEN, 7, RED);
    assertThat(requests().minus(before)).isEqualTo(new WorkRequests(1, 0, 0, 0));
  }

  @Test
  void whatChangesNothingWakesNoHost() throws Exception {
    start(settings -> settings.polledLocallyBy(1));
    write(1, OPEN, 7, RED);
    write(1, OWNED, 0, BLUE);
    int before = copies.get();
    assertThat(read(OPEN, 7)).isEqualTo(RED);
    assertThat(range(1, 1, OPEN, 7, 1)).containsExactly(RED);
    assertThat(write(1, OWNED, 0, BLUE)).isEqualTo(ACK);
    assertThat(copies).hasValue(before);
  }

  @Test
  void aRepeatedWriteIsStoredIfAnotherMayHaveComeBetween() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, BLUE);
    write(2, OPEN, 0, RED);
    write(1, OPEN, 0, BLUE);
    write(1, OWNED, 0, BLUE);
    acquire(2);
    write(2, OWNED, 0, RED);
    acquire(1);
    write(1, OWNED, 0, BLUE);
    for (Value value : List.of(BLUE, RED, BLUE)) {
      write(1, OWNED, 1, value);
    }
    cutPower();
    assertThat(List.of(read(OPEN, 0), read(OWNED, 0), read(OWNED, 1))).containsOnly(BLUE);
  }

  @Test
  void moreWritesAtOnceThanTheHostTakesNoticesAreStored() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, RED);
    long before = requests().writes();
    diskReturns = new CompletableFuture<>();
    List<CompletableFuture<Outcome>> writes = new ArrayList<>();
    for (int register = 0; register < OPEN.registers(); register++) {
      int index = register;
      writes.add(at(1, (memory, done) -> memory.write(OPEN, index, BLUE, done::accept)));
    }
    await(() -> requests().writes() > before + NoticeServer.WINDOW_MAX);
    assertThat(writes).noneMatch(CompletableFuture::isDone);
    diskReturns.complete(true);
    assertThat(writes).extracting(CompletableFuture::join).containsOnly(ACK);
    cutPower();
    assertThat(range(2, 0, OPEN, 0, OPEN.registers())).containsOnly(BLUE);
  }

  @Test
  void aWriteEndsAlthoughItsAnswerIsLostWithTheQueuePair() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, BLUE);
    int before = copies.get();
    diskReturns = new CompletableFuture<>();
    CompletableFuture<Outcome> written =
        at(1, (memory, done) -> memory.write(OPEN, 0, RED, done::accept));
    await(() -> copies.get() > before);
    // The host's event loop may be waiting for the disk too.
    var _ = diskReturns.completeOnTimeout(true, 1, TimeUnit.SECONDS);
    host.breakWayOf(1);
    diskReturns.complete(true);
    assertThat(written.get()).isEqualTo(ACK);
    cutPower();
    assertThat(read(OPEN, 0)).isEqualTo(RED);
  }

  @Test
  void aBusyEventLoopOfTheHostDelaysNoWrite() throws Exception {
    CompletableFuture<Boolean> asked = new CompletableFuture<>();
    CompletableFuture<Boolean> legal = new CompletableFuture<>();
    start(settings ->
        settings.authentication(
            new PeerAuthentication() {
              @Override
              public Value prove(Value transcript) {
                return Value.EMPTY;
              }

              @Override
              public boolean verify(int peer, Value transcript, Value proof) {
                return peer != 3 || (asked.complete(true) && legal.join());
              }
            }));
    try (RawPeer slow = RawPeer.connect(host.address(), 3, 1)) {
      slow.send(RawPeer.message(Handshake.PROVE, Value.EMPTY));
      asked.get();
      assertThat(write(1, OPEN, 0, RED)).isEqualTo(ACK);
    } finally {
      legal.complete(true);
    }
  }

  @Test
  void aForgedStampEndsWithThePermission() throws Exception {
    start(settings -> settings);
    write(1, OWNED, 0, RED);
    try (RawPeer liar = raw()) {
      liar.change(OWNED.id(), Permission.soleWriter(3, 3));
      Geometry owned = liar.told(OWNED.id());
      ByteBuffer stamp = ByteBuffer.allocate(Stamps.BYTES).order(ByteOrder.nativeOrder());
      liar.write(owned.at(0), owned.key(), Frame.encode(BLUE).toBytes());
      stamp.putLong(Stamps.of(BLUE, liar.storage.start()));
      liar.write(owned.address() + owned.stampAt(0), owned.key(), stamp.array());
      acquire(2);
    }
    assertThat(read(OWNED, 0)).isEqualTo(BLUE);
    cutPower();
    assertThat(read(OWNED, 0)).isEqualTo(BLUE);
  }

  @Test
  void aPowerCutUndoesNoValueThatWasRead() throws Exception {
    start(settings -> settings.polledLocallyBy(1));
    // More registers than the host takes notices at once.
    int count = NoticeServer.WINDOW_MAX + 10;
    try (RawPeer silent = raw()) {
      for (int register = 0; register <= count; register++) {
        put(silent, register, Frame.encode(BLUE));
      }
    }
    assertThat(range(2, 0, OPEN, 0, count)).containsOnly(BLUE);
    assertThat(range(1, 1, OPEN, count, 1)).containsOnly(BLUE);
    cutPower();
    assertThat(range(2, 0, OPEN, 0, count + 1)).containsOnly(BLUE);
  }

  @Test
  void aPowerCutUndoesNoWordThatWasSeenNorTheRecordBeforeIt() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 7, RED);
    swapUnreported(0, 7);
    cutPower();
    assertThat(read(WORDS, 0)).as("no result has shown it").isEqualTo(Value.ofWord(0));

    swapUnreported(0, 7);
    assertThat(swap(1, 2)).as("a failed swap").isEqualTo(7);
    cutPower();
    assertThat(read(WORDS, 0)).isEqualTo(Value.ofWord(7));
    assertThat(read(OPEN, 7)).isEqualTo(RED);

    // Unlike an empty register, the word 0 can be the result of a change.
    swapUnreported(7, 0);
    assertThat(read(WORDS, 0)).isEqualTo(Value.ofWord(0));
    cutPower();
    assertThat(read(WORDS, 0)).isEqualTo(Value.ofWord(0));
  }

  /** Changes the first word, as a process does that crashes before it names the register. */
  private void swapUnreported(long expected, long word) throws IOException {
    try (RawPeer silent = raw()) {
      Geometry words = silent.told(WORDS.id());
      assertThat(silent.compareAndSwap(words.at(0), words.key(), expected, word)).isZero();
    }
  }

  private long swap(long expected, long word) throws Exception {
    return this.<Long>at(
            1,
            (memory, done) ->
                memory.compareAndSwap(WORDS, 0, expected, word, (outcome, was) -> done.accept(was)))
        .get();
  }

  @Test
  void aRegionOfAThousandProcessesIsRestored() throws Exception {
    Region wide = Region.ofWords(5, "wide", 1, Permission.open(1_000), LegalChange.NEVER);
    for (int run = 1; run <= 2; run++) {
      host =
          MemoryHost.of(1, 2, new InetSocketAddress(Pair.address(), 0))
              .authentication(PeerAuthentication.none())
              .growsTo(1_000)
              .expectsProcesses(2)
              .regions(List.of(wide))
              .store(journal())
              .start();
      connect();
      assertThat(read(wide, 0)).isEqualTo(Value.ofWord(run - 1));
      write(1, wide, 0, Value.ofWord(run));
      stop();
    }
  }

  @Test
  void aRegisterThatIsTornWhenItIsStoredDoesNotGoBack() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, Value.of("first"));
    try (RawPeer writer = raw()) {
      put(writer, 0, Frame.encode(BLUE));
      put(writer, 0, Frame.encode(RED).slice(0, 1_024));
      int before = copies.get();
      assertThat(writer.notice(writer.told(OPEN.id()).base())).isZero();
      await(() -> copies.get() > before);
      writer.ask(OPEN.id()); // The host forces its store before it answers.
    }
    cutPower();
    cutPower(); // The first start has written the journal anew.
    assertThat(read(OPEN, 0).isBottom()).isTrue();
  }

  @Test
  void aReplacedRunStaysReplaced() throws Exception {
    start(settings -> settings);
    raw().close();
    cutPower();
    try (RawPeer earlier = RawPeer.connect(host.address(), 3, 1, new Run(5, 1))) {
      earlier.send(RawPeer.message(Handshake.PROVE, Value.EMPTY));
      assertThat(earlier.receive()[0]).isEqualTo(Handshake.REPLACED);
    }
  }

  @Test
  void aFailingDiskAcknowledgesNothing() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, BLUE);
    assertThat(writeWhileTheDiskFails()).isEqualTo(Outcome.UNKNOWN);
    assertThat(write(1, OPEN, 0, RED)).isEqualTo(ACK);
  }

  private Outcome writeWhileTheDiskFails() throws Exception {
    int before = machine.verbs(1).transport.failures();
    diskFails = true;
    CompletableFuture<Outcome> written =
        at(1, (memory, done) -> memory.write(OPEN, 0, RED, done::accept));
    await(() -> written.isDone() || machine.verbs(1).transport.failures() > before);
    diskFails = false;
    return written.get();
  }

  @Test
  void aHostSaysWhetherItForcesEachWrite() throws Exception {
    start(settings -> settings);
    assertThat(forcesEachWrite()).isTrue();
    stop();
    start(MemoryHost.Settings::answersFromRam);
    assertThat(forcesEachWrite()).isFalse();
  }

  private boolean forcesEachWrite() throws Exception {
    write(1, OPEN, 1, BLUE);
    return this.<Boolean>at(1, (memory, done) -> done.accept(memory.forcesEachWrite())).get();
  }

  @Test
  void fromRamAnOrderlyStopKeepsEverythingAndACrashNothing() throws Exception {
    start(MemoryHost.Settings::answersFromRam);
    long incarnation = host.incarnation();
    acquire(2);
    write(2, OWNED, 1, RED);
    stop();
    start(MemoryHost.Settings::answersFromRam);
    assertThat(host.incarnation()).isEqualTo(incarnation);
    assertThat(read(OWNED, 1)).isEqualTo(RED);
    assertThat(write(1, OWNED, 1, BLUE)).isEqualTo(NAK);

    long messages = requests().messages();
    write(1, OPEN, 1, BLUE);
    assertThat(requests().messages()).isEqualTo(messages);
    cutPower();
    assertThat(host.incarnation()).isNotEqualTo(incarnation);
    assertThat(read(OWNED, 1).isBottom()).isTrue();
    assertThat(directory.resolve("memory.outdated")).exists();
  }

  @Test
  void onlyATrustedProcessRetiresAnIncarnation() throws Exception {
    start(settings -> settings);
    long incarnation = host.incarnation();
    write(1, OPEN, 0, RED);
    machine.process(1).execute(() -> machine.process(1).memory(1).retire(FENCED));
    acquire(1);
    assertThat(host.incarnation()).isEqualTo(incarnation);

    machine.process(1).execute(() -> machine.process(1).memory(1).retire(OWNED));
    await(() -> host.incarnation() != incarnation);
    long renewed = host.incarnation();
    stop();
    start(settings -> settings);
    assertThat(host.incarnation()).isEqualTo(renewed);
    assertThat(read(OPEN, 0)).isEqualTo(RED);
  }

  @Test
  void moreProcessesThanMayLieRetireAnIncarnation() throws Exception {
    start(settings -> settings.firstStartFile(directory.resolve("started")));
    long incarnation = host.incarnation();
    for (int process : new int[] {1, 1, 2}) {
      wish(process, 0);
      assertThat(host.incarnation()).isEqualTo(incarnation);
      machine.process(process).execute(() -> machine.process(process).memory(1).retire(FENCED));
    }
    await(() -> host.incarnation() != incarnation);
    long renewed = host.incarnation();
    stop();
    start(settings -> settings.firstStartFile(directory.resolve("started")));
    assertThat(host.incarnation()).isEqualTo(renewed);
  }

  /** Without a restart, the log's check for lost writes could only take a torn register for one. */
  @Test
  void onlyARestartOfTheHostCallsForACheck() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, RED);
    long first = machine.process(1).memory(1).connection();
    writeWhileTheDiskFails();
    assertThat(machine.process(1).memory(1).connection()).isEqualTo(first);

    host.close();
    host =
        MemoryHost.of(1, 3, host.address())
            .authentication(PeerAuthentication.none())
            .store(journal())
            .start();
    write(1, OPEN, 0, RED);
    assertThat(machine.process(1).memory(1).connection()).isNotEqualTo(first);
  }

  @Test
  void aProcessKeepsAskingAHostWhoseDiskHangs() throws Exception {
    start(settings -> settings);
    write(1, OPEN, 0, BLUE);
    long before = requests().messages();
    diskReturns = new CompletableFuture<>();
    CompletableFuture<Outcome> written =
        at(1, (memory, done) -> memory.write(OPEN, 0, RED, done::accept));
    await(() -> requests().messages() > before + 1);
    assertThat(written).isNotDone();
    diskReturns.complete(true);
    assertThat(written.get()).isEqualTo(ACK);
  }

  @Test
  void aStopThatCannotSaveSaysSo() throws Exception {
    start(MemoryHost.Settings::answersFromRam);
    long incarnation = host.incarnation();
    write(1, OPEN, 0, RED);
    Path obstacle = Files.createDirectories(directory.resolve("memory.new/obstacle"));
    stop();
    assertThat(host.failure().orElseThrow())
        .hasMessageContaining("memory 1 could not save its contents");
    Files.delete(obstacle);
    Files.delete(obstacle.getParent());
    start(MemoryHost.Settings::answersFromRam);
    assertThat(host.incarnation()).isNotEqualTo(incarnation);
  }

  @Test
  void aMalformedRequestEndsOnlyItsConnection() throws Exception {
    start(settings -> settings);
    for (int number : new int[] {-1, 1_000}) {
      try (RawPeer sender = raw()) {
        sender.notice(number);
        sender.awaitDropped();
      }
    }
    assertThat(write(1, OPEN, 0, RED)).isEqualTo(ACK);
  }

  @Test
  void aLocalPollNeedsNoCardButThePermission() throws Exception {
    Region hidden =
        Region.of(5, "hidden", 1, 4_096, Permission.open(2), (process, from, to) -> true);
    host =
        MemoryHost.of(1, 2, new InetSocketAddress(Pair.address(), 0))
            .authentication(PeerAuthentication.none())
            .regions(List.of(hidden))
            .polledLocallyBy(1)
            .start();
    connect();
    write(1, hidden, 0, RED);
    // A poll may miss a write that the card has only just acknowledged.
    Await.await("the write").until(() -> range(1, 1, hidden, 0, 1), List.of(RED)::equals);
    assertThat(requests().reads()).isZero();

    Permission second = new Permission(ProcessSet.none(), ProcessSet.none(), ProcessSet.of(2));
    this.<Outcome>at(2, (memory, done) -> memory.changePermission(hidden, second, done::accept))
        .get();
    assertThat(range(1, 1, hidden, 0, 1)).as("refused").isEmpty();
  }

  private MemoryStore journal() throws IOException {
    return new Durability(file(), Durability.Policy.EACH).open(1, false, null);
  }

  private Path file() {
    return directory.resolve("memory");
  }

  private void start(UnaryOperator<MemoryHost.Settings> more) throws IOException {
    MemoryStore journal = journal();
    forced = disk();
    InvocationHandler faults =
        (proxy, method, arguments) -> {
          if (method.getName().equals("setValue")) {
            copies.incrementAndGet();
          } else if (method.getName().equals("force")) {
            diskReturns.join();
            if (diskFails) {
              throw new IOException("the disk fails");
            }
            forced = disk();
          }
          try {
            return method.invoke(journal, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    var store =
        (MemoryStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MemoryStore.class}, faults);
    host =
        more.apply(
                MemoryHost.of(1, 3, new InetSocketAddress(Pair.address(), 0))
                    .authentication(PeerAuthentication.none()))
            .regions(List.of(OPEN, WORDS, OWNED, FENCED))
            .store(store)
            .start();
    connect();
  }

  private void connect() throws IOException {
    machine =
        VerbsMachine.of(2, List.of(host.address()), host.address().getAddress())
            .authentication(member -> PeerAuthentication.none())
            .build();
    for (int process = 1; process <= 2; process++) {
      machine.verbs(process).awaitMemories(System.nanoTime() + TimeUnit.MINUTES.toNanos(1));
    }
  }

  private void cutPower() throws IOException {
    restartFrom(forced);
  }

  /** The journal and its note, if it has one, at one moment. */
  private record Disk(Optional<Value> note, Value journal) {}

  private Disk disk() throws IOException {
    Path note = JournalNote.beside(file());
    return new Disk(
        Files.exists(note) ? Optional.of(Value.of(Files.readAllBytes(note))) : Optional.empty(),
        Value.of(Files.readAllBytes(file())));
  }

  private void restartFrom(Disk disk) throws IOException {
    stop();
    Files.write(file(), disk.journal().toBytes());
    Path note = JournalNote.beside(file());
    Files.deleteIfExists(note);
    if (disk.note().isPresent()) {
      Files.write(note, disk.note().get().toBytes());
    }
    start(settings -> settings);
  }

  private void await(BooleanSupplier condition) {
    new RunningTestMachine(machine, false, 0).await("the host", condition);
  }

  private RawPeer raw() throws IOException {
    RawPeer peer = RawPeer.connect(host.address(), 3, 1);
    try {

      peer.prove(PeerAuthentication.none());
      peer.open();
      return peer;
    } catch (IOException e) {
      peer.close();
      throw e;
    }
  }

  private static void put(RawPeer peer, int register, Value bytes) throws IOException {
    Geometry open = peer.told(OPEN.id());
    assertThat(peer.write(open.at(register), open.key(), bytes.toBytes())).isZero();
    // Only a read proves on every card that the write is in RAM.
    assertThat(peer.read(open.at(register), open.key(), bytes.length())).isZero();
  }

  private <T> CompletableFuture<T> at(int process, BiConsumer<Memory, Consumer<T>> operation) {
    CompletableFuture<T> ended = new CompletableFuture<>();
    machine
        .process(process)
        .execute(() -> operation.accept(machine.process(process).memory(1), ended::complete));
    return ended;
  }

  private WorkRequests requests() {
    return this.<WorkRequests>at(1, (memory, done) -> done.accept(machine.workRequests(1))).join();
  }

  private Outcome write(int process, Region region, int register, Value value) throws Exception {
    return this.<Outcome>at(
            process, (memory, done) -> memory.write(region, register, value, done::accept))
        .get();
  }

  private Value read(Region region, int register) throws Exception {
    return range(2, 0, region, register, 1).get(0);
  }

  private List<Value> range(int process, long least, Region region, int first, int count)
      throws Exception {
    return this.<List<Value>>at(
            process,
            (memory, done) ->
                memory.readRangeFrom(
                    least, region, first, count, (outcome, values) -> done.accept(values)))
        .get();
  }

  private void acquire(int process) throws Exception {
    Permission sole = Permission.soleWriter(process, 3);
    assertThat(
            this.<Outcome>at(
                    process, (memory, done) -> memory.changePermission(OWNED, sole, done::accept))
                .get())
        .isEqualTo(ACK);
  }

  private long wish(int process, long epoch) throws Exception {
    return this.<Long>at(
            process,
            (memory, done) -> memory.wish(FENCED, epoch, (outcome, now) -> done.accept(now)))
        .get();
  }
}
