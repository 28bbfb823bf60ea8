package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ModelState.Place;
import org.remora.byzantine.log.ModelState.Share;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Holds the correct replicas to the model that {@code proofs/byzantine_log.py} proves safe. Their
 * messages, writes and decisions are the model's steps, and each step's guard must hold in the
 * {@link ModelState}. So a broken rule shows long before it causes a fork.
 */
final class ModelCheck {
  /** The first step whose guard did not hold, by its name in the model; null if there is none. */
  @Nullable String rejected;

  private final ModelState state;
  private final Config config;
  private final Map<ByzantineReplica, Run> runs = new HashMap<>();

  ModelCheck(Config config, int memories, IntPredicate liar, IntPredicate lies) {
    this.config = config;
    state = new ModelState(config, memories, liar, lies);
  }

  /** Starts a run of a correct replica, which {@code starter} makes on the given context. */
  ByzantineReplica watch(
      ProcessContext process, Function<ProcessContext, ByzantineReplica> starter) {
    Run run = new Run(process);
    ByzantineReplica replica =
        starter.apply(new MessageInterceptor(run, (from, to, message, send) -> run.sent(message)));
    run.core = replica.core;
    run.core.afterEachEntry(() -> run.applies(run.core.history.decided()));
    runs.put(replica, run);
    return replica;
  }

  /** Reads at a watched replica. */
  CompletableFuture<Value> read(ByzantineReplica replica) {
    Run run = runs.get(replica);
    int looksBefore = run.looks.size();

    return replica
        .read(Value.EMPTY)
        .thenApply(answer -> {
          run.answers(looksBefore);
          return answer;
        });
  }

  /** A memory has answered a read of the registers from this one on. */
  private record Answer(Place place, long epoch, int first, List<Value> values) {}

  private final class Run extends ForwardingProcess {
    private Core core;
    private final Map<Long, LogHead> last = new HashMap<>();
    private final List<Message> starts = new ArrayList<>();

    /**
     * By epoch and memory, the first registers of its reads; for a ring, that of its position 0.
     */
    private final Map<List<Object>, Set<Integer>> read = new HashMap<>();

    private final List<Answer> looks = new ArrayList<>();

    /** By memory, the lowest epoch that it has reported to this run. */
    private final Map<Place, Long> lowest = new HashMap<>();

    private @Nullable Message lastSent;

    Run(ProcessContext process) {
      super(process);
    }

    private void require(String step, boolean guard, Object detail) {
      if (!guard && rejected == null && !state.liar.test(self())) {
        rejected = step + ": replica " + self() + ", " + detail;
      }
    }

    Message sent(Message message) {
      if (message.equals(lastSent)) {
        return message;
      }
      lastSent = message;
      state.learn(core.history.find(message.hash()));
      switch (message.kind()) {
        case INPUT -> reportsOf(message).forEach(report -> reports(report, message.epoch()));
        case START -> {
          starts.add(message);
          reportsOf(message).stream()
              .filter(report -> report.process() == self())
              .forEach(report -> reports(report, message.epoch()));
          signs(message.head(), message.signature());
        }
        case SIGNED -> signs(message.head(), message.signature());
        case PROPOSE -> {
          Value hash = History.hash(message.hash(), message.body());
          state.learn(core.history.find(hash));
          if (message.signature().length() > 0) {
            signs(new LogHead(message.epoch(), message.index(), hash), message.signature());
          }
        }
        case DECIDED -> applies(core.history.find(message.hash()));
        default -> {}
      }
      Checkpoint stable = core.checkpoints.stable();
      require(
          "a replica follows others",
          stable == null || state.applied.contains(stable.history()),
          "a stable checkpoint that no correct replica has reached");
      return message;
    }

    private List<EpochReport> reportsOf(Message message) {
      List<EpochReport> reports = EpochReport.decode(message.body(), config.processes());
      return reports == null ? List.of() : reports;
    }

