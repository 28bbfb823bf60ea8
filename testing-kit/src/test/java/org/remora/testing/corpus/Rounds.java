package org.remora.testing.corpus;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** Agreement in the manner of QBFT: rounds, timers, signed JSON records and certificates. */
final class Rounds implements Program {
  enum Flaw {
    /** The votes of a certificate are counted, not their signers. */
    ONE_SIGNER_FILLS_CERTIFICATE,
    /** A proposal need not have the value of the best certificate in its proof. */
    PROPOSAL_IGNORES_CERTIFICATE,
    /** The round of a proposal indexes a table before its sign is checked. */
    NEGATIVE_ROUND,
    /** A process joins a round that one process wants, not f + 1. */
    ONE_VOICE_CHANGES_ROUND,
    NONE
  }

  private static final int PROPOSE = 1;
  private static final int PREPARE = 2;
  private static final int COMMIT = 3;
  private static final int CHANGE = 4;
  private static final List<String> TYPES = List.of("propose", "prepare", "commit", "change");
  private static final ObjectMapper JSON = JsonMapper.builderWithJackson2Defaults().build();
  private static final long TIMEOUT = 10 * Clock.DELAY_NANOS;

  /** A message. The signature covers all fields but the proof. */
  @SuppressWarnings("ArrayRecordComponent") // Jackson writes an array of bytes in Base64
  record Msg(
      int type, int from, int round, String value, int prepared, byte[] sig, List<Msg> proof) {
    Value statement() {
      return Value.of(type + "|" + from + "|" + round + "|" + value + "|" + prepared);
    }
  }

  private record Topic(int type, int round, String value) {}

  private final Flaw flaw;

  /** Saves time: a broadcast is parsed once for all its receivers. */
  private final Map<Value, Optional<Msg>> parsed = new HashMap<>();

  Rounds(Flaw flaw) {
    this.flaw = flaw;
  }

  static Trial trial(Flaw flaw) {
    return Trial.of(() -> new Rounds(flaw))
        .worlds(Worlds.of(4, 0).byzantine(n -> (n - 1) / 3, Behaviours.all()).adversarial(60))
        .require(Requirement.agreement(), Requirement.validity(), Requirement.termination())
        .eventsMax(20_000);
  }

  @Override
  public List<Region> regions(int n, int m) {
    return List.of();
  }

  @Override
  public List<Integer> channels() {
    return List.of(1);
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    new Node(process, input.asText(), decide).start();
  }

  static Value encode(Msg m) {
    return Value.of(JSON.writeValueAsBytes(m));
  }

  static Optional<Msg> decode(Value bytes) {
    try {
      return Optional.ofNullable(JSON.readValue(bytes.toBytes(), Msg.class)).filter(Rounds::whole);
    } catch (RuntimeException garbage) {
      return Optional.empty();
    }
  }

  private static boolean whole(@Nullable Msg m) {
    return m != null
        && m.value != null
        && m.sig != null
        && m.proof != null
        && m.proof.stream().allMatch(Rounds::whole);
  }

  private static String text(Value bytes) {
    Msg m = decode(bytes).orElseThrow();
    return TYPES.get(m.type - 1) + " r" + m.round + " " + m.value;
  }

  private static Msg best(List<Msg> changes) {
    return Collections.max(changes, Comparator.comparingInt(Msg::prepared));
  }

  private static long signers(List<Msg> proof) {
    return proof.stream().map(Msg::from).distinct().count();
  }

  private final class Node {
    private final ProcessContext process;
    private final String input;
    private final Consumer<Value> decide;
    private final Links links;
    private final int n;
    private final int quorum;
    private final Map<Topic, Map<Integer, Msg>> votes = new HashMap<>();

    /** The highest round that each process has asked for. */
    private final int[] wanted;

    private int round;
    private int acceptedRound;
    private int proposedRound;
    private int preparedRound;
    private String preparedValue = "";
    private List<Msg> certificate = List.of();
    private Clock.@Nullable Timer timer;
    private boolean decided;

    Node(ProcessContext process, String input, Consumer<Value> decide) {
      this.process = process;
      this.input = input;
      this.decide = decide;
      n = process.processes();
      quorum = (2 * n + 2) / 3;
      wanted = new int[n];
      links = process.links(1, Rounds::text);
    }

    void start() {
      links.onReceive(
          (from, bytes) -> parsed.computeIfAbsent(bytes, Rounds::decode).ifPresent(this::receive));
      enter(1);
      startTimer();
      if (leader(1) == process.self()) {
        send(PROPOSE, input, 0, List.of());
      }
    }

