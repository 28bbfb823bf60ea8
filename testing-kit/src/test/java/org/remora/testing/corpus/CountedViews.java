package org.remora.testing.corpus;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.testing.Behaviours;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.TrustedCounter;
import org.remora.testing.Worlds;

/**
 * One decision for n = 2f + 1 with trusted counters, in the manner of MinBFT [Veronese et al.
 * 2013]. Receivers take the messages of a sender in the order of its counter, and pass them on.
 */
record CountedViews(Flaw flaw) implements Program {
  enum Flaw {
    /** A new leader may propose any value. */
    NEW_VIEW_VALUE_UNCHECKED,
    /** Of two proposals of one view in a log, the later one counts. */
    LATEST_PREPARE_WINS,
    /** A view change may leave out messages of its sender. */
    LOG_WITH_HOLES,
    /** A vote counts although its sender has left the view before. */
    VOTE_AFTER_LEAVING,
    /** Messages are taken without those of lower numbers. */
    COUNTER_GAPS,
    NONE
  }

  enum Type {
    PREPARE,
    COMMIT,
    CHANGE,
    TIMEOUT
  }

  /**
   * A message.
   *
   * @param prepared in a COMMIT, the number of the proposal
   * @param attached in a PREPARE the view changes, and in a CHANGE the sender's log
   * @param last in a CHANGE, the last proposal that the sender has voted for
   */
  record Note(
      Type type,
      int from,
      long number,
      int view,
      Value value,
      long prepared,
      Value proof,
      List<Note> attached,
      @Nullable Note last) {
    Value statement() {
      return new ValueWriter()
          .putValue(Value.of(type.name()))
          .putInt(view)
          .putValue(value)
          .putLong(prepared)
          .toValue();
    }

    Note header() {
      return new Note(type, from, number, view, value, prepared, proof, List.of(), null);
    }

    List<Object> vote() {
      return List.of(type == Type.PREPARE ? number : prepared, value);
    }

    Value encode() {
      ValueWriter out =
          new ValueWriter()
              .putValue(Value.of(type.name()))
              .putInt(from)
              .putLong(number)
              .putInt(view)
              .putValue(value)
              .putLong(prepared)
              .putValue(proof)
              .putByte(attached.size());
      attached.forEach(each -> out.putValue(each.encode()));
      return out.putValue(last == null ? Value.EMPTY : last.encode()).toValue();
    }

    static @Nullable Note decode(Value bytes) {
      try {
        return take(bytes);
      } catch (MalformedValueException | IllegalArgumentException garbage) {
        return null;
      }
    }

    private static Note take(Value bytes) {
      ValueReader in = new ValueReader(bytes);
      return new Note(
          Type.valueOf(in.takeValue().toString()),
          in.takeInt(),
          in.takeLong(),
          in.takeInt(),
          in.takeValue(),
          in.takeLong(),
          in.takeValue(),
          IntStream.range(0, in.takeByte()).mapToObj(i -> take(in.takeValue())).toList(),
          Optional.of(in.takeValue())
              .filter(last -> last.length() > 0)
              .map(Note::take)
              .orElse(null));
    }

    @Override
    public String toString() {
      return (type + " p" + from + "#" + number + " view " + view + " " + value).strip();
    }
  }

  static Trial trial(Flaw flaw) {
    return Trial.of(() -> new CountedViews(flaw))
        .codec(Note::decode, Note::encode)
        .worlds(Worlds.of(3, 0).byzantine(Worlds.minority(), Behaviours.all()).adversarial(60))
        .require(Requirement.agreement(), Requirement.validity(), Requirement.termination())
        .eventsMax(20_000);
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    new Node(process, input, decide).start();
  }

  private final class Node {
    private final ProcessContext process;
    private final Value input;
    private final Consumer<Value> decide;
    private final Links links;
    private final TrustedCounter counter;
    private final int quorum;
    private final List<Note> log = new ArrayList<>();

    // By sender.
    private final Map<Integer, Map<Long, Note>> received = new HashMap<>();
    private final long[] taken;
    private final int[] leftFor;

    // By view.
    private final Map<Integer, Note> proposals = new HashMap<>();
    private final Map<Integer, Map<Integer, List<Object>>> votes = new HashMap<>();
    private final Map<Integer, Map<Integer, Note>> changes = new HashMap<>();
    private final Map<Integer, Map<Integer, Note>> timeouts = new HashMap<>();

    private int view;
    private int settled;
    private @Nullable Note last;

    Node(ProcessContext process, Value input, Consumer<Value> decide) {
      this.process = process;
      this.input = input;
      this.decide = decide;
      links = process.links(1, bytes -> String.valueOf(Note.decode(bytes)));
      counter = TrustedCounter.of(process);
      quorum = process.processes() / 2 + 1;
      taken = new long[process.processes() + 1];
      leftFor = new int[taken.length];
    }

    void start() {
      links.onReceive(
          (from, bytes) -> Optional.ofNullable(Note.decode(bytes)).ifPresent(this::receive));
      enter(1);
      if (process.self() == 1) {
        last = send(Type.PREPARE, input, 0, List.of());
      }
    }

    private static <K, V> Map<K, V> at(Map<Integer, Map<K, V>> maps, int key) {
      return maps.computeIfAbsent(key, any -> new TreeMap<>());
    }

    private int leader(int of) {
      return (of - 1) % process.processes() + 1;
    }

