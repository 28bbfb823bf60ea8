package org.remora.campaign;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.group.EncodedAs;
import org.remora.group.Query;
import org.remora.group.Service;

/** The campaign's service. It notes each command and timer, so that a loss or a repeat shows. */
class Ledger {
  static final Class<?>[] FIRST = {
    Note.class,
    Expire.class,
    Plain.class,
    Refuse.class,
    Slip.class,
    Count.class,
    Notes.class,
    Bug.class,
    Noise.class
  };

  /** Has a typed refusal where the first program throws another exception. */
  static final Class<?>[] SECOND = {
    Note.class,
    Expire.class,
    Plain.class,
    RefuseTyped.class,
    Slip.class,
    Count.class,
    Notes.class,
    Bug.class,
    Noise.class
  };

  private static final List<Service<Ledger>> ON_HEAP =
      List.of(
          Service.of(Ledger::new, FIRST).withEvents(Noted.class),
          Service.of(Ledger::new, SECOND)
              .withEvents(Noted.class)
              .withRefusal(Refusal.class)
              .version(2, (Ledger ledger) -> ledger.migrations++));

  private static final List<Service<Ledger>> WITH_UNDO =
      ON_HEAP.stream().map(Service::withUndo).toList();

  /** The ids of the commands, in their order. A timer has the negative id of its command. */
  List<Long> notes = new ArrayList<>();

  /** Fills the state. */
  List<String> kept = new ArrayList<>();

  int migrations;

  /** Is 0, except after a {@link Bug}. */
  private int noise;

  static Service<Ledger> program(int version, boolean testsState) {
    return (testsState ? WITH_UNDO : ON_HEAP).get(version - 1);
  }

  /** The position counts the notes, from 1. */
  record Receipt(long position, long millis, int noise) {}

  /** Only the last event of a command has its id; the others have 0. */
  record Noted(long id, long millis, String filler) {}

  /** Sets a timer unless its delay is negative, and emits and keeps so many fillers. */
  record Note(long id, long delayMillis, int events, String filler, int keeps)
      implements Command.InContext<Ledger, Receipt> {
    @Override
    public Receipt applyTo(Ledger ledger, Context context) {
      if (delayMillis >= 0) {
        context.schedule("" + id, context.now().plusMillis(delayMillis), new Expire(id));
      }
      for (int event = 0; event < events; event++) {
        context.emit(new Noted(0, 0, filler));
      }
      ledger.kept.addAll(Collections.nCopies(keeps, filler));
      return ledger.note(id, context);
    }
  }

  record Expire(long id) implements Command.InContext<Ledger, Receipt> {
    @Override
    public Receipt applyTo(Ledger ledger, Context context) {
      return ledger.note(-id, context);
    }
  }

  private Receipt note(long id, Context context) {
    long now = context.now().toEpochMilli();
    context.emit(new Noted(id, now, ""));
    notes.add(id);
    return new Receipt(notes.size(), now, noise);
  }

  static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    Refusal(String message) {
      super(message);
    }
  }

  record Refuse() implements Command<Ledger, Long> {
    @Override
    public Long applyTo(Ledger ledger) {
      throw new IllegalStateException("refused");
    }
  }

  @EncodedAs("Refuse")
  record RefuseTyped() implements Command<Ledger, Long> {
    @Override
    public Long applyTo(Ledger ledger) {
      throw new Refusal("refused");
    }
  }

  /** Does all that a note does, and then fails. */
  record Slip(long id, boolean throwsItself) implements Command.InContext<Ledger, Receipt> {
    @Override
    public Receipt applyTo(Ledger ledger, Context context) {
      Receipt receipt = new Note(id, 0, 0, "", 0).applyTo(ledger, context);
      if (throwsItself) {
        throw new IllegalStateException("too late");
      }
      ledger.kept = new ArrayList<>(ledger.kept) {}; // No snapshot can hold a subclass.
      return receipt;
    }
  }

  /** Needs no context, and changes nothing. */
  record Plain() implements Command<Ledger, Long> {
    @Override
    public Long applyTo(Ledger ledger) {
      return 0L;
    }
  }

  record Count() implements Query<Ledger, Long> {
    @Override
    public Long answer(Ledger ledger) {
      return (long) ledger.notes.size();
    }
  }

  /** Changes the state of the one replica that answers. */
  record Bug() implements Query<Ledger, Integer> {
    @Override
    public Integer answer(Ledger ledger) {
      return ++ledger.noise;
    }
  }

  record Noise() implements Query<Ledger, Integer> {
    @Override
    public Integer answer(Ledger ledger) {
      return ledger.noise;
    }
  }

  record Contents(List<Long> notes, int migrations) {}

  record Notes() implements Query<Ledger, Contents> {
    @Override
    public Contents answer(Ledger ledger) {
      return new Contents(List.copyOf(ledger.notes), ledger.migrations);
    }
  }
}
