package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.Tills.One;
import org.remora.group.Tills.Two;
import org.remora.memory.Value;
import org.remora.tests.support.Search;

/** A service gets a new program, on both logs. */
@ParameterizedClass(name = "byzantine: {0}")
@ValueSource(booleans = {false, true})
@SuppressWarnings("NullOptional") // Null is an unused component.
class VersionsTest {
  @Parameter boolean byzantine;

  private <S> TestGroup<Replicated<S>> start(Service<S> service) throws Exception {
    return Tills.seeded(TestGroup.of(3, service), byzantine).start();
  }

  @Test
  void theSwitchComesWithTheLastMemberAndMigratesOnce() throws Exception {
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(100)).get();
      Replicated<Two> first = group.upgrade(1, Two.SERVICE);
      for (int i = 1; i <= 30; i++) {
        assertThat(first.submit(new Two.Add(-1)).get()).isEqualTo(new Two.Receipt(100 - i, 0));
      }
      group.upgrade(2, Two.SERVICE).submit(new Two.Add(0)).get();
      for (var newer :
          List.<Command<Two, ?>>of(
              new Two.Bonus(),
              new Two.Add(1, Map.of("a", Two.Way.CARD), null),
              new Two.Add(1, null, Optional.empty()))) {
        assertThatThrownBy(first.submit(newer)::get)
            .hasCauseInstanceOf(UpgradePendingException.class)
            .hasMessageEndingWith("waits for the members [3]");
        assertThatThrownBy(first.log().append(Two.SERVICE.encode(newer))::get)
            .hasCauseInstanceOf(CommandFailedException.class);
      }
      assertThatThrownBy(first.read(new Two.Adds())::get)
          .hasCauseInstanceOf(UpgradePendingException.class);
      assertThatThrownBy(first.readStale(new Two.Adds())::get)
          .hasCauseInstanceOf(UpgradePendingException.class);
      assertThat(first.version()).isOne();

