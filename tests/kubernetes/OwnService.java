import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.Query;
import org.remora.group.Service;

/** A user's own service, for the chart's trial. Port 8080 takes /KEY/VALUE and /KEY. */
public class OwnService {
  final Map<String, String> entries = new TreeMap<>();

  record Put(String key, String value) implements Command<OwnService, String> {
    @Override
    public String applyTo(OwnService state) {
      state.entries.put(key, value);
      return value;
    }
  }

  record Get(String key) implements Query<OwnService, String> {
    @Override
    public String answer(OwnService state) {
      return state.entries.getOrDefault(key, "");
    }
  }

  /** Takes the group file and the member's number. */
  public static void main(String[] args) throws IOException {
    var service = Service.of(OwnService::new, Put.class, Get.class);
    var member = Group.read(Path.of(args[0])).member(Integer.parseInt(args[1])).start(service);
    Runtime.getRuntime().addShutdownHook(new Thread(member::close));
    HttpServer port = HttpServer.create(new InetSocketAddress(8080), 0);
    port.createContext(
        "/",
        exchange -> {
          String[] path = exchange.getRequestURI().getPath().split("/");
          var result =
              path.length > 2
                  ? member.submit(new Put(path[1], path[2]))
                  : member.read(new Get(path[1]));
          int code = 200;
          String answer;
          try {
            answer = result.join();
          } catch (CompletionException e) {
            code = 503;
            answer = e.toString();
          }
          exchange.sendResponseHeaders(code, 0);
          try (var out = exchange.getResponseBody()) {
            out.write(answer.getBytes(UTF_8));
          }
        });
    port.start();
    try {
      member.ended().join();
    } finally {
      port.stop(0);
    }
  }
}
