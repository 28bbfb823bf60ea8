package org.remora.tests.database;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.remora.group.Database;

/** A table of items, in SQL that PostgreSQL and SQLite both take. It has the default failures. */
@SuppressWarnings("try") // The member closes it.
final class Stock implements Database {
  private final Connection link;

  /** Runs the given statements before it creates the tables. */
  Stock(String url, String... first) {
    try {
      link = DriverManager.getConnection(url);
      for (String statement : first) {
        update(statement);
      }
      update("CREATE TABLE IF NOT EXISTS notes (key bigint PRIMARY KEY, note bytea NOT NULL)");
      update("CREATE TABLE IF NOT EXISTS stock (item text PRIMARY KEY CHECK (item <> 'poison'))");
      link.setAutoCommit(false);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  PreparedStatement prepare(String sql, Object... values) throws SQLException {
    PreparedStatement statement = link.prepareStatement(sql);
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  void update(String sql, Object... values) throws SQLException {
    try (PreparedStatement statement = prepare(sql, values)) {
      statement.execute();
    }
  }

  List<String> items() throws SQLException {
    List<String> items = new ArrayList<>();
    try (PreparedStatement query = prepare("SELECT item FROM stock ORDER BY item");
        ResultSet rows = query.executeQuery()) {
      while (rows.next()) {
        items.add(rows.getString(1));
      }
    }
    return items;
  }

  @Override
  public byte[] note(long key) throws SQLException {
    try (PreparedStatement query = prepare("SELECT note FROM notes WHERE key = ?", key);
        ResultSet row = query.executeQuery()) {
      return row.next() ? row.getBytes(1) : null;
    }
  }

  @Override
  public void putNote(long key, byte[] note) throws SQLException {
    update(
        "INSERT INTO notes VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET note = excluded.note",
        key,
        note);
  }

  @Override
  public void removeNote(long key) throws SQLException {
    update("DELETE FROM notes WHERE key = ?", key);
  }

  @Override
  public void commit() throws SQLException {
    link.commit();
  }

  @Override
  public void rollback() throws SQLException {
    link.rollback();
  }

  @Override
  public View view() throws SQLException {
    Iterator<String> items = items().iterator();
    rollback(); // An open read would keep its lock.
    return new View() {
      @Override
      public byte[] next() {
        return items.hasNext() ? items.next().getBytes(UTF_8) : null;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void clear() throws SQLException {
    update("DELETE FROM notes");
    update("DELETE FROM stock");
  }

  @Override
  public void load(byte[] part) throws SQLException {
    update("INSERT INTO stock VALUES (?)", new String(part, UTF_8));
  }

  @Override
  public void close() throws SQLException {
    link.close();
  }
}