    private void enter(int next) {
      view = next;
      process
          .clock()
          .after(
              (12 * Clock.DELAY_NANOS) << Math.min(next - 1, 10),
              () -> {
                if (view == next && settled < next) {
                  send(Type.TIMEOUT, Value.EMPTY, 0, List.of());
                }
              });
    }

    private Note send(Type type, Value value, long prepared, List<Note> attached) {
      boolean counts = type != Type.TIMEOUT;
      int of = counts ? view : view + 1;
      Value statement =
          new Note(type, 0, 0, of, value, prepared, Value.EMPTY, attached, null).statement();
      Value proof = counts ? counter.certify(statement) : process.signer().sign(statement);
      Note note =
          new Note(
              type,
              process.self(),
              counts ? counter.last() : 0,
              of,
              value,
              prepared,
              proof,
              attached,
              type == Type.CHANGE ? last : null);
      if (counts) {
        log.add(note.header());
      }
      links.broadcast(note.encode());
      return note;
    }

    private boolean isCertified(Note note) {
      return note.view >= 1
          && note.type != Type.TIMEOUT
          && counter.verify(note.from, note.number, note.statement(), note.proof);
    }

    private boolean isProposal(Note note) {
      return isCertified(note)
          && note.type == Type.PREPARE
          && note.from == leader(note.view)
          && (note.view == 1
              || (note.attached.stream().allMatch(each -> each.view == note.view && isChange(each))
                  && note.attached.stream().map(Note::from).distinct().count() >= quorum
                  && (flaw == Flaw.NEW_VIEW_VALUE_UNCHECKED
                      || best(note.attached, note.value).equals(note.value))));
    }

    private boolean isChange(Note note) {
      if (!isCertified(note) || note.type != Type.CHANGE) {
        return false;
      }
      boolean isWhole = note.attached.size() == note.number - 1;
      Note highest = null;
      int count = 0;
      for (Note each : note.attached) {
        if (!isCertified(each)
            || each.from != note.from
            || (each.type != Type.CHANGE && each.view >= note.view)) {
          return false;
        }
        isWhole &= each.number == ++count;
        if (each.type != Type.CHANGE
            && (highest == null
                || each.view > highest.view
                || (flaw == Flaw.LATEST_PREPARE_WINS && each.view == highest.view))) {
          highest = each;
        }
      }
      return (isWhole || flaw == Flaw.LOG_WITH_HOLES)
          && (highest == null
              ? note.last == null
              : note.last != null
                  && note.last.view == highest.view
                  && isProposal(note.last)
                  && note.last.vote().equals(highest.vote()));
    }

    private static Value best(Collection<Note> all, Value otherwise) {
      return all.stream()
          .map(Note::last)
          .filter(Objects::nonNull)
          .max(Comparator.comparingInt(Note::view).thenComparingLong(note -> -note.number))
          .map(Note::value)
          .orElse(otherwise);
    }

    private void receive(Note note) {
      if (note.type == Type.TIMEOUT) {
        timedOut(note);
        return;
      }
      Map<Long, Note> known = at(received, note.from);
      if (known.containsKey(note.number)
          || !(note.type == Type.PREPARE
              ? isProposal(note)
              : note.type == Type.CHANGE ? isChange(note) : isCertified(note))) {
        return;
      }
      known.put(note.number, note);
      if (flaw == Flaw.COUNTER_GAPS) {
        take(note);
        return;
      }
      while (known.containsKey(taken[note.from] + 1)) {
        take(known.get(++taken[note.from]));
      }
    }

    private void timedOut(Note note) {
      if (note.view > view
          && process.signer().verify(note.from, note.statement(), note.proof)
          && at(timeouts, note.view).putIfAbsent(note.from, note) == null) {
        passOn(note);
        if (at(timeouts, note.view).size() >= quorum) {
          enter(note.view);
          send(Type.CHANGE, Value.EMPTY, 0, List.copyOf(log));
          act();
        }
      }
    }

    private void passOn(Note note) {
      for (int to = 1; note.from != process.self() && to <= process.processes(); to++) {
        if (to != process.self() && to != note.from) {
          links.send(to, note.encode());
        }
      }
    }

    private void take(Note note) {
      passOn(note);
      if (note.type == Type.CHANGE) {
        leftFor[note.from] = Math.max(leftFor[note.from], note.view);
        at(changes, note.view).putIfAbsent(note.from, note);
      } else {
        if (note.type == Type.PREPARE
            && proposals.putIfAbsent(note.view, note) == null
            && note.view > view) {
          enter(note.view);
        }
        if (leftFor[note.from] <= note.view || flaw == Flaw.VOTE_AFTER_LEAVING) {
          at(votes, note.view).putIfAbsent(note.from, note.vote());
        }
      }
      act();
    }

    private void act() {
      Note proposal = proposals.get(view);
      Collection<Note> all = at(changes, view).values();
      boolean hasVoted = last != null && last.view == view;
      if (!hasVoted && leader(view) == process.self() && all.size() >= quorum) {
        last = send(Type.PREPARE, best(all, input), 0, List.copyOf(all));
      } else if (!hasVoted && proposal != null) {
        last = proposal;
        send(Type.COMMIT, proposal.value, proposal.number, List.of());
      }
      if (proposal != null
          && Collections.frequency(at(votes, view).values(), proposal.vote()) >= quorum) {
        if (settled == 0) {
          decide.accept(proposal.value);
        }
        settled = view;
      }
    }
  }
}
