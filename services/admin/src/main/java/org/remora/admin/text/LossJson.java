package org.remora.admin.text;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.remora.admin.AdminClient;
import org.remora.crash.log.LossReport;
import tools.jackson.core.JsonGenerator;

/**
 * Writes a {@link LossReport} as a JSON object. The report says how much of the log each member
 * still has after a data loss.
 */
public final class LossJson {
  private LossJson() {}

  /** The report as a whole object. */
  public static String of(LossReport report) {
    return JsonText.object(json -> write(report, json));
  }

  /** Writes the fields of the report into an open object. */
  public static void write(LossReport report, JsonGenerator json) throws IOException {
    json.writeStringProperty("loss", report.loss().name());
    write("replicas", report.replicas(), json);
    write("entries", report.entries(), json);
    write("incomplete", report.incomplete(), json);
    write("emptiedMemories", report.emptiedMemories(), json);
    write("silentMemories", report.silentMemories(), json);
  }

  /** Writes a list of numbers into an open object. */
  public static void write(String name, List<? extends Number> numbers, JsonGenerator json)
      throws IOException {
    json.writeArrayPropertyStart(name);
    for (Number number : numbers) {
      json.writeNumber(number.longValue());
    }
    json.writeEndArray();
  }

  /** Reads the answer of a replica, as {@link AdminClient#loss} returns it. */
  public static LossReport parse(String json) {
    Map<String, Object> fields = Json.parse(json);
    return new LossReport(
        LossReport.Loss.valueOf(String.valueOf(fields.get("loss"))),
        members(fields, "replicas"),
        Json.numbers(fields, "entries"),
        members(fields, "incomplete"),
        members(fields, "emptiedMemories"),
        members(fields, "silentMemories"));
  }

  private static List<Integer> members(Map<String, Object> fields, String key) {
    return Json.numbers(fields, key).stream().map(Math::toIntExact).toList();
  }
}
