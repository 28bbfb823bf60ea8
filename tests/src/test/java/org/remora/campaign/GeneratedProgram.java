package org.remora.campaign;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;
import org.remora.group.Subscription;

/**
 * A till whose source {@link ProgramPair} has generated. Each payment has seven cents, so each
 * answer is a pair of a count and seven times that.
 *
 * @param <S> the type of its state
 */
public interface GeneratedProgram<S> {
  Service<S> service();

  CompletableFuture<List<Long>> pay(ServiceAccess<S> till);

  CompletableFuture<List<Long>> show(ServiceAccess<S> till);

  /** The pair comes from the fields of a typed refusal. */
  CompletableFuture<List<Long>> deny(ServiceAccess<S> till);

  /** Sends a request that the group may lack: a new one, a removed one, or one that throws. */
  CompletableFuture<?> probe(ServiceAccess<S> till, int choice);

  Subscription subscribe(ServiceAccess<S> till, Consumer<List<Long>> listener);
}
