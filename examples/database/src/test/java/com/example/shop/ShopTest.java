package com.example.shop;

import static org.junit.jupiter.api.Assertions.*;

import java.nio.file.*;
import java.sql.SQLException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.*;

/** Three members with real databases, in simulated time. */
class ShopTest {
  @TempDir Path directory;

  Shop open(int member) {
    try {
      return new Shop(directory.resolve(member + ".db"));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fiveHundredDeliveriesStayFiveHundred(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Shop.SERVICE, this::open).seed(1);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      for (int i = 0; i < 500; i++) group.any().submit(new Shop.Move("tea", 1, "")).join();
      var refused = assertThrows(CompletionException.class, group.any().submit(new Shop.Move("tea", -503, ""))::join);
      assertEquals(3, assertInstanceOf(Shop.SoldOut.class, refused.getCause()).missing);

      for (int member = 1; member <= 3; member++) group.stop(member);
      Files.delete(directory.resolve("2.db"));
      group.restartAll();

      for (int member = 1; member <= 3; member++) assertEquals(500, group.member(member).read(new Shop.Count("tea")).join());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullDatabaseStopsItsMemberOnly(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Shop.SERVICE, member -> {
      Shop shop = open(member);
      if (member == 3) shop.number("PRAGMA max_page_count = 8");
      return shop;
    }).seed(1);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      var full = group.member(3);
      for (int i = 1; i <= 200; i++) assertEquals(i, group.member(1).submit(new Shop.Move("tea", 1, "x".repeat(200))).join());
      assertTrue(full.failure().orElseThrow().contains("SQLITE_FULL"), full.failure().get());
      group.kill(3);
    }
  }

  record Insert(String id) implements Command<Shop, Long> {
    public Long applyTo(Shop shop) {
      shop.update("INSERT INTO moves VALUES (?, 'tea', 1, '')", id);
      return shop.number("SELECT count(*) FROM moves");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void badInputIsRefused(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, DatabaseService.<Shop>of(Insert.class), this::open).seed(1);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      group.any().submit(new Insert("1")).join();
      for (String id : new String[] {"1", "no number"}) {
        var refused = assertThrows(CompletionException.class, group.any().submit(new Insert(id))::join);
        assertInstanceOf(CommandFailedException.class, refused.getCause());
      }
      assertEquals(2, group.any().submit(new Insert("2")).join());
    }
  }
}
