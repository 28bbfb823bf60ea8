package org.remora.group.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.Audit;
import org.remora.group.config.Credentials;
import org.remora.group.config.GroupFile;
import org.remora.group.config.SignedRights;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.socket.ClientIdentity.Role;

/** Lets through the calls of typed clients and learners that their roles permit. Thread-safe. */
public final class GuestRights
    implements BiFunction<ClientIdentity, Value, CompletableFuture<Value>> {
  private final GroupFile group;
  private final int replica;
  private final @Nullable SignedRights signed;
  private final Function<Value, CompletableFuture<Value>> answers;

  /** That of the token which all clients may share; empty under TLS. */
  private final String sharedId;

  /** Guards the answers of a replica. */
  public GuestRights(
      GroupFile group,
      int replica,
      StateMachine machine,
      Function<Value, CompletableFuture<Value>> answers) {
    signed = group.toleratesLies() ? new SignedRights(group, replica, machine) : null;
    this.group = group;
    this.replica = replica;
    this.answers = answers;
    sharedId = group.credentials().sharedTokenId().orElse("");
  }

  @Override
  public CompletableFuture<Value> apply(ClientIdentity client, Value call) {
    Credentials credentials = group.credentials();
    String refusal =
        credentials.revocations().test(client.id().isEmpty() ? sharedId : client.id())
            ? "the credential of " + client + " is revoked"
            : refusal(client, call);
    if (refusal.isEmpty()) {
      return answers.apply(call);
    }
    Audit.refused("replica " + replica, client, refusal);
    return Calls.isCall(call)
        ? CompletableFuture.completedFuture(Calls.answer(Calls.DENIED, Value.of(refusal)))
        : Reception.noAnswer();
  }

  private String refusal(ClientIdentity client, Value call) {
    Role needed = needs(client, call);
    return !client.prefix().isEmpty()
        ? client + " has a prefix, so it may use only the store's HTTP port"
        : client.role().includes(needed) ? "" : client + " lacks the role " + needed;
  }

  private Role needs(ClientIdentity client, Value call) {
    int kind = Calls.isCall(call) ? call.byteAt(Calls.MARK.length()) : Calls.SIGNED;
    if (kind != Calls.SIGNED || signed == null) {
      return kind == Calls.OPEN || kind == Calls.APPEND ? Role.WRITER : Role.READER;
    }
    int from = Calls.isCall(call) ? Calls.HEADER_BYTES : 0;
    return signed.of(client, call.slice(from, call.length() - from)).role();
  }
}
