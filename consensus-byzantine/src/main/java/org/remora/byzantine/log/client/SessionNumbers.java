package org.remora.byzantine.log.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.UsedNumbers;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Asks the replicas which numbers a client has used, and chooses those of a new session.
 *
 * <p>A replica answers after the steps of a linearizable read, and f + 1 equal answers count. So a
 * liar can neither hide a session nor invent a high number. It cannot block the question either:
 * the correct replicas agree unless another session opens meanwhile, and then they are asked again.
 */
public final class SessionNumbers {
  /** A new number exceeds the highest one by a random step of up to this size. */
  private static final long STEP_MAX = 1L << 30;

  /** The bits below the milliseconds in the number of a learner's ticket. */
  private static final int TIME_SHIFT = 20;

  private static final int DOUBLINGS_MAX = 5;

  private final Config config;
  private final Clock clock;
  private final ByzantineLogRules rules;
  private final Exchanges.Carrier carrier;
  private final Consumer<Reply> rejected;
  private final List<Question> questions = new ArrayList<>();

  /** The random numbers for the sessions of one process; see {@code SessionSeed}. */
  public static final class Seed {
    private final long random;
    private long uses;

    /** {@code random} must differ between processes. */
    public Seed(long random) {
      this.random = random;
    }

    /** The seed for a client that continues this one in another log. */
    public Seed next() {
      return new Seed(below(Long.MAX_VALUE));
    }

    private long below(long bound) {
      Value hash = Statement.digest(new ValueWriter().putLong(random).putLong(uses).toValue());
      return Math.floorMod(new ValueReader(hash).takeLong(), bound);
    }

    /** The number of a learner's tickets, at this time of day. A later learner has a higher one. */
    public long ticket(long millis) {
      return millis << TIME_SHIFT | below(1L << TIME_SHIFT);
    }
  }

  /** {@code rejected} gets the end of the log, or a refusal if no number is left. */
  public SessionNumbers(
      Config config,
      Clock clock,
      ByzantineLogRules rules,
      Exchanges.Carrier carrier,
      Consumer<Reply> rejected) {
    this.config = config;
    this.clock = clock;
    this.rules = rules;
    this.carrier = carrier;
    this.rejected = rejected;
  }

  /** Finds the numbers of a new session of this client, and gives them to {@code opened}. */
  public void open(int client, Seed seed, Consumer<UsedNumbers> opened) {
    seed.uses++;
    long step = 1 + (rules.holds(Rule.STEPS_AT_RANDOM) ? seed.below(STEP_MAX) : 0);
    ask(
        client,
        used -> {
          if (used == null) {
            // The request goes out all the same. An administrator that has replaced its own key
            // gets the result of that change, and any other request is refused.
            opened.accept(new UsedNumbers(step, 0));
          } else if (used.session() <= Long.MAX_VALUE - step) {
            opened.accept(new UsedNumbers(used.session() + step, used.base()));
          } else {
            rejected.accept(
                Reply.refused(
                    "the session numbers of client "
                        + client
                        + " are used up, so its key was misused. The administrator frees them by giving it a new key"));
          }
        });
  }

  /** Asks until f + 1 replicas agree. {@code answer} gets null if they refuse the key. */
  public void ask(int client, Consumer<@Nullable UsedNumbers> answer) {
    Question question = new Question(request(client), answer);
    questions.add(question);
    // Later, because a carrier may answer at once.
    question.timer = clock.after(0, question::send);
  }

  /** The signed question about a client. It also makes a replica catch up. */
  public Value request(int client) {
    return carrier.sign(0, new Operation(Operation.Kind.SESSIONS, Value.ofWord(client)).encode());
  }

  /** Ends all questions without an answer. */
  public void stop() {
    List.copyOf(questions).forEach(Question::stop);
  }

  private final class Question {
    private final Value request;
    private final Consumer<@Nullable UsedNumbers> answer;
    private final int needed = rules.equalNumbers(config.faults());

    /** By replica, its last reply. Late ones count, so a slow link needs no timeout of its own. */
    private final Map<Integer, Reply> replies = new TreeMap<>();

    private int attempts;
    private Clock.@Nullable Timer timer;

    Question(Value request, Consumer<@Nullable UsedNumbers> answer) {
      this.request = request;
      this.answer = answer;
    }

    void send() {
      timer = clock.after(config.turnNanos() << Math.min(attempts++, DOUBLINGS_MAX), this::send);
      for (int replica = 1; replica <= config.processes() && timer != null; replica++) {
        int from = replica;
        if (!config.removed().contains(from)) {
          carrier.ask(from, request, bytes -> received(from, Reply.decode(bytes)));
        }
      }
    }

    private void received(int from, @Nullable Reply reply) {
      if (timer == null || reply == null || reply.kind() == Reply.Kind.LATER) {
        return;
      }
      replies.put(from, reply);
      if (Collections.frequency(replies.values(), reply) >= needed) {
        stop();
        if (reply.kind() == Reply.Kind.SUCCEEDED) {
          rejected.accept(reply);
        } else {
          answer.accept(UsedNumbers.of(reply));
        }
      }
    }

    void stop() {
      questions.remove(this);
      Objects.requireNonNull(timer).cancel();
      timer = null;
    }
  }
}
