package org.remora.apps.common;

/** The JSON objects that the commands print. */
public final class JsonText {
  private JsonText() {}

  /** Writes the fields of an object. */
  public interface Fields extends org.remora.admin.text.JsonText.Fields {}

  /** An object with these fields. */
  public static String object(Fields fields) {
    return org.remora.admin.text.JsonText.object(fields);
  }

  /** An object with these fields, and the end of the line. */
  public static String line(Fields fields) {
    return org.remora.admin.text.JsonText.line(fields);
  }
}
