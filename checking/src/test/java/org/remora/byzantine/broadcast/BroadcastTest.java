package org.remora.byzantine.broadcast;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Contexts;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Statement;
import org.remora.checking.byzantine.Mutation;
import org.remora.checking.byzantine.TamperedProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.testing.Behaviour;
import org.remora.testing.Counterexample;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests the broadcast against a Byzantine sender. Correct processes must deliver the same messages
 * (non-equivocation and totality), including all messages of correct senders. The tests also break
 * safety rules, one at a time, and expect a violation.
 */
class BroadcastTest {
  private static final Mutation NO_MUTATION = null;
  private static final int SCHEDULES = 500;
  private static final int SCHEDULES_MAX = 30_000;
  private static final int MESSAGES = 3;

  private static final Behaviour EQUIVOCATES = attack("equivocates", Senders::equivocate);
  private static final Behaviour REPLAYS =
      attack("replays-signatures", Senders::replayOldSignatures);
  private static final Behaviour SIGNS_TWICE = attack("signs-twice", Senders::signTwice);

  private static final Requirement CONSISTENCY = holds("non-equivocation", all -> !all.parted());
  private static final Requirement TOTALITY = holds("totality", Senders::total);
  private static final Requirement DELIVERY = holds("delivery", Senders::correctAreHeard);
  private static final Requirement NO_FINDINGS =
      holds("no findings", all -> all.findings().isEmpty());

  /** The liar is the one faulty process, so none restarts. The broadcast uses no links. */
  private static final Worlds WORLDS =
      Worlds.of(3, 3)
          .memories(1, 3)
          .memoryCrashes(Worlds.minority())
          .memoriesComeBack()
          .adversarial(600)
          .flights(Flights.ONE_DELAY, Flights.UNEVEN, Flights.UNEVEN);

  @Search
  @Test
  void anEquivocatorPartsNobody() {
    Trials.of(Seeds.SEED, SCHEDULES).check(trial(NO_MUTATION, EQUIVOCATES));
  }

  @Test
  void oneThatReplaysWhatOthersSignedPartsNobody() {
    Trials.of(Seeds.SEED, SCHEDULES).check(trial(NO_MUTATION, REPLAYS));
  }

  @Search
  @Test
  @Slow
  void nobodyIsPartedInManySchedules() {
    Trials trials =
        Trials.of(Seeds.SEED + SCHEDULES, Integer.getInteger("remora.campaign.schedules", 9_500));
    trials.check(trial(NO_MUTATION, EQUIVOCATES));
    trials.check(trial(NO_MUTATION, REPLAYS));
  }

  @Test
  void copyingAfterLookingIsCaught() {
    isFound(Mutation.COPY_AFTER_LOOKING, EQUIVOCATES, CONSISTENCY);
  }

  @Test
  void deliveringWithoutL2IsCaught() {
    isFound(Mutation.DELIVER_WITHOUT_L2, EQUIVOCATES, TOTALITY);
  }

  @Test
  void signingWithoutDomainIsCaught() {
    isFound(Mutation.SIGN_WITHOUT_DOMAIN, REPLAYS, CONSISTENCY);
  }

  @Test
  void twoSignaturesOverOneMessageAreNoEquivocation() {
    Requirement heard =
        holds("delivery of A1", all -> Value.of("A1").equals(all.delivered.get(2).get(key(1, 1))));
    Trials.of(1, 200)
        .check(
            trial(NO_MUTATION, SIGNS_TWICE)
                .require(CONSISTENCY, TOTALITY, DELIVERY, NO_FINDINGS, heard));
  }

  @Test
  void comparingSignaturesIsCaught() {
    isFound(Mutation.COMPARE_SIGNATURES, SIGNS_TWICE, NO_FINDINGS);
  }

  @Test
  void aMessageTakesOneSignatureAndOneMoreAtEachProcess() {
    Senders senders = new Senders(NO_MUTATION, 1);
    Run run =
        Trial.of(() -> senders).run(Plan.of(3, 3, 0).withByzantine(1, attack("quiet", all -> {})));
    assertThat(run.thrown()).isNull();
    assertThat(senders.delivered.get(2)).containsEntry(key(2, 1), Value.of("2.1"));
    // Two correct processes send one message each.
    assertThat(run.world().costs().signatures()).isEqualTo(2 + 2 * 2);
  }

