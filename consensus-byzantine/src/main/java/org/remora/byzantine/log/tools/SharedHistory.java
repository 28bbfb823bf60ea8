package org.remora.byzantine.log.tools;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.disk.StoredHistories;
import org.remora.byzantine.log.disk.StoredHistories.Link;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/**
 * Rebuilds the state of a stopped log from the archives of its replicas, without the memories. It
 * trusts no single archive. Not thread-safe.
 *
 * <pre>
 * begin with the newest state that n − f replicas have signed
 * while f + 1 archives hold the same next entry: take it
 * </pre>
 *
 * <p>An entry needs no note that it is decided. The f + 1 actives store it before they sign it, but
 * no answer waits for the note. One of f + 1 archives is a correct replica's, which has checked the
 * signatures of the entry's requests.
 *
 * <p>Only the memories knew exactly which entries were decided. So the result may include commands
 * that were never answered. It lacks an answered command if a leader has decided that alone, or if
 * a liar or a lost disk withholds it. A correct replica's archive then has {@linkplain Holding#more
 * more}.
 */
public final class SharedHistory {
  private final ByzantineLog log;
  private final Signer signer;
  private final Proofs proofs;
  private final List<Source> sources = new ArrayList<>();

  /**
   * The contents of one archive, compared with the shared history. A liar may have invented them.
   *
   * @param replica the replica that it names
   * @param last its highest entry
   * @param more the number of its entries that the shared history lacks
   * @param moreDecided how many of those have a note that they are decided
   */
  public record Holding(int replica, long last, long more, long moreDecided) {}

  /**
   * The outcome of {@link #applyTo}.
   *
   * @param entry the last entry that the state includes
   * @param hasSuccessor whether the log has ended there. Its successor may have later commands
   * @param holdings of the added archives, in their order
   */
  public record Result(long entry, boolean hasSuccessor, List<Holding> holdings) {}

  /** {@code newest} leads to the entry that was written last. */
  private record Source(
      Consumer<Archive.Recovery> archive,
      StoredHistories stored,
      Set<Link> possible,
      Set<Link> newest) {
    boolean hasDecided(Link link) {
      return link.index() <= stored.decided().index() && possible.contains(link);
    }
  }

  /** Has no archive yet. {@code signer} verifies the signatures of the log, and signs nothing. */
  public SharedHistory(ByzantineLog log, Signer signer) {
    this.log = log;
    this.signer = signer;
    proofs = log.verifier(signer);
  }

  /**
   * Reads the archive of one replica. Add only one from each machine: a liar can make up any.
   *
   * @param archive hands over the same contents at every call
   * @throws MalformedValueException if it is empty, forged, or of another log. It is not added then
   */
  public void add(Consumer<Archive.Recovery> archive) {
    StoredHistories stored = new StoredHistories(proofs, chunk -> {}, (link, entry) -> {});
    archive.accept(stored);
    if (!log.replicas().contains(stored.replica())) {
      throw new MalformedValueException("it is empty, or names no replica of this log");
    }
    List<Link> possible = stored.possible();
    List<Link> newest = stored.pathTo(possible.get(possible.size() - 1));
    sources.add(
        new Source(archive, stored, new LinkedHashSet<>(possible), new LinkedHashSet<>(newest)));
  }

