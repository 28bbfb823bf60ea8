package org.remora.admin;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.memory.Value;

/** The answer to a {@link Request}. Immutable. */
public final class Response {
  private static final String BYTES = "application/octet-stream";
  private static final String TEXT = "text/plain; charset=utf-8";

  /** A body of unknown length. */
  interface Stream {
    /** Writes the body, on a thread of its own. A write blocks while the client is behind. */
    void writeTo(OutputStream out) throws IOException;

    /** Called once, when the body is written or is not needed. */
    void release();
  }

  final String type;
  final @Nullable Stream stream;
  final @Nullable String location;
  private final int code;
  private final Value body;

  private Response(
      int code, String type, Value body, @Nullable Stream stream, @Nullable String location) {
    this.code = code;
    this.type = type;
    this.body = body.isBottom() ? Value.EMPTY : body;
    this.stream = stream;
    this.location = location;
  }

  /** An answer with an HTTP status, a content type and a body. ⊥ is sent as an empty body. */
  public static Response of(int code, String contentType, Value body) {
    return new Response(code, contentType, body, null, null);
  }

  /** An answer in plain text. */
  public static Response text(int code, String text) {
    return of(code, TEXT, Value.of(text));
  }

  /** An answer whose text is JSON. */
  public static Response json(int code, String json) {
    return of(code, "application/json", Value.of(json));
  }

  /** An answer with any bytes. ⊥ is sent as an empty body. */
  public static Response bytes(int code, Value body) {
    return of(code, BYTES, body);
  }

  static Response stream(Stream stream) {
    return new Response(200, BYTES, Value.EMPTY, stream, null);
  }

  /** This answer with the header {@code Location}, whose value must be a valid URL. */
  public Response withLocation(String url) {
    return new Response(code, type, body, stream, url);
  }

  /** This answer, but a refusal in plain text becomes the field {@code error} of an object. */
  Response withErrorInJson() {
    if (code < 400 || !type.equals(TEXT)) {
      return this;
    }
    String text = new String(body.toBytes(), StandardCharsets.UTF_8);
    return json(code, JsonText.object(json -> json.writeStringProperty("error", text)));
  }

  /** The HTTP status. */
  public int code() {
    return code;
  }

  /** The body. */
  public Value body() {
    return body;
  }

  /** Frees the stream of an answer whose body is not sent. */
  void discard() {
    if (stream != null) {
      stream.release();
    }
  }
}
