package org.remora.byzantine.log.spi;

import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.FinalState;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/** Starts replicas that lie, for tests. The artifact {@code remora-checking} implements it. */
public interface LiarProvider {
  /** The provider; empty without {@code remora-checking}. */
  static Optional<LiarProvider> find() {
    return ServiceLoader.load(LiarProvider.class, LiarProvider.class.getClassLoader()).findFirst();
  }

  /** The names of the behaviours, such as {@code lies-to-clients}. */
  List<String> behaviours();

  /**
   * Starts a liar in place of a correct replica.
   *
   * @param behaviour one of {@link #behaviours}
   * @param twin makes the state machine of a second replica
   * @param beginning the final state of the log's predecessor; null if it has none
   */
  Started join(
      String behaviour,
      ByzantineLog log,
      ProcessContext process,
      StateMachine machine,
      Supplier<? extends StateMachine> twin,
      @Nullable FinalState beginning,
      Archive archive);

  /**
   * A liar that runs.
   *
   * @param answers takes the place of {@link ByzantineReplica#answer}
   * @param replicas one or two; the first has the machine and the archive
   */
  record Started(
      Function<Value, CompletableFuture<Value>> answers, List<ByzantineReplica> replicas) {}
}
