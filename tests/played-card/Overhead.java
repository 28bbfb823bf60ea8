import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;

/**
 * Times single appends of 64 bytes for the script {@code overhead}. It also runs with earlier
 * releases.
 */
public final class Overhead implements StateMachine {
  private static final Value COMMAND = Value.of(new byte[64]);

  public static void main(String[] args) throws Exception {
    GroupBuilder builder =
        Group.builder()
            .key(new byte[32])
            .set("transport", "rdma")
            .set("directory", "none")
            .set("log.heartbeat-micros", 100_000);
    for (int number = 1; number <= 3; number++) {
      builder.member(
          Endpoint.tcp("10.77.0." + number, 7200), Endpoint.tcp("10.77.0." + number, 7100));
    }
    List<Member> members = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      members.add(builder.build().member(number).start(new Overhead()));
    }
    for (Member member : members) {
      member.awaitReady(Duration.ofMinutes(2));
    }
    median(members.get(0), true, 25);
    int leader = members.get(0).log().summary().get().leader();
    double polling = median(members.get(leader - 1), true, 3);
    double waiting = median(members.get(leader - 1), false, 3);
    median(members.get(leader % 3), false, 12);
    double follower = median(members.get(leader % 3), false, 3);
    System.out.printf(
        "%s: polling leader %.2f us, leader by get() %.1f us, follower by get() %.1f us%n",
        args[0], polling, waiting, follower);
    members.forEach(Member::close);
  }

  private static double median(Member member, boolean polls, int seconds) throws Exception {
    Histogram nanos = new Histogram(3);
    long end = System.nanoTime() + seconds * 1_000_000_000L;
    for (long began = System.nanoTime(); began < end; began = System.nanoTime()) {
      Future<Value> answer = member.log().append(COMMAND);
      while (polls && !answer.isDone()) {
        member.node().poll(1_000_000);
      }
      answer.get();
      nanos.recordValue(System.nanoTime() - began);
    }
    return nanos.getValueAtPercentile(50) / 1e3;
  }

  @Override
  public Value apply(long index, Value command) {
    return Value.EMPTY;
  }

  @Override
  public Value query(Value question) {
    return Value.EMPTY;
  }

  @Override
  public Value snapshot() {
    return Value.EMPTY;
  }

  @Override
  public void restore(Value snapshot) {}
}