    private void receive(Msg m) {
      if (!authentic(m)) {
        return;
      }
      // No entry is negative: the look-up stands for one in a table of validators by round.
      if (flaw == Flaw.NEGATIVE_ROUND && m.type == PROPOSE && wanted[m.round % n] < 0) {
        return;
      }
      if (m.round < 1) {
        return;
      }
      switch (m.type) {
        case PROPOSE -> onProposal(m);
        case PREPARE, COMMIT -> onVote(m);
        case CHANGE -> onChange(m);
        default -> {}
      }
    }

    private void onProposal(Msg m) {
      if (m.from == leader(m.round)
          && m.round >= round
          && m.round > acceptedRound
          && justified(m)) {
        if (m.round > round) {
          enter(m.round);
        }
        acceptedRound = round;
        startTimer();
        send(PREPARE, m.value, 0, List.of());
      }
    }

    private void onVote(Msg m) {
      Map<Integer, Msg> same = votes(m.type, m.round, m.value);
      same.put(m.from, m);
      if (same.size() < quorum) {
        return;
      }
      if (m.type == PREPARE && m.round == round && preparedRound < round) {
        preparedRound = round;
        preparedValue = m.value;
        certificate = List.copyOf(same.values());
        send(COMMIT, m.value, 0, List.of());
      } else if (m.type == COMMIT && !decided) {
        decided = true;
        decide.accept(Value.of(m.value));
      }
    }

    private void onChange(Msg m) {
      if (!validChange(m)) {
        return;
      }
      votes(CHANGE, m.round, "").put(m.from, m);
      wanted[m.from - 1] = Math.max(wanted[m.from - 1], m.round);
      int joined = flaw == Flaw.ONE_VOICE_CHANGES_ROUND ? m.round : wantedBy((n - 1) / 3 + 1);
      if (joined > round) {
        change(joined);
      }
      if (wantedBy(quorum) >= round) {
        startTimer();
      }
      List<Msg> changes = List.copyOf(votes(CHANGE, round, "").values());
      if (leader(round) == process.self() && proposedRound < round && changes.size() >= quorum) {
        proposedRound = round;
        Msg best = best(changes);
        send(PROPOSE, best.prepared == 0 ? input : best.value, 0, changes);
      }
    }

    /** The highest round that this many processes have reached. */
    private int wantedBy(int processes) {
      return Arrays.stream(wanted).sorted().toArray()[n - processes];
    }

    private boolean validChange(Msg m) {
      if (m.prepared == 0) {
        return true;
      }
      if (m.prepared < 0 || m.prepared >= m.round) {
        return false;
      }
      for (Msg vote : m.proof) {
        if (vote.type != PREPARE
            || vote.round != m.prepared
            || !authentic(vote)
            || !vote.value.equals(m.value)) {
          return false;
        }
      }
      long count = flaw == Flaw.ONE_SIGNER_FILLS_CERTIFICATE ? m.proof.size() : signers(m.proof);
      return count >= quorum;
    }

    private boolean justified(Msg m) {
      if (m.round == 1) {
        return true;
      }
      for (Msg change : m.proof) {
        if (change.type != CHANGE
            || change.round != m.round
            || !validChange(change)
            || !authentic(change)) {
          return false;
        }
      }
      if (signers(m.proof) < quorum) {
        return false;
      }
      Msg best = best(m.proof);
      return flaw == Flaw.PROPOSAL_IGNORES_CERTIFICATE
          || best.prepared == 0
          || best.value.equals(m.value);
    }

    private boolean authentic(Msg m) {
      return m.from >= 1
          && m.from <= n
          && process.signer().verify(m.from, m.statement(), Value.of(m.sig));
    }

    private void change(int next) {
      enter(next);
      send(CHANGE, preparedValue, preparedRound, certificate);
    }

    private void enter(int next) {
      round = next;
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }

    private void startTimer() {
      if (timer == null) {
        long timeout = TIMEOUT << Math.max(0, Math.min(round - 1, 16));
        timer = process.clock().after(timeout, () -> change(round + 1));
      }
    }

    private void send(int type, String value, int prepared, List<Msg> proof) {
      Msg unsigned = new Msg(type, process.self(), round, value, prepared, new byte[0], proof);
      byte[] sig = process.signer().sign(unsigned.statement()).toBytes();
      links.broadcast(encode(new Msg(type, process.self(), round, value, prepared, sig, proof)));
    }

    private int leader(int ofRound) {
      return (ofRound - 1) % n + 1;
    }

    private Map<Integer, Msg> votes(int type, int ofRound, String value) {
      return votes.computeIfAbsent(new Topic(type, ofRound, value), any -> new TreeMap<>());
    }
  }
}
