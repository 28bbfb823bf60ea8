package org.remora.apps.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.admin.Access;
import org.remora.apps.Ran;
import org.remora.group.Group;

/** Gets the pages of metrics from a new group, for the reference. */
public final class ServedMetrics {
  private static final String UP = "(?s).*\nremora_health\\{[^}]*state=\"UP\"[^}]*} 1.*";
  private static final String INCOMPLETE = "(?s).*\nremora_metrics_missing\\{[^}]*} 1.*";

  private ServedMetrics() {}

  /**
   * The complete pages of all replicas, one after the other.
   *
   * @param service the options of {@code init} from the value of {@code --service} on
   */
  public static String of(String service, Path directory) throws IOException {
    assertThat(Ran.remora("init --service " + service, directory.toString()).code()).isZero();
    Group group = Group.read(directory.resolve("group.yaml"));
    try (LocalGroup running = new LocalGroup(directory, group)) {
      running.start(new PrintWriter(new StringWriter()));
      List<HttpClient> http = Access.ofClient(group).connections(group.admins().size());
      // Some metrics exist only at a leader, so one page must be the leader's.
      return String.join(
          "",
          await("complete metrics of " + service)
              .ignoring(IOException.class)
              .until(
                  () -> pages(http, group),
                  all ->
                      all.stream().allMatch(page -> page.matches(UP) && !page.matches(INCOMPLETE))
                          && all.stream().anyMatch(ServedMetrics::isOfLeader)));
    }
  }

  private static boolean isOfLeader(String page) {
    return page.contains("znode_count") == page.contains("leader_uptime");
  }

  private static List<String> pages(List<HttpClient> http, Group group)
      throws IOException, InterruptedException {
    List<String> pages = new ArrayList<>();
    for (int i = 0; i < http.size(); i++) {
      HttpRequest request = request(group, group.admins().get(i)).build();
      pages.add(http.get(i).send(request, BodyHandlers.ofString()).body());
    }
    return pages;
  }

  /** A request for the metrics at an admin port of this machine, with the clients' token. */
  static HttpRequest.Builder request(Group group, InetSocketAddress admin) {
    Access access = Access.ofClient(group);
    HttpRequest.Builder request = request(access.scheme(), admin.getPort());
    access.token().ifPresent(token -> request.header("Authorization", "Bearer " + token));
    return request;
  }

  static HttpRequest.Builder request(String scheme, int port) {
    return HttpRequest.newBuilder(URI.create(scheme + "://127.0.0.1:" + port + "/metrics"));
  }
}
