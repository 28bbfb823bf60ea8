package org.remora.group.service;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.remora.group.Context;
import org.remora.group.Service;
import org.remora.group.codec.Codec;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;
import org.slf4j.LoggerFactory;

/** Carries out the chosen {@link Proposal}: it founds, restores or migrates the service. */
final class Upgrades {
  /** Real time also under a seed, so that a migration that reads the clock gets another value. */
  private static final long TRIAL_PAUSE_NANOS = 2_000_000;

  /** Why the last switch has failed; else empty. Not replicated. */
  String failure = "";

  private final ServiceCore core;

  Upgrades(ServiceCore core) {
    this.core = core;
  }

  /** Outside a group nobody votes, so the service runs its own version. */
  void runOwnVersionIfAlone() {
    Program program = core.program;
    if (!core.hasJoined && !core.frame.begun && !core.agreed.isOwn() && program.needsAgreement()) {
      var _ = run(Proposal.of(program, Value.EMPTY, Value.EMPTY), false);
    }
  }

  /** Takes a part of a proposal, and returns the result of its command. */
  Value add(Value encoded, long index) {
    int votes = core.frame.proposals.votes.size(); // The last part clears them.
    ProposalVotes.Part whole = core.frame.proposals.add(encoded, core.voters);
    if (whole == null) {
      return Value.EMPTY;
    }
    if (whole.kind() == ProposalVotes.Part.CLEAR) {
      if (!whole.equals(ProposalVotes.Part.clear(core.program))) {
        throw new LinkageError(
            core.program.isInDatabase()
                ? "the group restores a state on the heap, but this member's service has a database"
                : "the group restores a database, but this member's service has none");
      }
      core.frame.partial = true;
      // A switch must not run on a part of the data.
      core.frame.proposals.votes.values().removeIf(vote -> !core.frame.admits(vote.kind()));
      core.state.clear();
      return Value.EMPTY;
    }
    if (whole.kind() == ProposalVotes.Part.LOAD) {
      boolean isLoaded = attemptLoad(() -> core.state.load(whole.content()));
      if (!isLoaded) {
        core.frame.proposals.clear(); // The group must not begin without this part.
      }
      return isLoaded ? Value.EMPTY : CommandRunner.FAILED;
    }
    // No replay runs a migration again, so a later program can mend one that has failed.
    core.wantsSnapshot = true;
    Proposal chosen = Proposal.decode(whole.content());
    core.frame.outcome.clear();
    if (core.frame.rules.reportsOutcomes()
        && chosen.snapshot().length() == 0
        && chosen.version() != core.frame.version) {
      core.frame.outcome.begin(index, votes);
    }
    if (!attempt(chosen, false)) {
      return CommandRunner.FAILED;
    }
    core.frame.size.dueAfter = core.frame.rules.limitsState() ? index : 0;
    return Value.EMPTY;
  }

  /** Tries the migrations without a trace, so that a member does not vote for a faulty one. */
  boolean canRun(Proposal own) {
    return attempt(own, true);
  }

  /**
   * Tries a part of a backup's data. In the log, the database's failure would stop all replicas.
   */
  boolean canLoad(Value part) {
    return attemptLoad(() -> core.state.tryLoad(part));
  }

  private boolean attemptLoad(Runnable work) {
    return attempt("the backup cannot be loaded", "Restore another one", work);
  }

  private boolean attempt(Proposal chosen, boolean isTrial) {
    return attempt(
        "the migration to version " + chosen.version() + " has failed, and changed nothing",
        "Restart each upgraded member with a corrected or the former program"
            // A replica that lags applies the switch with its own program.
            + (isTrial ? "" : ", after all replicas and learners have caught up with this one"),
        () -> {
          Outcome first = run(chosen, isTrial);
          if (isTrial && first.hasMigrated) {
            checkRepeat(first, chosen);
          }
        });
  }

