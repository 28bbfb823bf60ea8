package org.remora.verbs;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.remote.Operation;
import org.remora.memory.remote.RemoteMemory;

/**
 * The operations of one {@link VerbsConnection} that need the host's processor: definitions,
 * changes of permission, and questions for rights and keys. Runs on the event loop.
 */
final class HostRequests {
  /** Most requests in flight; fewer than the host's buffers, so that none waits for a buffer. */
  private static final int IN_FLIGHT_MAX = Mailbox.SLOTS / 2;

  private static final String MISMATCH =
      "the answer of the memory's host does not match the request";

  private final VerbsConnection connection;
  private final VerbsTransport transport;
  private final RemoteMemory client;
  private final Geometries regions;
  private final ByteBuffer out = ByteBuffer.allocate(HostMessages.BYTES_MAX);

  /** By ticket. */
  private final Map<Integer, VerbsOperation> inFlight = new HashMap<>();

  private final ArrayDeque<VerbsOperation> waiting = new ArrayDeque<>();
  private int tickets;

  /** Definitions in flight. The host answers them in order. */
  private final ArrayDeque<VerbsOperation> definitions = new ArrayDeque<>();

  HostRequests(
      VerbsConnection connection,
      VerbsTransport transport,
      RemoteMemory client,
      Geometries regions) {
    this.connection = connection;
    this.transport = transport;
    this.client = client;
    this.regions = regions;
  }

  /** The number of requests that are not sent yet. */
  int waiting() {
    return waiting.size();
  }

  /** Whether no answer can change the rights of this process. */
  boolean isIdle() {
    return inFlight.isEmpty();
  }

  /** Whether the host has yet to answer a request or a definition. */
  boolean awaitsAnswer() {
    return !inFlight.isEmpty() || !definitions.isEmpty();
  }

  void define(VerbsOperation definition) {
    definitions.add(definition);
    out.clear().put(HostMessages.DEFINE).putInt(regionOf(definition));
    connection.send(out.put(Objects.requireNonNull(definition.value).asBuffer()).flip());
  }

  /** Asks for a change, or for the present rights and keys if the operation is an access. */
  void ask(VerbsOperation operation) {
    if (inFlight.size() >= IN_FLIGHT_MAX) {
      waiting.add(operation);
      return;
    }
    int ticket = ++tickets == 0 ? ++tickets : tickets;
    inFlight.put(ticket, operation);
    Geometry known = regions.get(regionOf(operation));
    Geometry keyless = known != null && connection.mayAskForKeys(known) ? known : null;
    connection.send(HostMessages.putRequest(out.clear(), ticket, operation, keyless).flip());
  }

  /**
   * Reads a message of the host after its kind; returns what follows from it.
   *
   * @throws IllegalArgumentException if it is unknown, or answers another request
   */
  Runnable received(byte kind, ByteBuffer in) {
    if (kind == HostMessages.DEFINED) {
      int region = in.getInt();
      byte how = in.get();
      VerbsOperation definition = definitions.poll();
      if (definition == null || regionOf(definition) != region) {
        throw new IllegalArgumentException(MISMATCH);
      }
      return () -> defined(definition, how);
    }
    if (kind != HostMessages.TELL && kind != HostMessages.CHANGED) {
      throw new IllegalArgumentException("the memory's host sent an unknown kind of message");
    }
    int ticket = in.getInt();
    boolean changed = in.get() != 0;
    Geometry geometry = known(HostMessages.takeGeometry(in));
    VerbsOperation operation = inFlight.remove(ticket);
    regions.told(geometry, operation != null);
    if (operation == null) {
      return () -> {};
    }
    if ((kind == HostMessages.CHANGED) != operation.isChange()
        || geometry.region() != regionOf(operation)) {
      throw new IllegalArgumentException(MISMATCH);
    }
    return () -> answered(operation, changed, geometry);
  }

  /** Notes whether one of the two cards lacks atomic operations. */
  private Geometry known(Geometry told) {
    if (told.isPlain()) {
      transport.lacksAtomics(client.number());
    }
    return transport.supportsCompareAndSwap(client.number()) ? told : told.plain();
  }

  private void answered(VerbsOperation operation, boolean changed, Geometry geometry) {
    VerbsOperation next = waiting.poll();
    if (next != null) {
      ask(next);
    }
    if (operation.kind == Operation.Kind.WISH && changed) {
      client.ended(operation, Outcome.ACK, Value.BOTTOM, List.of(), geometry.epoch(), "");
    } else if (operation.isChange()) {
      connection.ended(operation, changed ? Outcome.ACK : Outcome.NAK);
    } else if (operation.isAllowed(geometry)) {
      connection.postLater(operation);
    } else {
      connection.ended(operation, Outcome.NAK);
    }
    connection.postWaiting();
  }

  private void defined(VerbsOperation definition, byte how) {
    if (how == HostMessages.DONE) {
      connection.ended(definition, Outcome.ACK);
    } else {
      client.definitionRefused(definition, how == HostMessages.DIFFERS, HostMessages.refusal(how));
    }
    connection.postWaiting();
  }

  private static int regionOf(VerbsOperation operation) {
    return Objects.requireNonNull(operation.region).id();
  }
}
