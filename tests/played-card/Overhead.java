import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.socket.Endpoint;
import org.remora.subjects.TrialKeys;

/**
 * Times single requests to the map of README, for the script {@code overhead}. It also runs with
 * earlier releases. The arguments are a label and, optionally, an RDMA profile. If the property
 * {@code byzantine} names a directory, four untrusted machines run, with their files in it.
 */
public final class Overhead {
  private static final Service<Overhead> MAP = Service.of(Overhead::new, Put.class, Get.class);

  final Map<String, String> entries = new TreeMap<>();

  record Put(String key, String value) implements Command<Overhead, String> {
    @Override
    public String applyTo(Overhead map) {
      return "was " + map.entries.put(key, value);
    }
  }

  record Get(String key) implements Query<Overhead, String> {
    @Override
    public String answer(Overhead map) {
      return "is " + map.entries.get(key);
    }
  }

  public static void main(String[] args) throws Exception {
    GroupBuilder builder = Group.builder().key(new byte[32]).set("transport", "rdma");
    String files = System.getProperty("byzantine", "");
    int machines = files.isEmpty() ? 3 : 4;
    if (args.length > 1) {
      builder.set("rdma.profile", args[1]);
    }
    for (int number = 1; number <= machines; number++) {
      builder.member(
          Endpoint.tcp("10.77.0." + number, 7200), Endpoint.tcp("10.77.0." + number, 7100));
    }
    if (files.isEmpty()) {
      builder.set("directory", "none").set("log.heartbeat-micros", 100_000);
    } else {
      Path directory = Files.createTempDirectory(Path.of(files), "group");
      TrialKeys.add(builder, machines, new byte[32], directory.resolve("keys"));
      builder.set("directory", directory).set("byzantine.lying-memories", 1);
      builder.set("rdma.answer-from", "ram");
    }
    List<Replicated<Overhead>> members = new ArrayList<>();
    for (int number = 1; number <= machines; number++) {
      members.add(builder.build().member(number).start(MAP));
    }
    for (Replicated<Overhead> member : members) {
      member.awaitReady(Duration.ofMinutes(2));
    }
    row(members, args, 5); // Warms up. Spinning members leave little time to the compiler.
    row(members, args, 3);
    Object[] row;
    long term;
    do { // The leader may change on a busy machine.
      term = members.get(0).log().summary().get().term();
      row = row(members, args, 1);
    } while (term != members.get(0).log().summary().get().term());
    System.out.printf(
        "%s: leader: submit %.1f us, read %.1f us; follower: submit %.1f us, read %.1f us%n", row);
    members.forEach(Replicated::close);
  }

  private static Object[] row(List<Replicated<Overhead>> members, String[] label, int seconds)
      throws Exception {
    int leader = Math.max(1, members.get(0).log().summary().get().leader());
    List<Object> row = new ArrayList<>(List.of(String.join(" ", label)));
    for (Replicated<Overhead> at : List.of(members.get(leader - 1), members.get(leader % 3))) {
      row.add(median(() -> at.submit(new Put("colour", "red")), seconds));
      row.add(median(() -> at.read(new Get("colour")), seconds));
    }
    return row.toArray();
  }

  private static double median(Supplier<Future<String>> request, int seconds) throws Exception {
    Histogram nanos = new Histogram(3);
    long end = System.nanoTime() + seconds * 1_000_000_000L;
    for (long began = System.nanoTime(); began < end; began = System.nanoTime()) {
      request.get().get();
      nanos.recordValue(System.nanoTime() - began);
    }
    return nanos.getValueAtPercentile(50) / 1e3;
  }
}
