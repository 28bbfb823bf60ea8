package org.remora.admin;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.LossJson;
import org.remora.crash.log.ReplicaStatus;
import org.remora.log.FaultStatus;
import org.remora.log.LogStatus;
import tools.jackson.core.JsonGenerator;

/** Writes the status of a replica and of its service as a JSON object. */
final class StatusJson {
  private StatusJson() {}

  /** The fields that every log has. */
  static String of(LogStatus status, Health health, Map<String, ?> service) {
    return JsonText.object(json -> {
      json.writeNumberProperty("replica", status.process());
      json.writeStringProperty("health", health.word());
      json.writeBooleanProperty("leads", status.leads());
      json.writeNumberProperty("leader", status.leader());
      json.writeNumberProperty("term", status.term());
      json.writeNumberProperty("applied", status.applied());
      JsonText.write(service, json);
      detail(health, json);
    });
  }

  static String of(FaultStatus.Report report, Health health, Map<String, ?> service) {
    Map<String, Object> fields = new LinkedHashMap<>(service);
    fields.put("checkpoint", report.checkpoint());
    fields.put("timeoutMillis", report.timeoutNanos() / 1_000_000);
    fields.put("countsAsFaulty", report.countsAsFaulty());
    fields.put("liars", report.liars());
    fields.put("silentReplicas", report.silentReplicas());
    fields.put("silentMemories", report.silentMemories());
    fields.put("emptiedMemories", report.emptiedMemories());
    fields.put("followsMachines", true);
    return of(report.summary(), health, fields);
  }

  static String of(ReplicaStatus status, long stored, Health health, Map<String, ?> service) {
    return JsonText.object(json -> {
      json.writeNumberProperty("replica", status.process());
      json.writeStringProperty("health", health.word());
      json.writeBooleanProperty("leads", status.leads());
      json.writeNumberProperty("leader", status.leader());
      json.writeNumberProperty("term", status.proposal());
      json.writeNumberProperty("applied", status.applied());
      json.writeNumberProperty("decided", status.decided());
      json.writeNumberProperty("stored", stored);
      json.writeStringProperty("log", status.log());
      JsonText.write(service, json);
      json.writeBooleanProperty("followsMachines", true);
      json.writeNumberProperty("sessions", status.sessions());
      json.writeBooleanProperty("mayRestartNext", status.mayRestartNext());
      LossJson.write("replicas", status.configuration().replicas().stream().boxed().toList(), json);
      LossJson.write("memories", status.configuration().deciding().stream().boxed().toList(), json);
      LossJson.write("appliedBy", status.appliedBy(), json);
      LossJson.write("agreedUpTo", status.agreedUpTo(), json);
      LossJson.write("silentMemories", status.silentMemories(), json);
      LossJson.write("emptiedMemories", status.emptiedMemories(), json);
      LossJson.write("acknowledgedAt", status.acknowledgedAt(), json);
      detail(health, json);
    });
  }

  private static void detail(Health health, JsonGenerator json) throws IOException {
    if (!health.detail().isEmpty()) {
      json.writeStringProperty("detail", health.detail());
    }
  }
}
