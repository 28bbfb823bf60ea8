package org.remora.byzantine.log;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.Operation.Kind;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Answers client requests at one replica of the Byzantine log. The client's side is {@link
 * ByzantineClient}. A malformed or forged request is refused, and changes no state.
 */
final class Clients {
  private final Core core;

  /** By client, how many of its questions this replica is answering. */
  private final int[] reading;

  /** By client, the bytes of those questions. */
  private final long[] readingBytes;

  Clients(Core core) {
    this.core = core;
    reading = new int[core.log.clients() + 1];
    readingBytes = new long[reading.length];
  }

  /**
   * A client has sent a request.
   *
   * @param reply gets the {@link Reply}
   */
  void received(Value bytes, CompletableFuture<Value> reply) {
    Throwable end = core.end();
    if (end != null) {
      reply.completeExceptionally(Core.endOf(end));
      return;
    }
    Request request;
    try {
      request = Request.decode(bytes);
    } catch (MalformedValueException garbage) {
      reply.complete(Reply.refused("the request is malformed").encode());
      return;
    }
    String refusal = refusal(core.log, core.proofs, request);
    if (refusal != null) {
      reply.complete(Reply.refused(refusal).encode());
    } else if (request.number() == 0) {
      ask(request, reply);
    } else {
      core.requests.order(request, reply);
    }
  }

  /** The reason why a request is invalid; null if it is valid. */
  static @Nullable String refusal(ByzantineLog log, Proofs proofs, Request request) {
    int client = request.client() - log.processes();
    if (client < 1 || client > log.clients()) {
      return "the client number must be from 1 to " + log.clients() + ", not " + client;
    }
    if (request.command().length() > log.commandBytes()) {
      return "the request is too large: the limit is " + log.clientBytes() + " bytes";
    }
    Operation operation = Operation.decode(request.command());
    if (operation == null || request.number() < 0 || !isPossible(operation, request.number())) {
      return "the request is malformed";
    }
    boolean manages = operation.kind() == Kind.END || operation.kind() == Kind.FETCH;
    if (manages && client != log.administrator()) {
      return "only the administrator may close the log permanently or fetch its final state";
    }
    return proofs.isProven(request) ? null : "client " + client + " has not signed this request";
  }

  /** Whether an operation may have this number: 0 is for those that are not ordered in the log. */
  private static boolean isPossible(Operation operation, long number) {
    return switch (operation.kind()) {
      case QUESTION -> true;
      case COMMAND, END -> number > 0;
      case FETCH -> number == 0;
    };
  }

  private void ask(Request request, CompletableFuture<Value> reply) {
    Operation operation = Operation.decode(request.command());
    int client = request.client() - core.log.processes();
    if (operation == null
        || reading[client] >= ByzantineClient.REQUESTS_MAX
        || readingBytes[client] >= core.log.waitingBytes()) {
      reply.complete(Reply.LATER.encode());
      return;
    }
    if (operation.kind() == Kind.FETCH) {
      Value number = operation.content();
      Value part =
          number.length() == Integer.BYTES
              ? core.checkpoints.finalPart(new ValueReader(number).takeInt())
              : Value.EMPTY;
      reply.complete(new Reply(Reply.Kind.RESULT, part).encode());
      return;
    }
    int bytes = request.bytes();
    reading[client]++;
    readingBytes[client] += bytes;
    CompletableFuture<Value> found = new CompletableFuture<>();
    var unused =
        found.whenComplete(
            (result, thrown) -> {
              reading[client]--;
              readingBytes[client] -= bytes;
              // If the state machine has thrown or the log has ended, the client gets the same from
              // all replicas when it orders the question.
              reply.complete(
                  (thrown == null ? new Reply(Reply.Kind.RESULT, result) : Reply.LATER).encode());
            });
    core.reads.read(operation.content(), found);
  }
}
