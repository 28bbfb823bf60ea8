package com.example.shop;

import java.io.*;
import java.nio.file.Path;
import java.sql.*;
import java.util.*;
import org.remora.group.Database;

/**
 * A member's database in SQLite. Each table has its primary key in the first column, and only
 * integers and texts of less than 64 KiB, without NULL.
 */
public class Sqlite implements Database {
  private static final int PART_BYTES = 1 << 16;

  private final String url;
  private final Connection connection;
  private final List<String> tables = new ArrayList<>();
  private final Map<String, PreparedStatement> statements = new HashMap<>();

  /** Opens or creates the file. A definition is what follows CREATE TABLE. */
  Sqlite(Path file, String... definitions) throws SQLException {
    url = "jdbc:sqlite:" + file;
    connection = DriverManager.getConnection(url);
    try (Statement setup = connection.createStatement()) {
      setup.execute("PRAGMA journal_mode = WAL"); // views and commits do not wait for each other
      setup.execute("PRAGMA synchronous = NORMAL"); // atomic, but not forced: the log is durable
      setup.execute(
          "CREATE TABLE IF NOT EXISTS remora_notes (key INTEGER PRIMARY KEY, note BLOB NOT NULL)");
      for (String definition : definitions) {
        setup.execute("CREATE TABLE IF NOT EXISTS " + definition);
        tables.add(definition.split(" ")[0]);
      }
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  private PreparedStatement prepare(String sql, Object... values) throws SQLException {
    if (!statements.containsKey(sql)) statements.put(sql, connection.prepareStatement(sql));
    PreparedStatement statement = statements.get(sql);
    for (int i = 0; i < values.length; i++) statement.setObject(i + 1, values[i]);
    return statement;
  }

  void update(String sql, Object... values) {
    try {
      prepare(sql, values).executeUpdate();
    } catch (SQLException e) {
      throw failed(sql, e);
    }
  }

  long number(String sql, Object... values) {
    try (ResultSet row = prepare(sql, values).executeQuery()) {
      return row.next() ? row.getLong(1) : 0;
    } catch (SQLException e) {
      throw failed(sql, e);
    }
  }

  private IllegalStateException failed(String sql, SQLException cause) {
    PreparedStatement used = statements.remove(sql); // The driver closes it after some errors.
    try {
      if (used != null) used.close();
    } catch (SQLException e) {
      cause.addSuppressed(e);
    }
    return new IllegalStateException(
        cause); // Keep the cause: it tells bad input from a failed database.
  }

  @Override
  public byte[] note(long key) throws SQLException {
    try (ResultSet row =
        prepare("SELECT note FROM remora_notes WHERE key = ?", key).executeQuery()) {
      return row.next() ? row.getBytes(1) : null;
    }
  }

  @Override
  public void putNote(long key, byte[] note) {
    update("REPLACE INTO remora_notes VALUES (?, ?)", key, note);
  }

  @Override
  public void removeNote(long key) {
    update("DELETE FROM remora_notes WHERE key = ?", key);
  }

  @Override
  public void commit() throws SQLException {
    connection.commit();
  }

  @Override
  public void rollback() throws SQLException {
    connection.rollback();
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }

  @Override
  public void clear() {
    update("DELETE FROM remora_notes");
    tables.forEach(table -> update("DELETE FROM " + table));
  }

  /**
   * A part is a sequence of rows. A row is the number of its table, that of its columns, and their
   * texts.
   */
  @Override
  public void load(byte[] part) throws IOException {
    for (var in = new DataInputStream(new ByteArrayInputStream(part)); in.available() > 0; ) {
      String table = tables.get(in.readUnsignedByte());
      Object[] row = new Object[in.readUnsignedByte()];
      for (int i = 0; i < row.length; i++) row[i] = in.readUTF();
      update("INSERT INTO " + table + " VALUES (?" + ", ?".repeat(row.length - 1) + ")", row);
    }
  }

  @Override
  public View view() throws SQLException {
    Connection reader = DriverManager.getConnection(url);
    List<ResultSet> rest = new ArrayList<>();
    try {
      reader.setAutoCommit(false);
      // The first query fixes what this transaction sees. The order needs no sorting: it is the
      // key's.
      for (String table : tables)
        rest.add(reader.createStatement().executeQuery("SELECT * FROM " + table + " ORDER BY 1"));
    } catch (SQLException e) {
      reader.close();
      throw e;
    }
    return new View() {
      private int table;

      public byte[] next() throws SQLException, IOException {
        var part = new ByteArrayOutputStream();
        var out = new DataOutputStream(part);
        while (table < rest.size() && part.size() < PART_BYTES) {
          ResultSet row = rest.get(table);
          if (!row.next()) {
            table++;
            continue;
          }
          int columns = row.getMetaData().getColumnCount();
          out.writeByte(table);
          out.writeByte(columns);
          for (int i = 1; i <= columns; i++) out.writeUTF(row.getString(i));
        }
        return part.size() == 0 ? null : part.toByteArray();
      }

      public void close() throws SQLException {
        reader.close();
      }
    };
  }
}
