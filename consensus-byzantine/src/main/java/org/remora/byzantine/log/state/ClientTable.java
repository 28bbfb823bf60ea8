package org.remora.byzantine.log.state;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.ClientChange.Outcome;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The public key of each client. The table is part of the replicated state. It begins with the
 * founding clients, whose keys the log's identity covers, and stores only the administrator's
 * changes. A successor inherits these changes, so its own founders cannot undo one.
 */
public final class ClientTable {
  /** The most clients that are added, removed founders, or founders with a new key. */
  public static final int CHANGED_MAX = 65_536;

  /** The most clients that a log or its successor is founded with. */
  public static final int FOUNDERS_MAX = 64;

  private static final int NUMBER_MAX = 1 << 30;

  /** Upper bound for one client in an {@link Outcome}, and for the rest of a reply. */
  private static final int LISTED_BYTES = 2 * Integer.BYTES + RequestSignature.KEY_BYTES_MAX;

  private final Config config;
  private final ByzantineLogRules rules;
  private final Signer founders;

  /** By client, its key; empty for a removed client whose number a founder can have. */
  private final TreeMap<Integer, Value> changed = new TreeMap<>();

  /** The inverse of {@link #changed}. */
  private final Map<Value, Integer> owners = new LinkedHashMap<>();

  /** The highest number that a client has ever had. */
  private int last;

  ClientTable(Config config, ByzantineLogRules rules, Signer founders) {
    this.config = config;
    this.rules = rules;
    this.founders = founders;
    last = config.clients();
  }

  /** The key of a client; null if there is no such client. */
  private @Nullable Value key(int client) {
    Value key = changed.get(client);
    if (key == null) {
      return client >= 1 && client <= config.clients() ? foundingKey(client) : null;
    }
    return key.length() == 0 ? null : key;
  }

  private Value foundingKey(int client) {
    return founders.key(config.processes() + client);
  }

  /** Whether a client exists. */
  boolean contains(int client) {
    Value key = changed.get(client);
    return key == null ? client >= 1 && client <= config.clients() : key.length() > 0;
  }

  /** Whether a client has this key now. An empty key stands for its founding key. */
  public boolean has(int client, Value key) {
    if (key.length() > 0) {
      return Objects.equals(key, key(client));
    }
    return client >= 1
        && client <= config.clients()
        && (!changed.containsKey(client)
            || (contains(client) && Objects.equals(foundingKey(client), key(client))));
  }

  Outcome apply(ClientChange change) {
    int client = change.client();
    return switch (change.kind()) {
      case ADD -> add(change.key());
      case REKEY -> contains(client) ? rekey(client, change.key()) : missing(client);
      case REMOVE -> contains(client) ? remove(client) : missing(client);
      case LIST -> list(client);
      case FREE -> contains(client) ? Outcome.of(client, Value.EMPTY) : missing(client);
    };
  }

  private Outcome missing(int client) {
    return Outcome.refused(
        client >= 1 && client <= last
            ? "client " + client + " was removed"
            : "there is no client " + client);
  }

  /** Adding a key again returns its client, so that the administrator can repeat the request. */
  private Outcome add(Value key) {
    int owner = owner(key);
    if (owner > 0) {
      return Outcome.of(owner, key);
    }
    if (changed.size() >= CHANGED_MAX || last >= NUMBER_MAX) {
      return Outcome.refused("the table of clients is full: it has " + changed.size() + " entries");
    }
    int highest = changed.isEmpty() ? 0 : changed.lastKey();
    while (!rules.holds(Rule.USES_NUMBERS_ONCE) && highest > 0 && !contains(highest)) {
      highest--;
    }
    return rekey(
        1 + (rules.holds(Rule.USES_NUMBERS_ONCE) ? last : Math.max(highest, config.clients())),
        key);
  }

  private Outcome rekey(int client, Value key) {
    if (key.length() < 1 || key.length() > RequestSignature.KEY_BYTES_MAX) {
      return Outcome.refused(
          "a public key has 1 to "
              + RequestSignature.KEY_BYTES_MAX
              + " bytes, not "
              + key.length());
    }
    for (int replica = 1; replica <= config.processes(); replica++) {
      if (key.equals(founders.key(replica))) {
        return Outcome.refused("this is the key of replica " + replica + ", which may lie");
      }
    }
    int owner = owner(key);
    if (owner > 0 && owner != client) {
      return Outcome.refused("client " + owner + " has this key already");
    }
    put(client, key);
    return Outcome.of(client, key);
  }

  private Outcome remove(int client) {
    if (client == config.administrator()) {
      return Outcome.refused(
          "client " + client + " is the administrator; give it a new key instead");
    }
    put(client, Value.EMPTY);
    return Outcome.of(client, Value.EMPTY);
  }

  private void put(int client, Value key) {
    owners.remove(changed.remove(client));
    if (key.length() > 0) {
      owners.put(key, client);
    }
    if (key.length() > 0 || client <= FOUNDERS_MAX) {
      changed.put(client, key);
    }
    last = Math.max(last, client);
  }

  /** The client that has a key; 0 if none has. */
  private int owner(Value key) {
    for (int client = 1; client <= config.clients() && key.length() > 0; client++) {
      if (Objects.equals(key, key(client))) {
        return client;
      }
    }
    return owners.getOrDefault(key, 0);
  }

  /** As many clients after {@code after} as fit into an entry. */
  private Outcome list(int after) {
    TreeMap<Integer, Value> page = new TreeMap<>();
    int room = config.entryBytes() / LISTED_BYTES - 1;
    Integer client = next(after);
    while (client != null && page.size() < room) {
      Value key = key(client);
      if (key != null) {
        page.put(client, key);
      }
      client = next(client);
    }
    return new Outcome("", page);
  }

  private @Nullable Integer next(int client) {
    return client < config.clients()
        ? Integer.valueOf(Math.max(0, client) + 1)
        : changed.higherKey(client);
  }

  void capture(ValueWriter writer) {
    writer.putInt(last).putInt(changed.size());
    changed.forEach((client, key) -> writer.putInt(client).putValue(key));
  }

  void restore(ValueReader reader) {
    changed.clear();
    owners.clear();
    last = reader.takeInt();
    for (int left = reader.takeInt(); left > 0; left--) {
      put(reader.takeInt(), Value.of(reader.takeValue().toBytes()));
    }
  }

  /** Takes over the changes of the predecessor's table. */
  void succeed(ClientTable old) {
    last = Math.max(last, old.last);
    if (rules.holds(Rule.KEEPS_CLIENTS)) {
      old.changed.forEach(this::put);
    }
  }
}