    /** Whether a quorum of a roster has answered a read, by some certificate from an epoch on. */
    private boolean hasRead(long epoch, long from, int register, Predicate<Place> shows) {
      return state
          .rostersOf(each -> each >= from && each <= epoch)
          .anyMatch(roster ->
              state.atQuorum(
                  roster,
                  place ->
                      read.getOrDefault(List.of(epoch, place), Set.of()).contains(register)
                          && shows.test(place)));
    }

    private void reports(EpochReport report, long epoch) {
      LogHead head = LogHead.claimed(report.certificate());
      require("a certificate is made", state.certifies(report.certificate()), head);
      if (state.hasBegun(epoch)) {
        return; // The epoch has begun without this report.
      }
      long stable = state.stableIndex(report.stable());
      for (int writer = 1; writer <= config.processes(); writer++) {
        int of = writer;
        Predicate<Place> showsNoMore =
            place ->
                state.rosters.keySet().stream()
                    .filter(earlier -> earlier < epoch)
                    .map(earlier -> state.marks.get(new Share(place, of, earlier)))
                    .allMatch(mark ->
                        mark == null || (!mark.head().isAbove(head) && mark.stable() <= stable));
        require(
            "a replica reads the marks",
            hasRead(epoch, head.epoch(), config.firstRegister(writer), showsNoMore),
            "those of " + writer + " in epoch " + epoch);
      }
      long next = report.last().index() + 1;
      int leader = state.sets.leader(head.epoch());
      require(
          "a replica reports",
          head.epoch() == 0
              || next > Math.min(head.index() + config.ring(), stable + config.entriesMax())
              || hasRead(
                  epoch,
                  head.epoch(),
                  config.ringRegister(leader, 0),
                  place -> !holds(place, leader, head.epoch(), next)),
          "a tail up to " + report.last());
    }

    private boolean holds(Place place, int leader, long epoch, long index) {
      LogHead newest =
          state.newest.getOrDefault(place, Map.of()).get(config.ringRegister(leader, index));
      return state.rings.getOrDefault(new Share(place, leader, epoch), Set.of()).contains(index)
          && newest.epoch() == epoch
          && newest.index() == index;
    }

    private void signs(LogHead head, Value signature) {
      Roster roster = Roster.attachedTo(signature);
      LogHead before = last.get(head.epoch());
      if (before == null) {
        begins(head, roster);
      } else { // A message that was held back can leave after a later one.
        require(
            "an active signs", state.isPrefix(before, head) || state.isPrefix(head, before), head);
      }
      last.put(head.epoch(), before == null || head.isAbove(before) ? head : before);
      state.signed.add(new ModelState.Signature(self(), head, roster));
    }

    /** A signature may first leave in a mark, while its messages are held back. */
    private void signsIn(CertificateRecord mark) {
      Value bare = mark.certificate().signatures().get(self());
      if (bare != null && !state.certifies(mark.certificate())) {
        Value own = Roster.of(mark.certificate()).attach(bare);
        if (core.context.proofs().isSigned(self(), mark.head(), own)) {
          signs(mark.head(), own);
        }
      }
    }

    private void begins(LogHead head, Roster roster) {
      long epoch = head.epoch();
      require(
          "a replica finds its epoch",
          earlierRuns() == EarlierRuns.NONE
              || state.rosters.values().stream()
                  .anyMatch(each ->
                      state.atQuorum(each, place -> lowest.getOrDefault(place, epoch) < epoch)),
          "it may have signed in epoch " + epoch);
      require(
          "an active begins",
          starts.stream()
              .filter(start -> start.head().equals(head))
              .anyMatch(start -> follows(reportsOf(start), head, roster)),
          head);
    }

