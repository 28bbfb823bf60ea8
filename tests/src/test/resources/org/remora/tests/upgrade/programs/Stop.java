import java.nio.file.Path;
import java.util.List;
import org.remora.group.*;

/** Starts all members of another program, and stops them in order. Arguments: the group file, and that program. */
public class Stop {
  public static void main(String[] args) throws Exception {
    Group group = Group.read(Path.of(args[0]));
    List<? extends Member> members =
        switch (args[1]) {
          case "Shop" -> Members.start(group, starter -> starter.start(Shop.SERVICE));
          case "Bank" -> Members.start(group, starter -> starter.start(Bank.service(2)));
          case "Stock" -> Stock.start(group, Stock.SERVICE);
          case "Alarms" -> Stock.start(group, Alarms.SERVICE);
          default -> throw new IllegalArgumentException("no such program: " + args[1]);
        };
    Members.closeTogether(members);
  }
}