  /**
   * Brings a state machine to the end of the shared history.
   *
   * @param machine as at the replicas, in its initial state
   * @param beginning the final state of the log's predecessor; null if it has none
   * @throws IllegalStateException with the archives of fewer than f + 1 replicas, if one has
   *     changed, or if a typed service refuses all commands
   * @throws IllegalArgumentException if the log does not begin with this state
   */
  public Result applyTo(StateMachine machine, @Nullable FinalState beginning) {
    if (beginning == null
        ? log.predecessor().length() > 0
        : !beginning.names(log.name(signer.group()))) {
      throw new IllegalArgumentException(
          "the final state of this log's predecessor is missing or wrong");
    }
    long usable = replicas(source -> true);
    if (usable <= log.faults()) {
      throw new IllegalStateException(
          "the stores of "
              + (log.faults() + 1)
              + " different replicas are needed, but only "
              + usable
              + " can be used");
    }
    Source first =
        Collections.max(sources, Comparator.comparingLong(source -> source.stored.base().index()));
    Link base = first.stored.base();
    Set<Link> shared = sharedAfter(base);
    RequestExecutor executor =
        new RequestExecutor(
            log.config(),
            ByzantineLogRules.KEPT,
            signer,
            proofs.signatures(),
            machine,
            new Unanswered());
    executor.begin();
    if (base.index() > 0) {
      executor.restore(stateOf(first));
    } else if (beginning != null) {
      executor.succeed(beginning.state());
    }
    if (!shared.isEmpty()) {
      Source whole =
          sources.stream()
              .filter(each -> each.possible.containsAll(shared))
              .findFirst()
              .orElseThrow();
      whole.archive.accept(
          new StoredHistories(
              proofs,
              chunk -> {},
              (link, entry) -> {
                if (link.index() == executor.lastApplied() + 1 && shared.contains(link)) {
                  executor.apply(link.index(), entry);
                }
              }));
    }
    requireUnchanged(executor.lastApplied() == base.index() + shared.size());
    // A typed service refuses all commands that a wrapper, which hid it, has applied in such a log.
    if (base.index() == 0
        && beginning == null
        && !log.features().isEmpty()
        && executor.checks.hasRefusedAll()) {
      throw new IllegalStateException(
          "the service has refused every stored command, so the backup would be empty. If the"
              + " group ran with a wrapper around the service, give that wrapper instead");
    }
    return new Result(
        executor.lastApplied(),
        executor.successor() != null,
        sources.stream().map(source -> holding(source, base, shared)).toList());
  }

  /** Copies of one archive count once. */
  private long replicas(Predicate<Source> which) {
    return sources.stream().filter(which).map(source -> source.stored.replica()).distinct().count();
  }

  private Set<Link> sharedAfter(Link base) {
    // A new epoch may have dropped an entry that f + 1 archives hold. Its rival was written later.
    // A rival with f + 1 notes is decided, whatever a liar and a lagging replica wrote last.
    Comparator<Link> byRecency =
        Comparator.<Link, Boolean>comparing(
                link -> replicas(source -> source.hasDecided(link)) > log.faults())
            .thenComparingLong(link -> replicas(source -> source.newest.contains(link)));
    Map<Value, Link> next = new LinkedHashMap<>();
    sources.stream()
        .flatMap(source -> source.possible.stream())
        .filter(link -> replicas(source -> source.possible.contains(link)) > log.faults())
        .forEach(link -> next.merge(link.parent(), link, BinaryOperator.maxBy(byRecency)));
    Set<Link> shared = new LinkedHashSet<>();
    for (Link link = next.get(base.hash()); link != null; link = next.get(link.hash())) {
      shared.add(link);
    }
    return shared;
  }

  private Snapshot stateOf(Source source) {
    Snapshot.Builder chunks = new Snapshot.Builder(Archive.Staging.inMemory());
    StoredHistories again = new StoredHistories(proofs, chunks::add, (link, entry) -> {});
    source.archive.accept(again);
    requireUnchanged(again.base().equals(source.stored.base()));
    return chunks.build(again.base().index(), again.base().hash());
  }

  private static void requireUnchanged(boolean isUnchanged) {
    if (!isUnchanged) {
      throw new IllegalStateException("a store has changed while it was read");
    }
  }

  private static Holding holding(Source source, Link base, Set<Link> shared) {
    List<Link> more =
        source.possible.stream()
            .filter(link -> link.index() > base.index() && !shared.contains(link))
            .toList();
    return new Holding(
        source.stored.replica(),
        source.possible.stream().mapToLong(Link::index).max().orElseThrow(),
        more.size(),
        more.stream().filter(link -> link.index() <= source.stored.decided().index()).count());
  }

  /** No sender waits for these requests. */
  private static final class Unanswered implements RequestExecutor.Listener {
    @Override
    public void applied(Request request, Value result, @Nullable Throwable thrown) {}

    @Override
    public void closed() {}

    @Override
    public void failed(Throwable thrown) {
      throw new IllegalStateException("the state machine has failed: " + thrown, thrown);
    }
  }
}
