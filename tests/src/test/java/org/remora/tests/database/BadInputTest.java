package org.remora.tests.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.Command;
import org.remora.group.DatabaseMember;
import org.remora.group.DatabaseService;
import org.remora.group.Query;
import org.remora.group.TestGroup;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** Bad input to a real database is a refusal. Only a database that has failed stops its member. */
@Integration
class BadInputTest {
  private static final String INSERT = "INSERT INTO stock VALUES (?)";

  /** Adds an item, and then runs a statement and reads its first row if it has results. */
  record Order(String sql, String item, boolean catches) implements Command<Stock, Boolean> {
    Order(String sql, String item) {
      this(sql, item, false);
    }

    @Override
    public Boolean applyTo(Stock stock) {
      try {
        stock.update(INSERT, "before " + item.hashCode());
        try (var statement = stock.prepare(sql, item)) {
          if (statement.execute()) {
            var _ = statement.getResultSet().next();
            return statement.getResultSet().getString(1) != null;
          }
          return true;
        }
      } catch (SQLException e) {
        if (catches) {
          return false;
        }
        throw new IllegalStateException(e);
      }
    }
  }

  record Items() implements Query<Stock, List<String>> {
    @Override
    public List<String> answer(Stock stock) {
      try {
        return stock.items().stream().map(item -> item.split(" ", -1)[0]).toList();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private static final DatabaseService<Stock> SHOP = DatabaseService.of(Order.class, Items.class);

  private static Postgres postgres;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    postgres = new Postgres(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    postgres.close();
  }

  private static TestGroup<DatabaseMember<Stock>> group(
      boolean byzantine, IntFunction<Stock> databases) throws Exception {
    var builder = TestGroup.of(3, SHOP, databases).seed(Seeds.SEED);
    return (byzantine ? builder.byzantine() : builder).start();
  }

  private static IntFunction<Stock> inPostgres(String name) {
    return member ->
        new Stock(
            postgres.url(name + member),
            "CREATE SCHEMA IF NOT EXISTS " + name + member,
            "CREATE OR REPLACE FUNCTION refuse(text) RETURNS text LANGUAGE plpgsql"
                + " AS 'BEGIN RAISE EXCEPTION ''no''; END'");
  }

  private static void assertRefused(TestGroup<DatabaseMember<Stock>> group, Order... orders)
      throws Exception {
    group.any().submit(new Order("INSERT INTO stock VALUES (lower(?))", "TEA")).join();
    for (Order order : orders) {
      assertThatThrownBy(group.any().submit(order)::join, "%s", order)
          .hasCauseInstanceOf(CommandFailedException.class);
    }
    group.restartAll();
    group.any().submit(new Order(INSERT, "milk")).join();
    for (int member = 1; member <= 3; member++) {
      assertThat(group.member(member).read(new Items()).join())
          .containsExactly("before", "before", "milk", "tea");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void postgres(boolean byzantine) throws Exception {
    byte[] noise = new byte[2400];
    new Random(Seeds.SEED).nextBytes(noise);
    try (var group = group(byzantine, inPostgres("bad_" + byzantine))) {
      assertRefused(
          group,
          new Order(INSERT, "tea"),
          new Order(INSERT, "tea", true),
          new Order(INSERT, "poison"),
          new Order(INSERT, "\0"),
          new Order(INSERT, Base64.getEncoder().encodeToString(noise)),
          new Order("DELETE FROM stock WHERE item = ? RETURNING item", "coffee"),
          new Order("SELECT (SELECT item FROM stock WHERE item <> ?)", "two rows"),
          new Order("SELECT 1 FROM stock WHERE length(item) = ?", "no number"),
          new Order("SELECT refuse(?)", "an error of a function"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sqlite(boolean byzantine, @TempDir Path directory) throws Exception {
    try (var group =
        group(byzantine, member -> new Stock("jdbc:sqlite:" + directory.resolve(member + ".db")))) {
      assertRefused(
          group,
          new Order(INSERT, "tea"),
          new Order(INSERT, "poison"),
          new Order("SELECT item FROM stock LIMIT ?", "no number"),
          new Order("SELECT zeroblob(?)", "2000000000"));
    }
  }

  @Test
  void aMemberWithoutItsTableStopsAndTheOthersGoOn() throws Exception {
    try (var group = group(false, inPostgres("lost"));
        Stock other = new Stock(postgres.url("lost3"))) {
      other.update("DROP TABLE stock");
      other.commit();

      assertThat(group.member(1).submit(new Order(INSERT, "tea")).join()).isTrue();

      DatabaseMember<Stock> failed = group.member(3);
      group.simulation().runFor(Duration.ofSeconds(2));
      assertThat(failed.failure().orElseThrow()).contains("the database has failed");
      group.kill(3);
    }
  }
}
