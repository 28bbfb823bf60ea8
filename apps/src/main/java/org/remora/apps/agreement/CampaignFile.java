package org.remora.apps.agreement;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.checking.CampaignState;
import org.remora.checking.Hunt;

/**
 * Saves the progress of {@code remora campaign} in a file, so that a stopped campaign can resume.
 * The file is never left half written.
 *
 * <pre>
 * {"campaign":"remora-campaign/1","configurations":[
 *   {"options":"--algorithm paxos","next":4001,"runs":4000,"decided":4000,"aborted":0,"eventsMax":1234,
 *    "violations":0,"failures":[{"seed":17,"property":"disagreement …","schedule":"processes=2 …"}]}]}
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
    try (JsonParser json = JsonText.parser(Files.readString(file))) {
      read(json, state);
    } catch (JsonProcessingException e) {
      throw new BadInputException(
          "--state: "
              + file
              + " is not a state file of 'remora campaign': "
              + e.getOriginalMessage());
    } catch (IOException e) {
      throw new BadInputException("--state: " + file + " cannot be read: " + e.getMessage());
    }
    return state;
  }

  private static void read(JsonParser json, CampaignState state) throws IOException {
    expect(json, JsonToken.START_OBJECT);
    expect(json, "campaign");
    String schema = json.nextTextValue();
    if (!SCHEMA.equals(schema)) {
      throw new BadInputException(
          "--state: the file has the format " + schema + ", but this release reads only " + SCHEMA);
    }
    expect(json, "configurations");
    expect(json, JsonToken.START_ARRAY);
    while (json.nextToken() == JsonToken.START_OBJECT) {
      String options = text(json, "options");
      long next = number(json, "next");
      Hunt.Sample sum =
          new Hunt.Sample(
              number(json, "runs"),
              number(json, "decided"),
              number(json, "aborted"),
              number(json, "eventsMax"),
              Optional.empty());
      long violations = number(json, "violations");
      expect(json, "failures");
      expect(json, JsonToken.START_ARRAY);
      List<CampaignState.Failure> failures = new ArrayList<>();
      while (json.nextToken() == JsonToken.START_OBJECT) {
        long seed = number(json, "seed");
        String property = text(json, "property");
        failures.add(new CampaignState.Failure(seed, property, text(json, "schedule")));
        expect(json, JsonToken.END_OBJECT);
      }
      expect(json, JsonToken.END_OBJECT);
      state.put(options, new CampaignState.Progress(next, sum, violations, failures));
    }
  }

  private static void expect(JsonParser json, String field) throws IOException {
    if (!field.equals(json.nextFieldName())) {
      throw bad(json, "the field " + field);
    }
  }

  private static void expect(JsonParser json, JsonToken token) throws IOException {
    if (json.nextToken() != token) {
      throw bad(json, token.toString());
    }
  }

  private static String text(JsonParser json, String field) throws IOException {
    expect(json, field);
    String text = json.nextTextValue();
    if (text == null) {
      throw bad(json, "a text");
    }
    return text;
  }

  private static long number(JsonParser json, String field) throws IOException {
    expect(json, field);
    expect(json, JsonToken.VALUE_NUMBER_INT);
    return json.getLongValue();
  }

  private static BadInputException bad(JsonParser json, String expected) {
    return new BadInputException(
        "--state: line "
            + json.currentLocation().getLineNr()
            + ": expected "
            + expected
            + ", found "
            + json.currentToken());
  }

  /** Writes a new file next to the old one, and then replaces the old one atomically. */
  static void write(Path file, CampaignState state) throws IOException {
    Path whole = file.toAbsolutePath();
    Path written = whole.resolveSibling(whole.getFileName() + ".new");
    Files.writeString(written, JsonText.line(object -> fields(object, state)));
    Files.move(written, whole, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
  }

  private static void fields(JsonGenerator object, CampaignState state) throws IOException {
    object.writeStringField("campaign", SCHEMA);
    object.writeArrayFieldStart("configurations");
    for (Map.Entry<String, CampaignState.Progress> each : state.configurations().entrySet()) {
      CampaignState.Progress progress = each.getValue();
      object.writeStartObject();
      object.writeStringField("options", each.getKey());
      object.writeNumberField("next", progress.next());
      object.writeNumberField("runs", progress.sum().runs());
      object.writeNumberField("decided", progress.sum().decided());
      object.writeNumberField("aborted", progress.sum().aborted());
      object.writeNumberField("eventsMax", progress.sum().eventsMax());
      object.writeNumberField("violations", progress.violations());
      object.writeArrayFieldStart("failures");
      for (CampaignState.Failure failure : progress.failures()) {
        object.writeStartObject();
        object.writeNumberField("seed", failure.seed());
        object.writeStringField("property", failure.property());
        object.writeStringField("schedule", failure.schedule());
        object.writeEndObject();
      }
      object.writeEndArray();
      object.writeEndObject();
    }
    object.writeEndArray();
  }
}
