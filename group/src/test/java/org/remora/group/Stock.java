package org.remora.group;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A connection to a fake database of counters, whose last commits a power cut may undo. */
final class Stock implements Database {
  static final DatabaseService<Stock> SERVICE =
      DatabaseService.<Stock>of(Add.class, Take.class, Break.class, Echo.class, All.class)
          .withRefusal(SoldOut.class);

  /** Returns the new count. */
  record Add(long item, long amount) implements Command<Stock, Long> {
    @Override
    public Long applyTo(Stock stock) {
      return stock.add(item, amount);
    }
  }

  /** A typed refusal after a change. */
  record Take(long item, long amount) implements Command<Stock, Long> {
    @Override
    public Long applyTo(Stock stock) {
      long left = stock.add(item, -amount);
      if (left < 0) {
        throw new SoldOut(-left);
      }
      return left;
    }
  }

  /** Any other exception after a change. */
  record Break(long item) implements Command<Stock, Long> {
    @Override
    public Long applyTo(Stock stock) {
      throw new ArithmeticException("at " + stock.add(item, 1_000_000));
    }
  }

  /** Counts item 0, and has a large result. */
  record Echo(int bytes) implements Command<Stock, byte[]> {
    @Override
    public byte[] applyTo(Stock stock) {
      return ByteBuffer.allocate(bytes).putLong(stock.add(0, 1)).array();
    }
  }

  record All() implements Query<Stock, Map<Long, Long>> {
    @Override
    public Map<Long, Long> answer(Stock stock) {
      stock.statement("select");
      return stock.files.rows;
    }
  }

  static final class SoldOut extends RuntimeException {
    private static final long serialVersionUID = 1;
    final long missing;

    SoldOut(long missing) {
      this.missing = missing;
    }
  }

  /** The part that outlives a process. */
  static final class Files {
    final Map<Long, Long> rows = new TreeMap<>();
    final Map<Long, byte[]> notes = new TreeMap<>();
    final Deque<Runnable> uncommitted = new ArrayDeque<>();
    final Deque<List<Runnable>> unforced = new ArrayDeque<>();
    Consumer<String> before = operation -> {};
    boolean commitsByItself;
    int changes;
    int clears;
    int views;
    int connections;

    /** Loses some of the last commits. */
    void powerCut(Random random) {
      undo();
      for (int left = random.nextInt(unforced.size() + 1); left > 0; left--) {
        unforced.pop().forEach(Runnable::run);
      }
      unforced.clear();
    }

    void undo() {
      while (!uncommitted.isEmpty()) {
        uncommitted.pop().run();
      }
    }

    /** The next such operation fails, as a full disk would make it. */
    void failAt(String failing) {
      before =
          operation -> {
            if (operation.equals(failing)) {
              before = any -> {};
              throw new IllegalStateException(new IOException("the disk is full"));
            }
          };
    }

    Files copy() {
      Files copy = new Files();
      copy.rows.putAll(rows);
      copy.notes.putAll(notes);
      return copy;
    }
  }

  private static final int UNFORCED_MAX = 40;

  final Files files;

  Stock(Files files) {
    this.files = files;
    files.undo();
    files.connections++;
  }

  private void statement(String operation) {
    files.before.accept(operation);
  }

  private <V> void set(Map<Long, V> table, long key, V value) {
    V old = value == null ? table.remove(key) : table.put(key, value);
    if (!files.commitsByItself) {
      files.uncommitted.push(() -> table.compute(key, (same, now) -> old));
    }
  }

  long add(long item, long amount) {
    statement("add");
    files.changes++;
    long count = files.rows.getOrDefault(item, 0L) + amount;
    set(files.rows, item, count);
    return count;
  }

  @Override
  public byte[] note(long key) {
    return files.notes.get(key);
  }

  @Override
  public void putNote(long key, byte[] note) {
    statement("putNote");
    set(files.notes, key, note);
  }

  @Override
  public void removeNote(long key) {
    set(files.notes, key, null);
  }

  @Override
  public void commit() {
    statement("commit");
    files.unforced.push(new ArrayList<>(files.uncommitted));
    files.uncommitted.clear();
    if (files.unforced.size() > UNFORCED_MAX) {
      files.unforced.removeLast();
    }
  }

  @Override
  public void rollback() {
    statement("rollback");
    files.undo();
  }

  @Override
  public View view() {
    statement("view");
    Iterator<Map.Entry<Long, Long>> rows = new TreeMap<>(files.rows).entrySet().iterator();
    files.views++;
    return new View() {
      @Override
      public byte[] next() {
        statement("next");
        if (!rows.hasNext()) {
          return null;
        }
        Map.Entry<Long, Long> row = rows.next();
        return ByteBuffer.allocate(16).putLong(row.getKey()).putLong(row.getValue()).array();
      }

      @Override
      public void close() {
        files.views--;
      }
    };
  }

  @Override
  public void clear() {
    files.clears++;
    List.copyOf(files.rows.keySet()).forEach(key -> set(files.rows, key, null));
    List.copyOf(files.notes.keySet()).forEach(this::removeNote);
  }

  @Override
  public void load(byte[] part) {
    statement("load");
    ByteBuffer row = ByteBuffer.wrap(part);
    set(files.rows, row.getLong(), row.getLong());
  }

  @Override
  public boolean sortsViews() {
    return true;
  }

  @Override
  public void close() {
    files.connections--;
  }
}
