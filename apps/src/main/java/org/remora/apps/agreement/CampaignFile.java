package org.remora.apps.agreement;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.checking.CampaignState;
import org.remora.checking.Hunt;
import tools.jackson.core.JsonGenerator;

/**
 * Saves the progress of {@code remora campaign} in a file, so that a stopped campaign can resume.
 * The file is never left half written.
 *
 * <pre>
 * {"campaign":"remora-campaign/1","configurations":[
 *   {"options":"--algorithm paxos","next":4001,"runs":4000,"decided":4000,"aborted":0,"eventsMax":1234,
 *    "violations":0,"failures":[{"seed":17,"property":"disagreement …","schedule":"n=2 …"}]}]}
 * </pre>
 */
final class CampaignFile {
  private static final String SCHEMA = "remora-campaign/1";

  private CampaignFile() {}

  /**
   * Reads the progress from a file. Without a file, nothing has run.
   *
   * @throws BadInputException if the file cannot be read or is malformed
   */
  static CampaignState read(Path file) {
    CampaignState state = new CampaignState();
    if (!Files.exists(file)) {
      return state;
    }
    String text;
    try {
      text = Files.readString(file);
    } catch (IOException e) {
      throw new BadInputException("--state: " + file + " cannot be read: " + e.getMessage());
    }
    try {
      read(JsonText.parse(text), state);
    } catch (IOException e) {
      throw new BadInputException(
          "--state: " + file + " is not a state file of 'remora campaign': " + e.getMessage());
    }
    return state;
  }

  private static void read(Map<?, ?> file, CampaignState state) {
    String schema = text(file, "campaign");
    if (!SCHEMA.equals(schema)) {
      throw new BadInputException(
          "--state: the file has the format " + schema + ", but this release reads only " + SCHEMA);
    }
    for (Object configuration : list(file, "configurations")) {
      state.put(text(configuration, "options"), progress(configuration));
    }
  }

  private static CampaignState.Progress progress(Object json) {
    Hunt.Sample sum =
        new Hunt.Sample(
            number(json, "runs"),
            number(json, "decided"),
            number(json, "aborted"),
            number(json, "eventsMax"),
            Optional.empty());
    List<CampaignState.Failure> failures =
        list(json, "failures").stream().map(CampaignFile::failure).toList();
    return new CampaignState.Progress(
        number(json, "next"), sum, number(json, "violations"), failures);
  }

  private static CampaignState.Failure failure(Object json) {
    return new CampaignState.Failure(
        number(json, "seed"), text(json, "property"), text(json, "schedule"));
  }

  private static String text(Object json, String name) {
    return field(json, name, String.class, "a text");
  }

  private static long number(Object json, String name) {
    return field(json, name, Long.class, "a whole number");
  }

  private static List<?> list(Object json, String name) {
    return field(json, name, List.class, "a list");
  }

  private static <T> T field(Object json, String name, Class<T> type, String expected) {
    Object value = json instanceof Map<?, ?> fields ? fields.get(name) : null;
    if (value == null || !type.isInstance(value)) {
      throw new BadInputException("--state: expected " + expected + " in the field '" + name + "'");
    }
    return type.cast(value);
  }

  /** Writes a new file next to the old one, and then replaces the old one atomically. */
  static void write(Path file, CampaignState state) throws IOException {
    Path whole = file.toAbsolutePath();
    Path written = whole.resolveSibling(whole.getFileName() + ".new");
    Files.writeString(written, JsonText.line(object -> fields(object, state)));
    Files.move(written, whole, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }

  private static void fields(JsonGenerator object, CampaignState state) throws IOException {
    object.writeStringProperty("campaign", SCHEMA);
    object.writeArrayPropertyStart("configurations");
    for (Map.Entry<String, CampaignState.Progress> each : state.configurations().entrySet()) {
      CampaignState.Progress progress = each.getValue();
      object.writeStartObject();
      object.writeStringProperty("options", each.getKey());
      object.writeNumberProperty("next", progress.next());
      object.writeNumberProperty("runs", progress.sum().runs());
      object.writeNumberProperty("decided", progress.sum().decided());
      object.writeNumberProperty("aborted", progress.sum().aborted());
      object.writeNumberProperty("eventsMax", progress.sum().eventsMax());
      object.writeNumberProperty("violations", progress.violations());
      JsonText.write(Map.of("failures", progress.failures()), object);
      object.writeEndObject();
    }
    object.writeEndArray();
  }
}