  private static Trial trial(Mutation mutation, Behaviour attack) {
    return Trial.of(() -> new Senders(mutation, MESSAGES))
        .worlds(
            WORLDS
                .byzantine(Worlds.none(), List.of(EQUIVOCATES, REPLAYS, SIGNS_TWICE))
                .including(List.of(), new TreeMap<>(Map.of(1, attack))))
        .require(CONSISTENCY, TOTALITY, DELIVERY)
        .eventsMax(12_000);
  }

  private static void isFound(Mutation mutation, Behaviour attack, Requirement broken) {
    assertThat(trial(mutation, attack).require(broken).find(1, SCHEDULES_MAX))
        .map(Counterexample::requirement)
        .contains(broken.name());
  }

  private static Behaviour attack(String name, Consumer<Senders> attack) {
    return Behaviour.of(
        name,
        assault -> {
          Senders senders = (Senders) assault.program();
          senders.liar = noncing(assault.process());
          attack.accept(senders);
        });
  }

  private static Requirement holds(String name, Predicate<Senders> condition) {
    return Requirement.of(
        name,
        run -> {
          Senders senders = (Senders) run.program();
          return condition.test(senders) ? null : "delivered: " + senders.delivered;
        });
  }

  private static long key(int sender, int k) {
    return 1_000L * sender + k;
  }

  /** Process 1 is Byzantine, 2 and 3 are correct and send some messages each. */
  private static final class Senders implements Program {
    final Map<Integer, Map<Long, Value>> delivered = new TreeMap<>();
    private final Map<Integer, Findings> findings = new TreeMap<>();
    private final ByzantineInstance instance =
        new ByzantineInstance(1, 3, 1, 64, 16, ByzantineInstance.Timing.DEFAULT, Value.EMPTY);
    private final int messages;
    private final Mutation mutation;
    private ProcessContext liar;

    Senders(Mutation mutation, int messages) {
      this.messages = messages;
      this.mutation = mutation;
    }

    @Override
    public List<Region> regions(int processes, int memories) {
      return IntStream.rangeClosed(1, processes)
          .mapToObj(p -> BroadcastRegisters.region(instance, p))
          .toList();
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      join(noncing(process));
    }

    private void join(ProcessContext process) {
      Context context = Contexts.of(process, instance, mutation);
      Map<Long, Value> log = new TreeMap<>();
      delivered.put(process.self(), log);
      findings.put(process.self(), context.findings());
      Broadcast[] made = new Broadcast[1];
      made[0] =
          new Broadcast(
              context,
              (sender, k, message) -> {
                log.put(key(sender, k), message);
                made[0].release(sender);
              });
      made[0].start();
      for (int k = 1; k <= messages; k++) {
        made[0].send(Value.of(process.self() + "." + k));
      }
    }

    /** Whether the correct processes have delivered every message that can be sent. */
    @Override
    public boolean isOver(Run run) {
      return !run.startsDue()
          && delivered.values().stream().allMatch(log -> log.size() == (messages == 1 ? 2 : 9));
    }

    /** Writes two messages and two L1 for each number, on any memory, in any order, over again. */
    void equivocate() {
      Region own = BroadcastRegisters.region(instance, 1);
      for (int step = 0; step < 60; step++) {
        int k = 1 + (int) liar.coin().below(MESSAGES);
        Value message = Value.of((liar.coin().flip() ? "A" : "B") + k);
        boolean l1 = liar.coin().flip();
        Value content = l1 ? sign(Statement.Kind.L1, k, message) : signed(k, message);
        int register = BroadcastRegisters.register(instance, 1, k) + (l1 ? 1 : 0);
        int memory = 1 + (int) liar.coin().below(liar.memories());
        liar.clock()
            .after(
                liar.coin().below(60_000),
                () -> liar.memory(memory).write(own, register, content, outcome -> {}));
      }
    }

