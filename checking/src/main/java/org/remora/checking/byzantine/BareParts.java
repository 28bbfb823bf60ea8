package org.remora.checking.byzantine;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Finding;
import org.remora.byzantine.PanicReason;
import org.remora.byzantine.broadcast.Broadcast;
import org.remora.byzantine.broadcast.HistoryMessage;
import org.remora.byzantine.broadcast.TrustedLinks;
import org.remora.byzantine.cheapquorum.CheapQuorum;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.PriorityRule;
import org.remora.byzantine.common.Sizes;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.paxos.LocalEvent;
import org.remora.byzantine.paxos.PreferentialProtocol;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Runs a single layer of the Byzantine algorithms, such as the broadcast, without the other layers.
 * Model checkers need this, because the whole algorithm has too many states. Each method takes a
 * {@link Mutation} that breaks one rule on purpose, or null to break none. Used on the event loop
 * only.
 */
public final class BareParts {
  private BareParts() {}

  /** The bytes that a signature of this kind covers. */
  public static Value statement(
      ByzantineInstance instance,
      @Nullable Mutation mutation,
      Statement.Kind kind,
      int subject,
      long round,
      Value content) {
    return rules(mutation).namesWhatItSigns()
        ? new Statement(kind, instance.number(), subject, round, content)
            .encode(rules(mutation).namesItsRun() ? domain(instance) : Value.EMPTY)
        : Statement.digest(content);
  }

  /** The number of signatures that count as unanimous in Cheap Quorum. */
  public static int unanimity(int processes, @Nullable Mutation mutation) {
    return rules(mutation).unanimity(processes);
  }

  /** The number of copies that the broadcast waits for: n − f. */
  public static int quorum(ByzantineInstance instance) {
    return Sizes.quorum(instance);
  }

  /**
   * Runs the broadcast and delivers only the messages of process 1.
   *
   * @param briefLooks the number of polls of process 1's region alone before each poll of all
   *     regions
   * @param own the message that this process broadcasts; ⊥ for none
   * @param delivered gets each message that process 1 has broadcast
   * @return a supplier of the findings so far
   */
  public static Supplier<List<Finding>> broadcast(
      ProcessContext process,
      ByzantineInstance instance,
      @Nullable Mutation mutation,
      int briefLooks,
      Value own,
      Consumer<Value> delivered) {
    Context context = context(process, instance, mutation);
    Broadcast broadcast =
        new Broadcast(
            context,
            (sender, k, message) -> {
              if (sender == 1) {
                delivered.accept(message);
              }
            },
            briefLooks);
    for (int sender = 2; sender <= instance.processes(); sender++) {
      broadcast.ignore(sender);
    }
    broadcast.start();
    if (!own.isBottom()) {
      broadcast.send(own);
    }
    return context.findings()::list;
  }

  /**
   * Runs T-send and T-receive, and receives only from process 1. In the protocol on top, each
   * process with an input sends it to all.
   *
   * @param received gets each message that process 1 has sent
   */
  public static void links(
      ProcessContext process,
      ByzantineInstance instance,
      @Nullable Mutation mutation,
      Consumer<Value> received) {
    listen(
        new TrustedLinks(
            context(process, instance, mutation),
            replayed -> {
              Links links = replayed.links(1, Value::toString);
              links.onReceive((from, message) -> {
                if (from == 1 && replayed.self() == process.self()) {
                  received.accept(message);
                }
              });
              return input -> {
                links.broadcast(input);
                return true;
              };
            }),
        instance);
  }

  private static void listen(TrustedLinks links, ByzantineInstance instance) {
    for (int sender = 2; sender <= instance.processes(); sender++) {
      links.ignore(sender);
    }
    links.start();
  }

  /**
   * The message that process 1 broadcasts to T-send under the protocol of {@link #links}.
   *
   * @param input its input
   * @param sent the messages to processes 1, 2, …; an honest process sends its input to all
   */
  public static Value linksMessage(Value input, List<Value> sent) {
    boolean alike = sent.stream().allMatch(sent.get(0)::equals);
    List<HistoryMessage.Output> outputs =
        alike
            ? List.of(new HistoryMessage.Output(0, 1, sent.get(0)))
            : IntStream.rangeClosed(1, sent.size())
                .mapToObj(p -> new HistoryMessage.Output(p, 1, sent.get(p - 1)))
                .toList();
    return new HistoryMessage(List.of(new HistoryMessage.Event.Local(input)), outputs).encode();
  }

  /**
   * Runs Preferential Paxos until the process adopts an input, and receives only from process 1.
   * The evidence for a priority above 0 is never valid here.
   *
   * @param adopted gets the input that the process adopts
   */
  public static void preference(
      ProcessContext process,
      ByzantineInstance instance,
      @Nullable Mutation mutation,
      Consumer<Value> adopted) {
    ByzantineRules rules = rules(mutation);
    List<TrustedLinks> links = new ArrayList<>();
    links.add(
        new TrustedLinks(
            context(process, instance, mutation),
            replayed ->
                new PreferentialProtocol(
                    replayed,
                    instance,
                    (value, priority, evidence) -> priority == 0,
                    rules,
                    value -> {
                      if (replayed.self() == process.self()) {
                        adopted.accept(value);
                        // Otherwise Paxos would keep asking for the decision forever.
                        links.get(0).stop();
                      }
                    },
                    decided -> {},
                    liar -> {})));
    listen(links.get(0), instance);
  }

  /**
   * The message that a process broadcasts to propose a value with a priority to Preferential Paxos.
   */
  public static Value preferenceMessage(Value value, int priority) {
    LocalEvent.Input input = new LocalEvent.Input(value, priority, Value.EMPTY);
    return new HistoryMessage(
            List.of(new HistoryMessage.Event.Local(input.encode())),
            List.of(
                new HistoryMessage.Output(0, PreferentialProtocol.CHANNEL, input.encodeFields())))
        .encode();
  }

  /** Receives the outcome of Cheap Quorum. */
  public interface CheapQuorumListener {
    /** The process has decided; at most once. */
    void decided(Value value);

    /**
     * The process has aborted; at most once. It may have decided before.
     *
     * @param abort null if it had no value to abort with
     * @param proven whether the evidence proves the priority
     */
    void aborted(@Nullable Abort abort, boolean proven);
  }

  /** Runs Cheap Quorum. */
  public static void cheapQuorum(
      ProcessContext process,
      ByzantineInstance instance,
      @Nullable Mutation mutation,
      Value input,
      CheapQuorumListener listener) {
    Context context = context(process, instance, mutation);
    PriorityRule priorities = CheapQuorum.priorities(context);
    CheapQuorum quorum =
        new CheapQuorum(
            context,
            new CheapQuorum.Listener() {
              @Override
              public void decided(Value value) {
                listener.decided(value);
              }

              @Override
              public void panicked(PanicReason reason) {}

              @Override
              public void aborted(@Nullable Abort abort) {
                listener.aborted(
                    abort,
                    abort != null
                        && priorities.proves(abort.value(), abort.priority(), abort.evidence()));
              }
            });
    quorum.start();
    quorum.want(input);
  }

  private static ByzantineRules rules(@Nullable Mutation mutation) {
    return mutation == null ? ByzantineRules.KEPT : mutation.rules();
  }

  private static Context context(
      ProcessContext process, ByzantineInstance instance, @Nullable Mutation mutation) {
    return Context.of(process, instance, domain(instance), rules(mutation), region -> {});
  }

  /** The domain without a group name. */
  private static Value domain(ByzantineInstance instance) {
    return Statement.domain(instance.run(), "parts", Value.EMPTY);
  }
}
