import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/** A log whose memories keep journals in a directory. Appends words, and prints all there are. */
final class LogOnDisk implements StateMachine {
  private String words = "";

  @Override
  public Value apply(long index, Value command) {
    words += " " + new String(command.toBytes(), UTF_8);
    return Value.EMPTY;
  }

  @Override
  public Value query(Value query) {
    return Value.of(words);
  }

  @Override
  public Value snapshot() {
    return Value.of(words);
  }

  @Override
  public void restore(Value snapshot) {
    words = new String(snapshot.toBytes(), UTF_8);
  }

  public static void main(String[] args) throws Exception { // a directory, and words
    var keys = PreSharedKeys.ofGroup(new byte[16]);
    List<MemoryHost> hosts = new ArrayList<>();
    List<Endpoint> memories = new ArrayList<>();
    for (int m = 1; m <= 3; m++) {
      var journal = new Durability(Path.of(args[0], "memory-" + m), Durability.Policy.NONE);
      var host = MemoryHost.of(m, Endpoint.tcp("127.0.0.1", 0), keys).durable(journal).start();
      hosts.add(host);
      memories.add(host.endpoint());
    }
    var group = new SocketProcess.Group(List.of(Endpoint.tcp("127.0.0.1", 0)), memories);
    try (SocketProcess process = SocketProcess.of(1, group, keys).start()) {
      LogSettings log = LogSettings.of(1).withRing(32, 4).withEntryBytes(1024);
      process.defineEverywhere(HeartbeatOmega.region(1));
      process.defineEverywhere(ReplicatedLog.region(log, 1));
      var omega = HeartbeatOmega.start(process, HeartbeatOmega.Settings.DEFAULT);
      Replica replica = ReplicatedLog.join(process, omega, new LogOnDisk(), log);
      for (int i = 1; i < args.length; i++) {
        replica.append(Value.of(args[i])).get(60, SECONDS);
      }
      Value all = replica.read(Value.EMPTY).get(60, SECONDS);
      System.out.println("words:" + new String(all.toBytes(), UTF_8));
      replica.close().get(60, SECONDS);
    }
    for (MemoryHost host : hosts) {
      host.close();
    }
  }
}
