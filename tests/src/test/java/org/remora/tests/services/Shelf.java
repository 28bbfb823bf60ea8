package org.remora.tests.services;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.group.Database;
import org.remora.group.DatabaseService;
import org.remora.group.DecisionTable;
import org.remora.group.Query;
import org.remora.group.Service;

/** Boxes by their keys. The same class is a state on the heap and a database with transactions. */
final class Shelf implements Database {
  private static final Class<?>[] REQUESTS = {
    Put.class, Remove.class, RemoveLater.class, Has.class, Copy.class
  };

  static final Service<Shelf> ON_HEAP =
      Service.of(Shelf::new, REQUESTS)
          .withEvents(Removed.class)
          .withDecisions(shelf -> shelf.decisions)
          .afterRestore(shelf -> {});

  static final DatabaseService<Shelf> IN_DATABASE =
      DatabaseService.<Shelf>of(REQUESTS).withEvents(Removed.class);

  final Map<String, byte[]> boxes = new TreeMap<>();
  private final DecisionTable decisions = new DecisionTable();
  private final transient Map<Long, byte[]> notes = new TreeMap<>();

  /** Null on the heap, where nothing is undone. */
  private transient Deque<Runnable> undo;

  @SuppressWarnings("ArrayRecordComponent") // It is never compared.
  record Put(String key, byte[] box) implements Command<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf) {
      shelf.set(shelf.boxes, key, box);
      return null;
    }
  }

  record Remove(String key) implements Command.InContext<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf, Context context) {
      context.emit(new Removed(key));
      return new Put(key, null).applyTo(shelf);
    }
  }

  record RemoveLater(String key) implements Command.InContext<Shelf, Void> {
    @Override
    public Void applyTo(Shelf shelf, Context context) {
      context.schedule(key, context.now().plusMillis(200), new Remove(key));
      return null;
    }
  }

  record Copy(String key) implements Command<Shelf, byte[]> {
    @Override
    public byte[] applyTo(Shelf shelf) {
      return shelf.boxes.get(key);
    }
  }

  record Has(String key) implements Query<Shelf, Boolean> {
    @Override
    public Boolean answer(Shelf shelf) {
      return shelf.boxes.containsKey(key);
    }
  }

  record Removed(String key) {}

  static Shelf database() {
    Shelf shelf = new Shelf();
    shelf.undo = new ArrayDeque<>();
    return shelf;
  }

  private <K> void set(Map<K, byte[]> table, K key, byte[] value) {
    byte[] old = value == null ? table.remove(key) : table.put(key, value);
    if (undo != null) {
      undo.push(() -> table.compute(key, (same, now) -> old));
    }
  }

  @Override
  public byte[] note(long key) {
    return notes.get(key);
  }

  @Override
  public void putNote(long key, byte[] note) {
    set(notes, key, note);
  }

  @Override
  public void removeNote(long key) {
    set(notes, key, null);
  }

  @Override
  public void commit() {
    undo.clear();
  }

  @Override
  public void rollback() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }

  /** All boxes are one part, which is longer than an entry of the log. */
  @Override
  public View view() {
    StringBuilder all = new StringBuilder();
    boxes.forEach((key, box) -> all.append(key + " " + new String(box, UTF_8) + "\n"));
    Iterator<String> parts = (boxes.isEmpty() ? List.<String>of() : List.of("" + all)).iterator();
    return new View() {
      @Override
      public byte[] next() {
        return parts.hasNext() ? parts.next().getBytes(UTF_8) : null;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void clear() {
    List.copyOf(boxes.keySet()).forEach(key -> set(boxes, key, null));
    List.copyOf(notes.keySet()).forEach(this::removeNote);
  }

  @Override
  public void load(byte[] part) {
    new String(part, UTF_8)
        .lines()
        .map(line -> Arrays.asList(line.split(" ", 2)))
        .forEach(row -> set(boxes, row.get(0), row.get(1).getBytes(UTF_8)));
  }

  @Override
  public boolean sortsViews() {
    return true;
  }

  @Override
  public long bytes() {
    return boxes.values().stream().mapToLong(box -> box.length).sum();
  }

  @Override
  public void close() {}
}
