package org.remora.crash.log.state;

import java.util.Iterator;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.machine.Applier;
import org.remora.log.Origin;
import org.remora.log.internal.FeatureTable;
import org.remora.log.internal.OutcomeHash;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * Applies the contents of a stopped replica's store to a state machine, without a process. A store
 * holds only decided entries, so the result is a state that the log has had. The sessions decide
 * which commands count, as in {@link ReplicatedState}.
 */
public final class StoredState implements Archive.Recovery {
  private final Applier machine;
  private final LogRules rules;
  private final Sessions sessions;
  private final OutcomeHash hash = new OutcomeHash();
  private FeatureTable features = FeatureTable.EMPTY;

  /** The outcomes of the present entry. */
  private ValueWriter outcomes = new ValueWriter();

  /** Begins with a machine in its initial state, and the settings that the log began with. */
  public StoredState(StateMachine machine, LogSettings settings) {
    this(machine, settings, LogRules.KEPT);
  }

  StoredState(StateMachine machine, LogSettings settings, LogRules rules) {
    this.rules = rules;
    this.machine = new Applier(machine);
    sessions = new Sessions(settings);
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    features = SnapshotCodec.decode(parts.next(), sessions, Release.CURRENT).features();
    machine.restore(parts, false);
  }

  @Override
  public void record(long number, Value record) {
    Outcomes.Stored stored = Outcomes.Stored.decode(record);
    outcomes = new ValueWriter();
    for (Command command : Command.decodeAll(stored.batch())) {
      if (command.kind() == Command.Kind.OPEN) {
        sessions.open(command.session(), ended -> {});
      } else if (command.kind() == Command.Kind.FEATURE) {
        features = features.with(command.payload().asText(), number, Release.CURRENT);
        machine.switchedOn(command.payload().asText(), number);
      } else if (command.kind() != Command.Kind.MEMORIES) {
        inSession(number, command);
      }
    }
    if (rules.checksReplay()
        && stored.hashes().length() > 0
        && !stored.hashes().equals(outcomes.toValue())) {
      throw new IllegalStateException(
          "entry " + number + " had other results at the replica; use the program that it ran");
    }
  }

  private void inSession(long index, Command command) {
    Sessions.Session session = sessions.use(command.session());
    if (session == null
        || !sessions.accepts(session, command)
        || session.isOvertakenBy(command)
        || session.lacksRoomFor(command)) {
      return;
    }
    // Safety: the log may hold a command twice, and the replicas have applied it once.
    if (!session.isDone(command.sequence()) || !rules.deduplicates()) {
      apply(index, command, session);
    }
    sessions.limitResults(machine.keptResultBytesMax(), features, ended -> {});
  }

  private void apply(long index, Command command, Sessions.Session session) {
    try {
      // The log's own commands answer with a word. Only its size matters here.
      Value result =
          command.kind().applies()
              ? machine.apply(Origin.TRUSTED, index, command.payload())
              : Value.ofWord(0);
      session.done(command.sequence(), result, false);
      if (command.kind().applies()) {
        outcomes.putInt(hash.of(result));
      }
    } catch (Throwable thrown) { // the command has failed at the replicas too, and its sender knows
      if (Thrown.isOfThisJvm(thrown)) {
        throw thrown;
      }
      session.done(command.sequence(), Value.EMPTY, true);
      outcomes.putInt(OutcomeHash.FAILED);
    }
  }
}
