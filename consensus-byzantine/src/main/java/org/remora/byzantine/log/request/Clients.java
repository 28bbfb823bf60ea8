package org.remora.byzantine.log.request;

import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Operation.Kind;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Answers client requests at one replica of the Byzantine log. The client's side is {@code
 * ByzantineClient}. A malformed or forged request is refused, and changes no state.
 */
public final class Clients {
  private final Config config;
  private final Proofs proofs;
  private final Status status;
  private final RequestPool requests;
  private final Reads reads;
  private final IntFunction<Value> finalParts;

  /** By client, how many of its questions this replica is answering. */
  private final int[] reading;

  /** By client, the bytes of those questions. */
  private final long[] readingBytes;

  /**
   * The service for the clients at one replica.
   *
   * @param finalParts supplies the parts of the final state by number; empty if there is no such
   *     part
   */
  public Clients(
      Context context, RequestPool requests, Reads reads, IntFunction<Value> finalParts) {
    config = context.config();
    proofs = context.proofs();
    status = context.status();
    this.requests = requests;
    this.reads = reads;
    this.finalParts = finalParts;
    reading = new int[config.clients() + 1];
    readingBytes = new long[reading.length];
  }

  /**
   * A client has sent a request.
   *
   * @param reply gets the {@link Reply}
   */
  public void received(Value bytes, CompletableFuture<Value> reply) {
    Throwable end = status.failure();
    if (end != null) {
      reply.completeExceptionally(Status.stopped(end));
      return;
    }
    Request request;
    try {
      request = Request.decode(bytes);
    } catch (MalformedValueException garbage) {
      reply.complete(Reply.refused("the request is malformed").encode());
      return;
    }
    String refusal = refusal(config, proofs, request);
    if (refusal != null) {
      reply.complete(Reply.refused(refusal).encode());
    } else if (request.number() == 0) {
      ask(request, reply);
    } else {
      requests.order(request, reply);
    }
  }

  /** The reason why a request is invalid; null if it is valid. */
  public static @Nullable String refusal(Config config, Proofs proofs, Request request) {
    int client = request.client() - config.processes();
    if (client < 1 || client > config.clients()) {
      return "the client number must be from 1 to " + config.clients() + ", not " + client;
    }
    if (request.command().length() > config.commandBytes()) {
      return "the request is too large: the limit is " + config.clientBytes() + " bytes";
    }
    Operation operation = Operation.decode(request.command());
    if (operation == null || request.number() < 0 || !isPossible(operation, request.number())) {
      return "the request is malformed";
    }
    boolean manages = operation.kind() == Kind.END || operation.kind() == Kind.FETCH;
    if (manages && client != config.administrator()) {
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
    int client = request.client() - config.processes();
    if (operation == null
        || reading[client] >= Request.UNANSWERED_MAX
        || readingBytes[client] >= config.waitingBytes()) {
      reply.complete(Reply.LATER.encode());
      return;
    }
    if (operation.kind() == Kind.FETCH) {
      Value number = operation.content();
      Value part =
          number.length() == Integer.BYTES
              ? finalParts.apply(new ValueReader(number).takeInt())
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
    reads.read(operation.content(), found);
  }
}