  /** The frame and the encoded state after a proposal. */
  private record Outcome(Frame frame, Value state, boolean hasMigrated) {}

  /** At the switch, such a migration would make all replicas differ. */
  private void checkRepeat(Outcome first, Proposal own) {
    LockSupport.parkNanos(TRIAL_PAUSE_NANOS);
    Outcome second = run(own, true);
    boolean isStateSame = first.state.equals(second.state);
    if (!isStateSame || !first.frame.prefix().equals(second.frame.prefix())) {
      throw new IllegalStateException(
          "two trials differ in "
              + (isStateSame
                  ? "a timer or an event"
                  : core.program.schema().difference(first.state, second.state))
              + "; take the time and random numbers from the Context");
    }
  }

  private boolean attempt(String problem, String cure, Runnable work) {
    try {
      work.run();
      failure = "";
      return true;
    } catch (Throwable thrown) {
      if (Thrown.isOfThisJvm(thrown)) {
        throw thrown;
      }
      failure = problem + ": " + Codec.printable(Thrown.text(thrown)) + ". " + cure;
      LoggerFactory.getLogger(Service.class).error("{}", failure, thrown);
      return false;
    }
  }

  /** Works on a copy of the frame, which is installed only if all migrations succeed. */
  private Outcome run(Proposal chosen, boolean isTrial) {
    Program program = core.program;
    Frame next = Frame.of(core.frame.prefix());
    boolean replaces = chosen.snapshot().length() > 0;
    if (replaces) {
      next.continuing(Frame.of(chosen.snapshot())).backup = chosen.backup();
      next.partial = false;
    }
    int from = next.version;
    // The log may have had commands before BEGIN. So the group stays open for a backup only if a
    // founding state has replaced whatever they did.
    next.blank &= replaces || next.founded;
    next.founded = true;
    next.version = chosen.version();
    next.shape = chosen.shape();
    Agreed then = Agreed.of(program, next, core.voters);
    next.timers
        .commands()
        .forEach(command -> decode(replaces && !isTrial, () -> program.schema().decode(command)));
    next.events.open(then, isTrial || replaces ? null : core.subscribers);
    List<Consumer<Object>> steps = new ArrayList<>();
    if (from != next.version) {
      program
          .migrations()
          .subMap(from, false, next.version, true)
          .forEach((version, step) -> steps.add(step(next, then, ++next.position, version, step)));
    }
    Value state =
        core.state.migrate(
            new ApplicationState.Migration(
                next,
                replaces ? Frame.stateOf(chosen.snapshot()) : null,
                steps,
                core.agreed.schema(),
                then.schema(),
                isTrial));
    if (isTrial) {
      next.timers.commands().forEach(command -> checkTimer(then, command));
    } else {
      core.install(next, then);
    }
    return new Outcome(next, state, !steps.isEmpty());
  }

  /**
   * Decodes a part of a state. If the group began with it, a failure must stop the replica: it
   * would otherwise go on without the data of the voters, which could read it.
   */
  static <T> T decode(boolean hasGroupBegunWithIt, Supplier<T> part) {
    try {
      return part.get();
    } catch (IllegalArgumentException unreadable) {
      if (!hasGroupBegunWithIt) {
        throw unreadable;
      }
      throw new LinkageError(
          "this program cannot read the state with which the group began: "
              + unreadable.getMessage()
              + ". Start the former program until this member has caught up",
          unreadable);
    }
  }

  private static void checkTimer(Agreed then, Value command) {
    String removed = then.unknownIn(command);
    if (removed != null) {
      throw new IllegalStateException(
          removed + " is removed, so the migration must cancel its timers");
    }
  }

  private static Consumer<Object> step(
      Frame next, Agreed then, long position, int version, BiConsumer<Object, Context> migration) {
    return state -> {
      next.position = position;
      CommandContext context = new CommandContext(next, then, Origin.TRUSTED, version);
      migration.accept(state, context);
      context.end(true);
    };
  }
}