    private boolean follows(List<EpochReport> reports, LogHead start, Roster roster) {
      List<EpochReport> correct =
          reports.stream().filter(report -> !state.liar.test(report.process())).toList();
      if (correct.isEmpty()) {
        return false;
      }
      EpochReport base =
          reports.stream()
              .max(
                  Comparator.comparing(
                      report -> LogHead.claimed(report.certificate()),
                      Comparator.comparingLong(LogHead::epoch).thenComparingLong(LogHead::index)))
              .orElseThrow();
      LogHead head = LogHead.claimed(base.certificate());
      return state.certifies(base.certificate())
          && state.isPrefix(head, start)
          && correct.stream()
              .map(EpochReport::last)
              .filter(tail -> tail.epoch() == head.epoch() && state.isPrefix(head, tail))
              .allMatch(tail -> tail.index() <= start.index())
          && IntStream.rangeClosed(1, memories())
              .allMatch(memory -> maySeat(Roster.of(base.certificate()), roster, memory));
    }

    private boolean maySeat(Roster base, Roster next, int memory) {
      Roster.Seat old = base.seat(memory);
      Roster.Seat seat = next.seat(memory);
      if (seat.pending() || seat.equals(old) || state.lies.test(memory)) {
        return true;
      } else if (!old.pending()) {
        return old.incarnation() == 0 && state.isFirst(new Place(memory, seat.incarnation()));
      }
      return seat.incarnation() == old.incarnation()
          && state.rosters.keySet().stream()
              .anyMatch(
                  epoch -> epoch >= base.since() && state.isMarked(self(), epoch, any -> true));
    }

    private void applies(@Nullable Node node) {
      if (node == null || node.index == 0 || state.applied.contains(node.hash)) {
        return;
      }
      state.learn(node);
      Node each = node;
      while (each != null && state.applied.add(each.hash)) {
        each = each.parent();
      }
      if (core.status.leads()) {
        Node from = node.upTo(node.index - config.ring());
        state.decideAlone(self(), core.status.epoch(), node.since(from));
      }
      require("a replica applies", state.decided.contains(node.hash), "entry " + node.index);
    }

    /** A read is answered: after a request of its own, or after a look that has found no more. */
    private void answers(int looksBefore) {
      long applied = core.history.decided().index;
      List<Answer> since = looks.subList(looksBefore, looks.size());

      require(
          "a read is answered",
          isOrdered()
              || state.rosters.entrySet().stream()
                  .anyMatch(each ->
                      state.atQuorum(
                          each.getValue(),
                          place -> showsNoMore(since, place, each.getKey(), applied))),
          "after entry " + applied);
    }

    /** Whether the last entry has an empty request of this replica, or came with a state. */
    private boolean isOrdered() {
      Node node = core.history.decided();
      return node.index > 0
          && (node.parent() == null
              || Entry.decode(node.entry).requests().stream()
                  .anyMatch(request -> request.client() == self() && request.command().isBottom()));
    }

    private boolean showsNoMore(List<Answer> answers, Place place, long epoch, long applied) {
      return answers.stream()
          .filter(answer -> answer.place.equals(place) && answer.epoch == epoch)
          .anyMatch(answer ->
              config.isMark(answer.first)
                  || state.liar.test(state.sets.leader(epoch))
                  || answer.values.stream()
                      .map(RingEntry::decode)
                      .noneMatch(entry ->
                          entry != null && entry.epoch() == epoch && entry.index() == applied + 1));
    }

    private void appends(RingEntry entry) {
      long index = entry.index();
      require(
          "the leader appends",
          state.isMarked(
                  self(), entry.epoch(), mark -> index <= mark.head().index() + config.ring())
              && state.isMarked(
                  self(), entry.epoch(), mark -> index <= mark.stable() + config.entriesMax()),
          "entry " + index + " of epoch " + entry.epoch());
    }

    private void clears(Place place, long epoch, int register) {
      LogHead old =
          state
              .newest
              .computeIfAbsent(place, any -> new HashMap<>())
              .put(register, new LogHead(0, 0, Value.EMPTY));
      long index = old == null || old.epoch() != epoch ? 0 : old.index();
      require(
          "an entry is overwritten",
          state.isMarked(self(), epoch, mark -> index <= mark.head().index()),
          old);
    }

