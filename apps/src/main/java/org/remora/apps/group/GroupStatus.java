package org.remora.apps.group;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminClient.Confirmed;
import org.remora.admin.AdminException;
import org.remora.admin.LossJson;
import org.remora.admin.MachineClient;
import org.remora.admin.text.JsonText;
import org.remora.group.Group;
import org.remora.memory.ProcessSet;

/**
 * The result of {@code remora client status}.
 *
 * @param group says whom it trusts, so that no replica has to be believed on that
 * @param replicas a JSON object for each replica
 * @param confirmed in a Byzantine group, the facts that f + 1 replicas report
 * @param liars the replicas that f + 1 replicas have proven Byzantine
 * @param lack why the answers are too few to say anything
 */
record GroupStatus(
    Group group,
    List<String> replicas,
    Optional<Confirmed> confirmed,
    List<Integer> liars,
    Optional<String> lack) {
  static GroupStatus of(AdminClient client, Group group)
      throws AdminException, InterruptedException {
    boolean mayLie = group.toleratesLies();
    List<Optional<String>> statuses = client.statuses();
    List<String> all = new ArrayList<>();
    ProcessSet removed = new MachineClient(group, client).group().removed();
    for (int replica : ProcessSet.all(statuses.size()).without(removed).stream().toArray()) {
      all.add(
          statuses
              .get(replica - 1)
              .orElseGet(() -> noAnswer(replica, client.silence(replica).orElse(""))));
    }
    Optional<Confirmed> confirmed = mayLie ? Confirmed.by(statuses, removed) : Optional.empty();
    Optional<String> lack = Optional.empty();
    if (statuses.stream().allMatch(Optional::isEmpty)) {
      lack = Optional.of("no replica answers" + closedPorts(group));
    } else if (mayLie && confirmed.isEmpty()) {
      lack = Optional.of("too few replicas answer: all of them could be Byzantine");
    }
    return new GroupStatus(group, all, confirmed, Confirmed.liars(statuses, removed), lack);
  }

  /** A further sentence for a group that does not answer, if its file may be the cause. */
  static String closedPorts(Group group) {
    return BackupAction.isStore(group) && !group.opensAdmin()
        ? ". A member in your own program answers only with 'open-admin: true', from release 0.5 on"
        : "";
  }

  private static String noAnswer(int replica, String why) {
    return JsonText.object(
        object -> {
          object.writeNumberField("replica", replica);
          object.writeStringField("health", "NO_ANSWER");
          object.writeStringField("detail", why);
        });
  }

  /** A JSON object for each line. */
  List<String> lines() {
    List<String> lines = new ArrayList<>(replicas);
    if (group.toleratesLies()) {
      lines.add(JsonText.object(this::writeSummary));
    }
    return lines;
  }

  /** Writes everything into an open object. */
  void write(JsonGenerator object) throws IOException {
    object.writeArrayFieldStart("replicas");
    for (String each : replicas) {
      object.writeRawValue(each);
    }
    object.writeEndArray();
    writeSummary(object);
  }

  private void writeSummary(JsonGenerator object) throws IOException {
    if (confirmed.isPresent()) {
      object.writeObjectFieldStart("confirmed");
      object.writeNumberField("leader", confirmed.get().leader());
      object.writeNumberField("term", confirmed.get().term());
      object.writeNumberField("applied", confirmed.get().applied());
      LossJson.write("liars", liars, object);
      object.writeEndObject();
    }
    if (group.toleratesLies()) {
      object.writeStringField("trusts", group.trusts());
      object.writeNumberField("lyingMemories", group.lyingMemories());
    }
  }
}