      group.kill(3);
      assertThat(group.upgrade(3, Two.SERVICE).submit(new Two.Bonus()).get()).isEqualTo(1070);
      assertThatThrownBy(first.submit(new Two.Add(-5))::get)
          .cause()
          .hasMessage("-5 is negative")
          .isInstanceOfSatisfying(
              Two.Negative.class, refusal -> assertThat(refusal.amount).isEqualTo(-5));
      group.restartAll();
      assertThat(group.upgrade(2, Two.SERVICE).read(new Two.Adds()).get()).isEqualTo(32);
    }
  }

  @Search
  @Test
  void membersGoBackUntilTheSwitch() throws Exception {
    try (var group = start(One.SERVICE)) {
      for (int member = 1; member <= 3; member++) {
        group.upgrade(member, Two.SERVICE).submit(new Two.Add(1)).get();
        assertThat(group.upgrade(member, One.SERVICE).submit(new One.Add(1)).get().sum())
            .isEqualTo(2L * member);
      }
      assertThat(group.upgradeAll(Two.SERVICE).any().version()).isEqualTo(2);

      assertThatThrownBy(group.upgrade(1, One.SERVICE).read(new One.Show())::get)
          .hasMessageContaining("upgrade this member");
      assertThat(group.upgrade(1, Two.SERVICE).read(new Two.Show()).get()).isEqualTo("sum 6");
    }
  }

  @Search
  @Test
  void theOperatorLeavesOutAMemberThatDoesNotVote() throws Exception {
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(1)).get();
      group.kill(3);
      Replicated<Two> first = group.upgrade(1, Two.SERVICE);
      CompletableFuture<Void> switched = first.upgradeWithout(3);
      group.simulation().runFor(Duration.ofSeconds(10));
      assertThat(switched).as("member 2 is still awaited").isNotDone();
      group.upgrade(2, Two.SERVICE).upgradeWithout(3).get();
      assertThat(first.submit(new Two.Bonus()).get()).isEqualTo(1001);
      assertThat(group.upgrade(3, Two.SERVICE).read(new Two.Adds()).get()).isOne();
      assertThatThrownBy(() -> first.upgradeWithout(4)).isInstanceOf(GroupException.class);
    }
  }

  @Search
  @Test
  void aMigrationThatThrowsChangesNothingAndCanBeMended() throws Exception {
    Service<Two> broken =
        Two.BARE.version(
            2,
            till -> {
              till.sum = 0;
              throw new ArithmeticException("oops");
            });
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(7)).get();
      assertThatThrownBy(() -> group.upgradeAll(broken))
          .hasMessageContainingAll("version 2 has failed", "oops");
      assertThat(group.any().version()).isOne();
      assertThat(group.upgradeAll(Two.SERVICE).any().submit(new Two.Bonus()).get()).isEqualTo(1007);
    }
    assertThatThrownBy(() -> start(broken)).hasMessageContaining("oops");
  }

  @Search
  @Test
  void aMigrationThatThrowsOnlyAtTheSwitchChangesNothing() throws Exception {
    Service<Two> picky =
        Two.BARE.version(
            2,
            till -> {
              till.receipts.clear();
              till.sum = 100 / till.sum;
            });
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(7)).get();
      Replicated<Two> first = group.upgrade(1, picky);
      Replicated<Two> second = group.upgrade(2, picky);
      first.awaitReady(Site.LIMIT);
      second.submit(new Two.Add(-7)).get();
      group.kill(3);
      second.upgradeWithout(3);
      assertThatThrownBy(first.upgradeWithout(3)::get).hasMessageContaining("by zero");
      assertThat(first.version()).isOne();
      for (Member member : List.of(first, second)) {
        member.log().read(One.SERVICE.encode(new One.Show())).get();
      }
      group.upgrade(3, picky).read(new Two.Show()).get();
      assertThat(group.upgradeAll(Two.SERVICE).any().read(new Two.Adds()).get()).isEqualTo(2);
    }
  }

  @Test
  void aLateMemberThatMigratesAloneGivesNoAnswer() throws Exception {
    Service<Two> picky = Two.BARE.version(2, till -> till.sum = 100 / till.sum);
    Service<Two> corrected = Two.BARE.version(2, till -> till.sum += 500);
    var builder = Tills.seeded(TestGroup.of(3, One.SERVICE), byzantine);
    try (var group = builder.productionSizes().start()) {
      group.any().submit(new One.Add(7)).get();
      Replicated<Two> first = group.upgrade(1, picky);
      Replicated<Two> second = group.upgrade(2, picky);
      first.awaitReady(Site.LIMIT);
      second.submit(new Two.Add(-7)).get();
      group.kill(3);
      second.upgradeWithout(3);
      assertThatThrownBy(first.upgradeWithout(3)::get).hasMessageContaining("by zero");
      if (byzantine) {
        group.kill(2); // Nobody can outvote the late member meanwhile.
      }

      Replicated<Two> late = group.upgrade(3, corrected);
      CompletableFuture<?> answer =
          byzantine ? late.read(new Two.Show()) : late.log().read(corrected.encode(new Two.Show()));
      group.simulation().runFor(Duration.ofSeconds(10));
      group.upgrade(2, picky);

      assertThatThrownBy(answer::get).hasMessageContaining("remora resolve");
      group.kill(3);
      assertThat(first.read(new Two.Show()).get()).isEqualTo("sum 0");
    }
  }

  @Test
  void aMigrationThatFailsAtOneMemberStopsOnlyThatOne() throws Exception {
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(7)).get();
      Replicated<Two> odd = group.upgrade(1, Two.BARE.version(2, till -> till.sum /= till.sum));
      odd.awaitReady(Site.LIMIT);
      odd.submit(new Two.Add(-7)).get();
      group.upgrade(2, Two.SERVICE).awaitReady(Site.LIMIT);
      Replicated<Two> last = group.upgrade(3, Two.SERVICE);
      group.await("the stop", () -> odd.failure().isPresent());
      group.kill(1);
      assertThat(last.read(new Two.Adds()).get()).isEqualTo(2);
    }
  }

  @Search
  @Test
  void everyStateGetsAllMigrationsInOrder() throws Exception {
    Service<Two> later =
        Two.SERVICE
            .version(3, till -> till.sum += 1)
            .version(7, (till, context) -> till.sum *= context.version());
    assertThat(ServiceTest.ask(later, later.machine(), new Two.Show())).isEqualTo("sum 7");
    try (var group = start(later)) {
      assertThat(group.any().read(new Two.Show()).get()).isEqualTo("sum 7");
    }
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(2)).get();
      assertThat(group.upgradeAll(later).any().read(new Two.Show()).get()).isEqualTo("sum 21");
    }
    assertThatThrownBy(() -> later.version(7)).hasMessageContaining("has version 7 already");
  }

  static final class Noted {
    long sum;
    final List<One.Receipt> receipts = new ArrayList<>();
    final Deque<String> notes = new ArrayDeque<>(List.of("first"));

    record Add(long amount, Map<String, One.Way> ways) implements Command<Noted, One.Receipt> {
      @Override
      public One.Receipt applyTo(Noted till) {
        till.sum += amount;
        till.receipts.add(new One.Receipt(till.sum));
        return new One.Receipt(till.sum);
      }
    }

    record Show() implements Query<Noted, String> {
      @Override
      public String answer(Noted till) {
        return "sum " + till.sum;
      }
    }

    record Note() implements Command<Noted, String> {
      @Override
      public String applyTo(Noted till) {
        till.notes.add("sum " + till.sum);
        return till.notes.toString();
      }
    }
  }

  @Search
  @Test
  void aNewFieldIsRefusedWithoutAVersionAndBarsNothing() throws Exception {
    Service<Noted> bare =
        Service.of(Noted::new, Noted.Add.class, Noted.Note.class, Noted.Show.class);
    Service<Noted> noted = bare.version(2);
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(0)).get();
      assertThatThrownBy(group.upgrade(1, bare).submit(new Noted.Add(1, null))::get)
          .hasMessageContainingAll("adds Noted.notes", "Service.version");
      group.kill(1);
      assertThat(group.upgrade(1, One.SERVICE).read(new One.Show()).get()).isEqualTo("sum 0");
      assertThatThrownBy(group.any().log().append(noted.encode(new Noted.Note()))::get)
          .hasMessageContaining("IllegalArgumentException");
      for (int member = 1; member <= 3; member++) {
        Replicated<Noted> upgraded = group.upgrade(member, noted);
        for (int i = 0; i < 20; i++) {
          upgraded.submit(new Noted.Add(1, null)).get();
        }
      }
      assertThat(group.upgrade(1, noted).submit(new Noted.Note()).get())
          .isEqualTo("[first, sum 60]");
    }
  }

  /** Release 0.5 wrote it after {@code One.Add(7)}, in a group without {@code service-rules}. */
  @Test
  void aBackupFromBeforeTheRulesMayLackAField(@TempDir Path backups) throws Exception {
    Path backup = backups.resolve("backup");
    try (var recorded = VersionsTest.class.getResourceAsStream("before-service-rules.backup")) {
      Files.copy(recorded, backup);
    }
    Service<Noted> bare =
        Service.of(Noted::new, Noted.Add.class, Noted.Note.class, Noted.Show.class);
    try (var group = Tills.seeded(TestGroup.of(3, bare), byzantine).restoreFrom(backup).start()) {
      assertThat(group.any().submit(new Noted.Note()).get()).isEqualTo("[first, sum 7]");
    }
  }

  @Test
  void anotherInitialValueDoesNotReachAFoundedGroup() throws Exception {
    Service<One> rich =
        Service.of(
            () -> {
              One till = new One();
              till.sum = 1000;
              return till;
            },
            One.Add.class,
            One.Show.class);
    try (var group =
        Tills.seeded(TestGroup.of(3, One.SERVICE), byzantine).productionSizes().start()) {
      group.any().submit(new One.Add(1)).get();
      for (int member = 1; member <= 3; member++) {
        group.simulation().machine(member).powerCut();
      }
      for (int member = 1; member <= 3; member++) {
        group.upgrade(member, rich);
      }
      for (int member = 1; member <= 3; member++) {
        assertThat(group.member(member).read(new One.Show()).get()).isEqualTo("sum 1");
      }
    }
  }

  @Test
  void bytesThatComeBeforeTheFoundingAreKept() throws Exception {
    var builder = Tills.seeded(TestGroup.of(3, Two.SERVICE), byzantine);
    // A Byzantine group that has service-rules from its beginning would refuse them.
    try (var group = (byzantine ? builder.set("byzantine.features", "limits") : builder).build()) {
      for (int member = 1; member <= 3; member++) {
        group.restart(member).log().append(Two.SERVICE.encode(new Two.Add(1)));
      }
      group.member(1).upgraded().get();
      group.await("all three", () -> group.any().read(new Two.Show()).join().equals("sum 3"));
    }
  }

  @Search
  @Test
  void noDamagedCommandStopsAMember() throws Exception {
    byte[] whole = One.SERVICE.encode(new One.Add(5, Map.of("a", One.Way.CASH))).toBytes();
    try (var group = start(One.SERVICE)) {
      group.upgrade(3, Two.SERVICE);
      for (int at = 0; at < whole.length; at++) {
        assertThatThrownBy(group.any().log().append(Value.of(Arrays.copyOf(whole, at)))::get)
            .hasCauseInstanceOf(CommandFailedException.class);
        byte[] changed = whole.clone();
        changed[at]++;
        group.await("an answer", group.any().log().append(Value.of(changed))::isDone);
      }
      group.restartAll();
      assertThat(group.member(1).read(new One.Show()).get())
          .as("6 with a changed amount, 5 with a changed key")
          .isEqualTo("sum 11");
    }
  }

  @Test
  void aMemberMayLackAQuery() throws Exception {
    try (var group = start(One.SERVICE)) {
      Replicated<One> writer = group.upgrade(1, Service.of(One::new, One.Add.class));
      assertThatThrownBy(group.member(2).log().append(One.SERVICE.encode(new One.Show()))::get)
          .hasCauseInstanceOf(CommandFailedException.class);
      assertThat(writer.submit(new One.Add(1)).get().sum()).isOne();
    }
  }

  @Test
  void aGroupWithoutAContextIsQuiet() throws Exception {
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(1)).get();
      // The replicas compare their states once.
      group.simulation().runFor(Duration.ofSeconds(6));
      long applied = group.member(1).log().summary().get().applied();
      group.simulation().runFor(Duration.ofSeconds(20));
      assertThat(group.member(1).log().summary().get().applied()).isEqualTo(applied);
    }
  }

  @EncodedAs("Add")
  record Narrow(int amount, Map<String, One.Way> ways) implements Command<One, One.Receipt> {
    @Override
    public One.Receipt applyTo(One till) {
      return new One.Add(amount).applyTo(till);
    }
  }

  @Test
  void aProgramThatRemovesOrRetypesSomethingStopsAtItsStart() throws Exception {
    try (var group = start(One.SERVICE)) {
      assertThatThrownBy(() ->
              group
                  .upgrade(1, Service.of(One::new, One.Show.class).version(2))
                  .awaitReady(Site.LIMIT))
          .hasMessageContaining("lacks the group's request Add:");
      assertThatThrownBy(() ->
              group
                  .upgrade(1, Service.of(One::new, Narrow.class, One.Show.class).version(2))
                  .awaitReady(Site.LIMIT))
          .hasMessageContaining("request Add.amount of type long");
      assertThat(group.upgrade(1, One.SERVICE).submit(new One.Add(1)).get().sum()).isOne();
    }
  }

  record Balance(long cents) {}

  record Renamed(long amount) {}

  record Ask() implements Query<One, Balance> {
    @Override
    public Balance answer(One till) {
      return new Balance(till.sum);
    }
  }

  @EncodedAs("Ask")
  record AskRenamed() implements Query<One, Renamed> {
    @Override
    public Renamed answer(One till) {
      return new Renamed(till.sum);
    }
  }

  @Test
  void aProgramThatRenamesAPartOfAnAnswerStopsAtItsStart() throws Exception {
    Service<One> first = Service.of(One::new, One.Add.class, Ask.class);
    Service<One> renamed = Service.of(One::new, One.Add.class, AskRenamed.class);
    try (var group = start(first)) {
      group.any().submit(new One.Add(500)).get();
      for (Service<One> next : List.of(renamed, renamed.version(2))) {
        assertThatThrownBy(() -> group.upgrade(1, next).awaitReady(Site.LIMIT))
            .hasMessageContainingAll("lacks the group's answer Ask.cents", "@EncodedAs");
      }
      assertThat(group.upgrade(1, first).read(new Ask()).get().cents).isEqualTo(500);
    }
  }

  @EncodedAs("Add")
  static final class WithFee implements Command<One, One.Receipt> {
    long amount = 3;
    Map<String, One.Way> ways;
    long fee;

    @Override
    public One.Receipt applyTo(One till) {
      return new One.Add(amount - fee).applyTo(till);
    }
  }

  @Test
  void aClassInACommandIsSentWhileItsNewFieldIsUnused() throws Exception {
    try (var group = start(One.SERVICE)) {
      Replicated<One> first =
          group.upgrade(1, Service.of(One::new, WithFee.class, One.Show.class).version(2));
      WithFee command = new WithFee();
      assertThat(first.submit(command).get().sum()).isEqualTo(3);
      command.fee = 1;
      assertThatThrownBy(first.submit(command)::get)
          .hasMessageContaining("Add with fee is not available yet");
    }
  }

  @EncodedAs("Add")
  record Untagged(long amount, Map<String, One.Way> ways, @Removed List<String> tags)
      implements Command<One, One.Receipt> {
    Untagged {
      tags = List.copyOf(tags);
    }

    @Override
    public One.Receipt applyTo(One till) {
      return new One.Add(amount).applyTo(till);
    }
  }

  @Test
  void aCommandWorksWithoutItsUnusedRemovedComponent() throws Exception {
    Service<One> next = Service.of(One::new, Untagged.class).version(2);
    Untagged add = new Untagged(1, null, List.of());
    try (var group = start(Service.of(One::new, Tagged.class))) {
      group.any().submit(new Tagged(0, null, List.of())).get();
      Client<One> early = group.client(next);
      early.submit(add).get();
      assertThat(group.upgradeAll(next).any().submit(add).get().sum()).isEqualTo(2);
      assertThatThrownBy(early.submit(add)::get).hasMessageContaining("IllegalArgumentException");
      assertThat(early.submit(add).get().sum()).isEqualTo(3);
      assertThat(group.client(next).submit(add).get().sum()).isEqualTo(4);
    }
  }

  record Names() implements Query<One, Set<String>> {
    @Override
    public Set<String> answer(One till) {
      return Set.of("a");
    }
  }

  @EncodedAs("Names")
  record Sorted() implements Query<One, SortedSet<String>> {
    @Override
    public SortedSet<String> answer(One till) {
      return new TreeSet<>(Set.of("a"));
    }
  }

  @Test
  void anAnswerCannotBecomeSorted() throws Exception {
    try (var group = start(Service.of(One::new, One.Add.class, Names.class))) {
      group.any().submit(new One.Add(1)).get();
      Service<One> next = Service.of(One::new, One.Add.class, Sorted.class);
      assertThatThrownBy(group.upgrade(1, next).read(new Sorted())::get)
          .hasMessageContaining("answer Names without an order");
      group.kill(1);
    }
  }

  @EncodedAs("Add")
  record Tagged(long amount, Map<String, One.Way> ways, List<String> tags)
      implements Command<One, One.Receipt> {
    Tagged {
      tags = List.copyOf(tags);
    }

    @Override
    public One.Receipt applyTo(One till) {
      return new One.Add(amount).applyTo(till);
    }
  }

  @Test
  void aNewComponentThatRefusesNullIsEmptyInOldCommands() throws Exception {
    try (var group = start(One.SERVICE)) {
      Replicated<One> first =
          group.upgrade(1, Service.of(One::new, Tagged.class, One.Show.class).version(2));
      group.member(2).submit(new One.Add(1)).get();
      assertThat(first.submit(new Tagged(1, null, List.of())).get().sum()).isEqualTo(2);
      assertThatThrownBy(first.submit(new Tagged(1, null, List.of("a")))::get)
          .hasCauseInstanceOf(UpgradePendingException.class);
    }
  }

  record Later() implements Command.InContext<One, Boolean> {
    @Override
    public Boolean applyTo(One till, Context context) {
      context.schedule("add", context.now(), new One.Add(1, null));
      return true;
    }
  }

  @EncodedAs("Later")
  record TaggedLater() implements Command.InContext<One, Boolean> {
    @Override
    public Boolean applyTo(One till, Context context) {
      context.schedule("add", context.now(), new Tagged(1, null, List.of()));
      return true;
    }
  }

  @Test
  void aTimerMayHaveAnUnusedNewComponent() throws Exception {
    try (var group = start(Service.of(One::new, One.Add.class, Later.class, One.Show.class))) {
      group.advance(Duration.ofSeconds(10));
      Replicated<One> first =
          group.upgrade(1, Service.of(One::new, Tagged.class, TaggedLater.class, One.Show.class));
      assertThat(first.submit(new TaggedLater()).get()).isTrue();
      group.advance(Duration.ofSeconds(5));
      assertThat(first.read(new One.Show()).get()).isEqualTo("sum 1");
    }
  }

  static final class Viewed {
    long sum;
    final List<One.Receipt> receipts = new ArrayList<>();
    final List<One.Receipt> view = Collections.unmodifiableList(receipts);
  }

  @EncodedAs("Show")
  record View() implements Query<Viewed, String> {
    @Override
    public String answer(Viewed till) {
      return till.view.toString();
    }
  }

  @Test
  void aNewViewOfAnOldFieldIsRefused() throws Exception {
    try (var group = start(Service.of(One::new, One.Show.class))) {
      assertThatThrownBy(() ->
              group
                  .upgrade(1, Service.of(Viewed::new, View.class).version(2))
                  .awaitReady(Site.LIMIT))
          .hasMessageContaining("a new field of Viewed refers to an old field");
      group.kill(1);
    }
  }

  @Test
  void aHeldSwitchWaitsForAllMembersAndTheyCanGoBack() throws Exception {
    try (var group =
        Tills.seeded(TestGroup.of(3, One.SERVICE), byzantine).set("hold-upgrades", true).start()) {
      Client<One> old = group.client(One.SERVICE);
      List<Replicated<Two>> members = new ArrayList<>();
      for (int member = 1; member <= 3; member++) {
        members.add(group.upgrade(member, Two.SERVICE));
        old.submit(new One.Add(1)).get();
      }
      var _ = members.get(0).upgradeNow();
      var unusedToo = members.get(1).upgradeNow();
      assertThatThrownBy(members.get(2).submit(new Two.Bonus())::get)
          .hasMessageEndingWith("until 'remora client upgrade 2'");
      assertThat(group.upgrade(3, One.SERVICE).submit(new One.Add(1)).get().sum()).isEqualTo(4);

      group.upgrade(3, Two.SERVICE).upgradeNow().get();
      assertThat(old.submit(new One.Add(1)).get())
          .as("without the new field")
          .isEqualTo(new One.Receipt(5));
    }
  }

  @Test
  void aMigrationThatReadsTheClockGetsNoVote() throws Exception {
    try (var group = start(One.SERVICE)) {
      group.any().submit(new One.Add(7)).get();
      assertThatThrownBy(() ->
              group.upgradeAll(Two.BARE.version(2, till -> till.sum = System.currentTimeMillis())))
          .hasMessageContaining("two trials differ in Two.sum");
      assertThat(group.any().version()).isOne();
    }
  }
}
