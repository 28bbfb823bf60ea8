package com.example.shop;

import java.nio.file.Path;
import java.sql.SQLException;
import org.remora.group.*;

/** A shop's stock, and the moves that have led to it. */
public class Shop extends Sqlite {
  static final DatabaseService<Shop> SERVICE =
      DatabaseService.<Shop>of(Move.class, Count.class).withRefusal(SoldOut.class);

  Shop(Path file) throws SQLException {
    super(file,
        "stock (item TEXT PRIMARY KEY, count INTEGER NOT NULL)",
        "moves (id INTEGER PRIMARY KEY, item TEXT NOT NULL, amount INTEGER NOT NULL, remark TEXT NOT NULL)");
  }

  /** A delivery, or a sale if the amount is negative. Returns the new count. */
  record Move(String item, int amount, String remark) implements Command<Shop, Long> {
    Move {
      // The database would accept texts that a view cannot hold.
      if (item == null || remark == null || !(item + " " + remark).matches("[!-~]{1,40} [ -~]{0,200}")) {
        throw new IllegalArgumentException("an item has 1 to 40 ASCII characters, and a remark at most 200");
      }
    }

    public Long applyTo(Shop shop) {
      shop.update("INSERT INTO moves (item, amount, remark) VALUES (?, ?, ?)", item, amount, remark);
      shop.update("INSERT INTO stock VALUES (?1, ?2) ON CONFLICT DO UPDATE SET count = count + ?2", item, amount);
      long count = new Count(item).answer(shop);
      if (count < 0) throw new SoldOut(-count); // undoes both statements
      return count;
    }
  }

  record Count(String item) implements Query<Shop, Long> {
    public Long answer(Shop shop) {
      return shop.number("SELECT coalesce(sum(count), 0) FROM stock WHERE item = ?", item);
    }
  }

  static class SoldOut extends RuntimeException {
    final long missing;

    SoldOut(long missing) {
      super(missing + " are missing");
      this.missing = missing;
    }
  }
}