    @Override
    public Links links(int channel, Function<Value, String> notation) {
      Links links = super.links(channel, notation);
      return new Links() {
        @Override
        public void send(int to, Value message) {
          links.send(to, message);
        }

        @Override
        public void broadcast(Value message) {
          links.broadcast(message);
        }

        @Override
        public void onReceive(Receiver receiver) {
          links.onReceive((from, bytes) -> {
            Message message = Message.decode(bytes);
            if (message != null && message.kind() == Message.Kind.START) {
              starts.add(message);
            }
            receiver.received(from, bytes);
          });
        }
      };
    }

    @Override
    public Memory memory(int number) {
      return new Watched(process.memory(number), 0);
    }

    @Override
    public Memory memory(int number, long incarnation) {
      return new Watched(process.memory(number, incarnation), 0);
    }

    private final class Watched extends ForwardingMemory {
      private final long tag;

      Watched(Memory memory, long tag) {
        super(memory);
        this.tag = tag;
      }

      @Override
      public Memory at(long epoch) {
        return new Watched(super.at(epoch), epoch);
      }

      @Override
      public @Nullable Memory successor() {
        Memory next = super.successor();
        return next == null ? null : new Watched(next, 0);
      }

      @Override
      public void wish(Region region, long epoch, WordCompletion completion) {
        super.wish(
            region,
            epoch,
            (outcome, reached) -> {
              if (outcome == Outcome.ACK) {
                lowest.merge(state.place(this), reached, Math::min);
              }
              completion.completed(outcome, reached);
            });
      }

      @Override
      public void readRange(Region region, int first, int count, RangeCompletion completion) {
        super.readRange(
            region,
            first,
            count,
            (outcome, values) -> {
              if (outcome == Outcome.ACK && tag > 0 && !state.lies.test(number())) {
                answered(new Answer(state.place(this), tag, first, values));
              }
              completion.completed(outcome, values);
            });
      }

      private void answered(Answer answer) {
        int owner = answer.first / config.share() + 1;
        boolean isMark = config.isMark(answer.first);
        lowest.merge(answer.place, tag, Math::min);
        read.computeIfAbsent(List.of(tag, answer.place), any -> new HashSet<>())
            .add(isMark ? answer.first : config.ringRegister(owner, 0));
        if (!isMark || core.status.leads()) {
          looks.add(answer);
        }
        for (Value value : isMark ? answer.values : List.<Value>of()) {
          CertificateRecord mark = CertificateRecord.decode(value, config.processes());
          if (mark != null && state.certifies(mark.certificate()) && !state.liar.test(owner)) {
            state.marked(answer.place, owner, mark);
          }
        }
      }

      @Override
      public void write(Region region, int register, Value value, Completion completion) {
        Runnable acknowledged;
        if (config.isMark(register)) {
          CertificateRecord mark = CertificateRecord.decode(value, config.processes());
          state.learn(core.history.find(mark.head().hash()));
          signsIn(mark);
          require("a certificate is made", state.certifies(mark.certificate()), mark.head());
          require("a mark is written", tag == mark.head().epoch(), "in any epoch");
          acknowledged = () -> state.marked(state.place(this), self(), mark);
        } else if (value.equals(Value.EMPTY)) {
          clears(state.place(this), tag, register);
          acknowledged = () -> {};
        } else {
          RingEntry entry = RingEntry.decode(value);
          appends(entry);
          require("an entry is written", tag == entry.epoch(), "in any epoch");
          require(
              "an entry is written",
              register == config.ringRegister(self(), entry.index()),
              "at the position of another");
          state
              .newest
              .computeIfAbsent(state.place(this), any -> new HashMap<>())
              .put(register, new LogHead(entry.epoch(), entry.index(), Value.EMPTY));
          acknowledged =
              () ->
                  state
                      .rings
                      .computeIfAbsent(
                          new Share(state.place(this), self(), entry.epoch()),
                          any -> new HashSet<>())
                      .add(entry.index());
        }
        super.write(
            region,
            register,
            value,
            outcome -> {
              if (outcome == Outcome.ACK && !state.lies.test(number())) {
                acknowledged.run();
              }
              completion.completed(outcome);
            });
      }
    }
  }
}
