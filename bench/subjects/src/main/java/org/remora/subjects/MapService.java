package org.remora.subjects;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.remora.bench.Digest;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.ServiceAccess;

/** The README's replicated map as a typed service, and a client that writes 1,000 keys in turn. */
final class MapService {
  static final Service<State> SERVICE = Service.of(State::new, Put.class, Get.class, Seen.class);

  private final String[] keys =
      IntStream.range(0, 1000).mapToObj(key -> "key" + key).toArray(String[]::new);

  private int next;
  private String value = "";

  /** The map. The count and the hash of the puts show whether replicas agree. */
  static final class State {
    final Map<String, String> entries = new TreeMap<>();
    long count;
    long hash;
  }

  record Put(String key, String value) implements Command<State, Boolean> {
    @Override
    public Boolean applyTo(State state) {
      state.count++;
      state.hash = 31 * (31 * state.hash + key.hashCode()) + value.length();
      return state.entries.put(key, value) == null;
    }
  }

  record Get(String key) implements Query<State, String> {
    @Override
    public String answer(State state) {
      return state.entries.getOrDefault(key, "");
    }
  }

  record Seen() implements Query<State, Digest.Seen> {
    @Override
    public Digest.Seen answer(State state) {
      return new Digest.Seen(state.count, state.hash);
    }
  }

  /** Puts a value of so many bytes under the next key. */
  CompletableFuture<?> put(ServiceAccess<State> member, int bytes) {
    if (value.length() != bytes) {
      value = "v".repeat(bytes);
    }
    return member.submit(new Put(nextKey(), value));
  }

  /** Reads the next key. */
  CompletableFuture<?> get(ServiceAccess<State> member) {
    return member.read(new Get(nextKey()));
  }

  /** The digest of the puts that this member has applied. */
  static Digest digest(Replicated<State> member) {
    Digest digest = new Digest();
    digest.restore(member.readStale(new Seen()).join());
    return digest;
  }

  private String nextKey() {
    next = (next + 1) % keys.length;
    return keys[next];
  }
}