    /** Is honest about message 1, and shows its L1 signatures as if they were for message 2. */
    void replayOldSignatures() {
      write(1, BroadcastRegisters.VALUE, signed(1, Value.of("A1")), 0);
      write(2, BroadcastRegisters.VALUE, signed(2, Value.of("B2")), 0);
      write(3, BroadcastRegisters.VALUE, signed(3, Value.of("B3")), 0);
      steal(new TreeMap<>());
    }

    private void steal(SortedMap<Integer, Value> stolen) {
      int l1 = BroadcastRegisters.register(instance, 1, 1) + BroadcastRegisters.L1;
      for (int p = 2; p <= 3; p++) {
        int owner = p;
        liar.memory(1)
            .read(
                BroadcastRegisters.region(instance, p),
                l1,
                (outcome, signature) -> {
                  if (!signature.isBottom()) {
                    stolen.put(owner, signature);
                  }
                });
      }
      if (stolen.size() == 2) {
        Value proof = new Certificate(Value.of("A1"), stolen).encode();
        write(2, BroadcastRegisters.L2, proof, liar.coin().below(20_000));
        write(3, BroadcastRegisters.L2, proof, liar.coin().below(40_000));
      } else {
        liar.clock().after(1_000, () -> steal(stolen));
      }
    }

    /** Signs each message again and again, and overwrites it with the new signature. */
    void signTwice() {
      for (int k = 1; k <= MESSAGES; k++) {
        for (int time = 0; time < 12; time++) {
          write(
              k, BroadcastRegisters.VALUE, signed(k, Value.of("A" + k)), liar.coin().below(60_000));
        }
      }
    }

    private void write(int k, int offset, Value content, long nanos) {
      int register = BroadcastRegisters.register(instance, 1, k) + offset;
      liar.clock()
          .after(
              nanos,
              () -> {
                for (int memory = 1; memory <= liar.memories(); memory++) {
                  liar.memory(memory)
                      .write(
                          BroadcastRegisters.region(instance, 1), register, content, outcome -> {});
                }
              });
    }

    private Value signed(int k, Value message) {
      return new Signed(message, sign(Statement.Kind.VALUE, k, message)).encode();
    }

    private Value sign(Statement.Kind kind, int k, Value message) {
      // With the rule broken, the bare message is what everybody signs.
      return Contexts.of(liar, instance, mutation).signatures().sign(kind, 1, k, message);
    }

    List<Finding> findings() {
      return findings.values().stream().flatMap(f -> f.list().stream()).toList();
    }

    boolean parted() {
      return delivered.get(2).entrySet().stream()
          .anyMatch(e -> {
            Value other = delivered.get(3).get(e.getKey());
            return other != null && !other.equals(e.getValue());
          });
    }

    boolean total() {
      return delivered.get(2).keySet().equals(delivered.get(3).keySet());
    }

    boolean correctAreHeard() {
      return delivered.values().stream()
          .allMatch(log ->
              log.entrySet().stream()
                      .filter(e -> e.getKey() >= 2_000)
                      .allMatch(e ->
                          e.getValue().asText().equals(e.getKey() / 1000 + "." + e.getKey() % 1000))
                  && log.keySet().stream().filter(key -> key >= 2_000).count() == 2L * messages);
    }
  }

  /** A process whose signatures differ every time. */
  private static ProcessContext noncing(ProcessContext process) {
    long[] nonces = new long[1];
    return new TamperedProcess(
        process,
        new TamperedProcess.Tampering() {
          @Override
          public Signer signer(Signer inner) {
            return new Signer() {
              @Override
              public Value sign(Value message) {
                Value nonce = Value.ofWord(++nonces[0]);
                return join(nonce, inner.sign(join(nonce, message)));
              }

              @Override
              public boolean verify(int signing, Value message, Value signature) {
                return signature.length() > Long.BYTES
                    && inner.verify(
                        signing,
                        join(signature.slice(0, Long.BYTES), message),
                        signature.slice(Long.BYTES, signature.length() - Long.BYTES));
              }
            };
          }
        });
  }

  private static Value join(Value first, Value second) {
    return new ValueWriter(first.length() + second.length())
        .putBytes(first)
        .putBytes(second)
        .toValue();
  }
}
