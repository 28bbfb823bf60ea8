package org.remora.group.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.Audit;
import org.remora.group.config.Credentials;
import org.remora.group.config.GroupFile;
import org.remora.group.config.SignedRights;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.socket.ClientIdentity.Role;

/** Lets through the calls of typed clients and learners that their roles permit. Thread-safe. */
public sealed class GuestRights
    implements BiFunction<ClientIdentity, Value, CompletableFuture<Value>> {
  private final GroupFile group;
  private final Audit audit;
  private final Function<Value, CompletableFuture<Value>> answers;

  /** That of the token which all clients may share; empty under TLS. */
  private final String sharedId;

  /** Guards the answers of a replica of the crash log. */
  public GuestRights(
      GroupFile group, int replica, Function<Value, CompletableFuture<Value>> answers) {

    this.group = group;
    audit = new Audit("replica " + replica);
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
    audit.refused(client, refusal);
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

  Role needs(ClientIdentity client, Value call) {
    int kind = kindOf(call);
    return kind == Calls.OPEN || kind == Calls.APPEND ? Role.WRITER : Role.READER;
  }

  private static int kindOf(Value call) {
    return Calls.isCall(call) ? call.byteAt(Calls.MARK.length()) : Calls.SIGNED;
  }

  /** On the Byzantine log, the role for a signed request depends on its contents. */
  public static final class Signed extends GuestRights {
    private final SignedRights rights;

    /** Guards the answers of a replica. */
    public Signed(
        GroupFile group,
        int replica,
        StateMachine machine,
        Function<Value, CompletableFuture<Value>> answers) {
      super(group, replica, answers);
      rights = new SignedRights(group, replica, machine);
    }

    @Override
    Role needs(ClientIdentity client, Value call) {
      if (kindOf(call) != Calls.SIGNED) {
        return super.needs(client, call);
      }
      int from = Calls.isCall(call) ? Calls.HEADER_BYTES : 0;
      return rights.of(client, call.slice(from, call.length() - from)).role();
    }
  }
}
