import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.remora.group.*;

/** A service in a database of its own: a text file, with a line for each row and each note. */
public class Stock implements Database {
  private final Path file;
  private final SortedMap<String, String> rows = new TreeMap<>();
  private final SortedMap<String, String> notes = new TreeMap<>();

  Stock(Path file) throws IOException {
    this.file = file;
    rollback();
  }

  public byte[] note(long key) {
    return notes.containsKey("" + key) ? HexFormat.of().parseHex(notes.get("" + key)) : null;
  }

  public void putNote(long key, byte[] note) { notes.put("" + key, HexFormat.of().formatHex(note)); }

  public void removeNote(long key) { notes.remove("" + key); }

  public void commit() throws IOException {
    List<String> lines = new ArrayList<>();
    rows.forEach((key, value) -> lines.add("row " + key + " " + value));
    notes.forEach((key, value) -> lines.add("note " + key + " " + value));
    Files.move(Files.write(Path.of(file + ".new"), lines), file, StandardCopyOption.ATOMIC_MOVE);
  }

  public void rollback() throws IOException {
    clear();
    for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
      String[] words = line.split(" ", -1);
      (words[0].equals("row") ? rows : notes).put(words[1], words[2]);
    }
  }

  public View view() {
    Iterator<Map.Entry<String, String>> rest = new TreeMap<>(rows).entrySet().iterator();
    return new View() {
      public byte[] next() { return rest.hasNext() ? rest.next().toString().getBytes(UTF_8) : null; }
      public void close() {}
    };
  }

  public void clear() {
    rows.clear();
    notes.clear();
  }

  public void load(byte[] part) {
    String[] row = new String(part, UTF_8).split("=");
    rows.put(row[0], row[1]);
  }

  public void close() {}

  public static class SoldOut extends RuntimeException {
    public SoldOut(String message) { super(message); }
  }

  record Add(String item, long amount) implements Command<Stock, Long> {
    public Long applyTo(Stock stock) {
      long count = Long.parseLong(stock.rows.getOrDefault(item, "0")) + amount;
      stock.rows.put(item, "" + count);
      if (count < 0) {
        throw new SoldOut(item);
      }
      return count;
    }
  }

  record Rows() implements Query<Stock, String> {
    public String answer(Stock stock) { return stock.rows.toString(); }
  }

  static final DatabaseService<Stock> SERVICE = DatabaseService.<Stock>of(Add.class, Rows.class).withRefusal(SoldOut.class);

  static List<DatabaseMember<Stock>> start(Group group, DatabaseService<Stock> service) throws Exception {
    return Members.start(group, starter -> starter.start(service, new Stock(Path.of("stock-" + starter.number() + ".txt"))));
  }

  /**
   * Gives one command that is refused, and adds an item several times. Prints the rows and the position of each member,
   * and ends as in a crash. Arguments: the group file, the item, and how often to add it.
   */
  public static void main(String[] args) throws Exception {
    List<DatabaseMember<Stock>> members = start(Group.read(Path.of(args[0])), SERVICE);
    try {
      members.get(0).submit(new Add(args[1], -1_000)).get();
    } catch (ExecutionException refused) {
      System.out.println(refused.getCause().getClass().getSimpleName());
    }
    for (int i = 0; i < Integer.parseInt(args[2]); i++) {
      members.get(i % 3).submit(new Add(args[1], 1)).get();
    }
    for (DatabaseMember<Stock> member : members) {
      System.out.println(member.read(new Rows()).get() + " at " + member.position());
    }
    Runtime.getRuntime().halt(0);
  }
}
