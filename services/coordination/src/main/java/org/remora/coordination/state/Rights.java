package org.remora.coordination.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * The identities that each server may assert for its clients, as the administrator has set them. An
 * id that ends with {@code *} covers all ids that begin like it. A server with an empty list may
 * not open sessions.
 *
 * <p>A replica without an entry has an empty list. A client of the log without an entry may open
 * anonymous sessions, because the administrator has admitted its key.
 */
public final class Rights {
  /** The question that {@link ReplicatedState#query} answers with the entries. */
  public static final Value QUESTION = Value.of("rights");

  /** Matches every {@code sasl} entry of an access list, so no narrower prefix may cover it. */
  private static final Identity SASL_SUPER = new Identity("sasl", "super");

  private static final List<Identity> ANONYMOUS = List.of(Identity.ANYONE);

  /** More than a correct server asserts. Each check of an access list goes through all. */
  private static final int ASSERTED_MAX = 64;

  private final Trust trust;
  private final TreeMap<Integer, List<Identity>> entries = new TreeMap<>();

  Rights(Trust trust) {
    this.trust = trust;
  }

  private boolean mayDoAll(Origin server) {
    return server.equals(Origin.TRUSTED) || trust.isAdministrator(server);
  }

  private List<Identity> of(Origin server) {
    return entries.getOrDefault(
        Trust.code(server), server.kind() == Origin.Kind.CLIENT ? ANONYMOUS : List.of());
  }

  /** Whether a server may open and use sessions. */
  public boolean admits(Origin server) {
    return mayDoAll(server) || !of(server).isEmpty() || !trust.keeps(Rule.ADMISSION);
  }

  /** Whether a server may assert an identity. */
  public boolean permits(Origin server, Identity identity) {
    if (mayDoAll(server)) {
      return true;
    }
    for (Identity pattern : of(server)) {
      if (pattern.scheme().equals(identity.scheme()) && covers(pattern.id(), identity)) {
        return true;
      }
    }
    return false;
  }

  private static boolean covers(String pattern, Identity identity) {
    return pattern.equals(identity.id())
        || pattern.equals("*")
        || (pattern.endsWith("*")
            && identity.id().regionMatches(0, pattern, 0, pattern.length() - 1)
            && !identity.equals(SASL_SUPER));
  }

  /** The identities of a request that count. */
  List<Identity> permitted(Origin server, List<Identity> asserted) {
    if (mayDoAll(server) || !trust.keeps(Rule.IDENTITIES)) {
      return asserted;
    }
    List<Identity> permitted = new ArrayList<>();
    for (Identity identity : asserted) {
      if (permitted.size() < ASSERTED_MAX && permits(server, identity)) {
        permitted.add(identity);
      }
    }
    return permitted;
  }

  void set(Origin server, List<Identity> identities) {
    entries.put(Trust.code(server), List.copyOf(identities));
  }

  RecordWriter encode(RecordWriter writer) {
    writer.putInt(entries.size());
    entries.forEach((code, identities) -> Records.putIdentities(writer.putInt(code), identities));
    return writer;
  }

  void restore(ValueReader reader) {
    entries.clear();
    decode(reader).forEach(this::set);
  }

  /** Reads the entries from a snapshot, or from the answer to {@link #QUESTION}. */
  public static Map<Origin, List<Identity>> decode(ValueReader reader) {
    Map<Origin, List<Identity>> all = new LinkedHashMap<>();
    for (int left = Records.takeCount(reader); left > 0; left--) {
      all.put(Trust.server(reader.takeInt()), Records.takeIdentities(reader));
    }
    return all;
  }
}
