package org.remora.apps.group;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.admin.MachineClient;
import org.remora.admin.signed.SignedRoutes;
import org.remora.admin.text.JsonText;
import org.remora.group.Group;
import org.remora.memory.ProcessSet;
import tools.jackson.core.JsonGenerator;

/**
 * The result of {@code remora client status}.
 *
 * @param replicas a JSON object for each replica
 * @param summary the facts about the whole group, if it has any besides those
 * @param lack why the answers are too few to say anything
 */
record GroupStatus(
    List<String> replicas, Optional<JsonText.Fields> summary, Optional<String> lack) {
  static GroupStatus of(AdminClient client, Group group)
      throws AdminException, InterruptedException {
    List<Optional<String>> statuses = client.statuses();
    List<String> all = new ArrayList<>();
    ProcessSet removed = new MachineClient(group, client).group().removed();
    for (int replica : ProcessSet.all(statuses.size()).without(removed).stream().toArray()) {
      all.add(
          statuses
              .get(replica - 1)
              .orElseGet(() -> noAnswer(replica, client.silence(replica).orElse(""))));
    }
    GroupStatus status = Procedures.of(group).status(all, statuses, removed);
    if (statuses.stream().anyMatch(Optional::isPresent)) {
      return status;
    }
    String lack =
        waits(client, group) ? "no replica serves" : "no replica answers" + closedPorts(group);
    return new GroupStatus(all, status.summary, Optional.of(lack));
  }

  /** As {@link AdminClient#awaitReady}, with the likely cause if no port is open. */
  static void awaitReady(AdminClient client, Group group)
      throws AdminException, InterruptedException {
    try {
      client.awaitReady();
    } catch (AdminException e) {
      boolean isSilent =
          client.statuses().stream().allMatch(Optional::isEmpty) && !waits(client, group);
      throw isSilent ? new AdminException(e.getMessage() + closedPorts(group)) : e;
    }
  }

  /** Whether a replica has said that it is between two logs. */
  private static boolean waits(AdminClient client, Group group) {
    return ProcessSet.all(group.replicas().size()).stream()
        .anyMatch(replica -> client.silence(replica).orElse("").startsWith(SignedRoutes.WAITING));
  }

  /** A further sentence for a group that does not answer, if its file may be the cause. */
  static String closedPorts(Group group) {
    return BackupAction.isStore(group) && !group.opensAdmin()
        ? ". A member in your own program does not answer with 'open-admin: false'"
        : "";
  }

  private static String noAnswer(int replica, String why) {
    boolean waits = why.startsWith(SignedRoutes.WAITING);
    return JsonText.object(object -> {
      object.writeNumberProperty("replica", replica);
      object.writeStringProperty("health", waits ? "WAITING" : "NO_ANSWER");
      object.writeStringProperty(
          "detail", waits ? why.substring(SignedRoutes.WAITING.length()) : why);
    });
  }

  /** A JSON object for each line. */
  List<String> lines() {
    List<String> lines = new ArrayList<>(replicas);
    summary.map(JsonText::object).ifPresent(lines::add);
    return lines;
  }

  /** Writes everything into an open object. */
  void write(JsonGenerator object) throws IOException {
    object.writeArrayPropertyStart("replicas");
    for (String each : replicas) {
      object.writeRawValue(each);
    }
    object.writeEndArray();
    if (summary.isPresent()) {
      summary.get().write(object);
    }
  }
}
