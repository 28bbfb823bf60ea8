import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

record ReplicatedMap(Map<String, String> map) implements StateMachine {
  @Override
  public Value apply(long index, Value command) {
    String[] pair = text(command).split("=", 2);
    return Value.of("was " + map.put(pair[0], pair[1]));
  }

  @Override
  public Value query(Value key) {
    return Value.of("is " + map.get(text(key)));
  }

  @Override
  public Value snapshot() {
    var writer = new ValueWriter().putInt(map.size());
    map.forEach((key, value) -> writer.putValue(Value.of(key)).putValue(Value.of(value)));
    return writer.toValue();
  }

  @Override
  public void restore(Value snapshot) {
    map.clear();
    var reader = new ValueReader(snapshot);
    for (int left = reader.takeInt(); left > 0; left--) {
      map.put(text(reader.takeValue()), text(reader.takeValue()));
    }
  }

  static String text(Value value) {
    return new String(value.toBytes(), UTF_8);
  }

  public static void main(String[] args) throws Exception { // 1, 2 or 3; a directory; a secret
    int self = Integer.parseInt(args[0]);
    Function<String, Endpoint> at = name -> Endpoint.unix(Path.of(args[1], name));
    List<Endpoint> processes = Stream.of("p1", "p2", "p3").map(at).toList();
    List<Endpoint> memories = Stream.of("m1", "m2", "m3").map(at).toList();
    var key = PreSharedKeys.ofGroup(args[2].getBytes(UTF_8));
    MemoryHost.of(self, memories.get(self - 1), key).start(); // a memory beside each replica
    var process = SocketProcess.of(self, new SocketProcess.Group(processes, memories), key).start();
    var map = new ReplicatedMap(new TreeMap<>());
    Replica replica = ReplicatedLog.start(process, map, LogSettings.of(1));
    System.out.println("waiting up to 5 minutes until all three replicas run");
    try {
      replica.read(Value.of("")).get(300, SECONDS);
    } catch (TimeoutException e) {
      System.err.println("timed out: start replicas 1, 2 and 3 with the same directory and secret");
      System.exit(1);
    }
    System.out.println("ready: type KEY=VALUE to write, or KEY to read");
    for (Scanner in = new Scanner(System.in, UTF_8); in.hasNextLine(); ) {
      Value line = Value.of(in.nextLine());
      var answer = text(line).contains("=") ? replica.append(line) : replica.read(line);
      try {
        System.out.println(text(answer.get(10, SECONDS)));
      } catch (TimeoutException e) {
        System.out.println("no answer in 10 seconds: are two of the three replicas up?");
      }
    }
  }
}
