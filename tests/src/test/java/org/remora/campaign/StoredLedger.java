package org.remora.campaign;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.remora.group.Database;
import org.remora.group.DatabaseService;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.ordering.config.Refusal;

/** A {@link Ledger} as a database. Its last commits are not forced to the disk. */
final class StoredLedger extends Ledger implements Database {
  private static final int UNFORCED_MAX = 4;

  private static final List<DatabaseService<StoredLedger>> IN_DATABASE =
      List.of(
          DatabaseService.<StoredLedger>of(FIRST).withEvents(Noted.class),
          DatabaseService.<StoredLedger>of(SECOND)
              .withEvents(Noted.class)
              .withRefusal(Refusal.class)
              .version(2, (StoredLedger ledger) -> ledger.migrations++));

  private final Deque<Commit> commits;
  private Map<Long, byte[]> ofMember;

  record Commit(List<Long> notes, List<String> kept, int migrations, Map<Long, byte[]> ofMember) {}

  static DatabaseService<StoredLedger> inDatabase(int version) {
    return IN_DATABASE.get(version - 1);
  }

  /** Opens the database, which has lost so many of its last commits. */
  StoredLedger(Deque<Commit> commits, int lost) {
    this.commits = commits;
    if (commits.isEmpty()) {
      commits.add(new Commit(List.of(), List.of(), 0, Map.of()));
    }
    for (int left = lost; left > 0 && commits.size() > 1; left--) {
      commits.removeLast();
    }
    rollback();
  }

  @Override
  public byte[] note(long key) {
    return ofMember.get(key);
  }

  @Override
  public void putNote(long key, byte[] note) {
    ofMember.put(key, note);
  }

  @Override
  public void removeNote(long key) {
    ofMember.remove(key);
  }

  @Override
  public void commit() {
    commits.add(
        new Commit(List.copyOf(notes), List.copyOf(kept), migrations, new HashMap<>(ofMember)));
    if (commits.size() > UNFORCED_MAX) {
      commits.removeFirst();
    }
  }

  @Override
  public void rollback() {
    Commit last = commits.getLast();
    notes = new ArrayList<>(last.notes);
    kept = new ArrayList<>(last.kept);
    migrations = last.migrations;
    ofMember = new HashMap<>(last.ofMember);
  }

  @Override
  public View view() {
    Commit last = commits.getLast();
    ValueWriter out = new ValueWriter().putInt(last.migrations).putInt(last.notes.size());
    last.notes.forEach(out::putLong);
    last.kept.forEach(text -> out.putValue(Value.of(text)));
    Deque<byte[]> parts = new ArrayDeque<>();
    if (last.migrations > 0 || !last.notes.isEmpty()) {
      parts.add(out.toValue().toBytes());
    }
    return new View() {
      @Override
      public byte[] next() {
        return parts.poll();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void clear() {
    notes.clear();
    kept.clear();
    migrations = 0;
    ofMember.clear();
  }

  @Override
  public void load(byte[] part) {
    ValueReader in = new ValueReader(Value.of(part));
    migrations = in.takeInt();
    for (int left = in.takeInt(); left > 0; left--) {
      notes.add(in.takeLong());
    }
    while (!in.isAtEnd()) {
      kept.add(in.takeValue().asText());
    }
  }

  @Override
  public boolean sortsViews() {
    return true;
  }

  @Override
  public long bytes() {
    return 8L * notes.size() + kept.stream().mapToLong(String::length).sum();
  }

  @Override
  public void close() {}
}
