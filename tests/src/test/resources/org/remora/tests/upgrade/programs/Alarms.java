import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.remora.group.*;

/** A service in the database of {@link Stock}, with a version, timers and events. */
public class Alarms {
  record News(String text) {}

  record Order(String item, int days) implements Command.InContext<Stock, Long> {
    public Long applyTo(Stock stock, Context context) {
      context.schedule(context.newId(), context.now().plus(Duration.ofDays(days)), new Deliver(item));
      context.emit(new News("ordered " + item));
      return new Stock.Add(item + "-ordered", 1).applyTo(stock);
    }
  }

  record Deliver(String item) implements Command.InContext<Stock, Long> {
    public Long applyTo(Stock stock, Context context) {
      context.emit(new News("delivered " + item));
      return new Stock.Add(item, 1).applyTo(stock);
    }
  }

  static final DatabaseService<Stock> SERVICE =
      DatabaseService.<Stock>of(Order.class, Deliver.class, Stock.Add.class, Stock.Rows.class)
          .withEvents(News.class)
          .version(2, stock -> new Stock.Add("migrations", 1).applyTo(stock));

  /**
   * Waits for some events, and orders an item. Prints the rows of each member and all events, and ends as in a crash.
   * Arguments: the group file, the number of events, the item, and the days until its delivery.
   */
  public static void main(String[] args) throws Exception {
    List<DatabaseMember<Stock>> members = Stock.start(Group.read(Path.of(args[0])), SERVICE);
    members.get(0).upgraded().get();
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    members.get(0).subscribe(News.class, 0, (position, event) -> events.add(position + " " + event.text()));
    for (int left = Integer.parseInt(args[1]); left > 0; left--) {
      System.out.println(events.take());
    }
    for (int i = 0; i < 20; i++) {
      members.get(i % 3).submit(new Stock.Add("visits", 1)).get();
    }
    members.get(0).submit(new Order(args[2], Integer.parseInt(args[3]))).get();
    System.out.println(events.take());
    for (DatabaseMember<Stock> member : members) {
      System.out.println(member.read(new Stock.Rows()).get());
    }
    Runtime.getRuntime().halt(0);
  }
}
