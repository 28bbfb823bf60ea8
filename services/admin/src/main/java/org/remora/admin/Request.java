package org.remora.admin;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.multipart.DefaultHttpDataFactory;
import io.netty.handler.codec.http.multipart.HttpData;
import io.netty.handler.codec.http.multipart.HttpPostMultipartRequestDecoder;
import io.netty.handler.codec.http.multipart.HttpPostRequestDecoder;
import io.netty.handler.codec.http.multipart.InterfaceHttpData;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.group.config.Audit;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;

/** An HTTP request that has arrived completely. Any thread may read it. */
public final class Request {
  private final HttpRequest head;
  private final Audit audit;
  private final String path;
  private final String query;

  /** The end of the path's first segment. */
  private final int split;

  private Value body = Value.EMPTY;

  // The port sets this before a handler sees the request.
  @Nullable ClientIdentity client;

  Request(HttpRequest head, Audit audit) {
    this.head = head;
    this.audit = audit;
    String uri = head.uri();
    if (!uri.startsWith("/")) {
      uri = uri.replaceFirst("^(?i)https?://[^/?]*", ""); // the form that proxies get
    }
    int mark = uri.indexOf('?');
    path = mark < 0 ? uri : uri.substring(0, mark);
    query = mark < 0 ? "" : uri.substring(mark + 1);
    int slash = path.indexOf('/', 1);
    split = slash < 0 ? path.length() : slash;
  }

  /** The method, in capitals. It is GET for HEAD, whose answer the server sends without a body. */
  public String method() {
    return isHead() ? "GET" : head.method().name();
  }

  boolean isHead() {
    return head.method().equals(HttpMethod.HEAD);
  }

  /** The path as it was sent, with its percent escapes. */
  public String path() {
    return path;
  }

  String firstSegment() {
    return path.substring(0, split);
  }

  /** The number of characters after the first segment, including the slash. */
  int restLength() {
    return path.length() - split;
  }

  /**
   * The part of the path that {@code *} stands for in the route, with its percent escapes resolved.
   * It may contain slashes, and may be empty.
   *
   * @throws HttpException with 400 if it is not valid UTF-8
   */
  public String rest() {
    return restLength() == 0 ? "" : text(path.substring(split + 1));
  }

  /**
   * The parameters of the query, in their order. A value may be any bytes, and is empty for a
   * parameter without {@code =}.
   *
   * @throws HttpException with 400 if an escape is invalid, or a parameter is given twice
   */
  public Map<String, Value> parameters() {
    if (query.isEmpty()) {
      return Map.of();
    }
    Map<String, Value> parameters = new LinkedHashMap<>();
    // In a query, unlike in a path, a plus stands for a space.
    for (String part : query.replace('+', ' ').split("&", -1)) {
      int equals = part.indexOf('=');
      String name = text(equals < 0 ? part : part.substring(0, equals));
      ByteBuffer value = bytes(equals < 0 ? "" : part.substring(equals + 1));
      if (!part.isEmpty() && parameters.put(name, Value.copyOf(value, 0, value.limit())) != null) {
        throw new HttpException(400, "the parameter " + name + " is given twice");
      }
    }
    return Collections.unmodifiableMap(parameters);
  }

  /** The client that has sent this request; empty for an unknown one at an open route. */
  public Optional<ClientIdentity> client() {
    return Optional.ofNullable(client);
  }

  /**
   * Checks the role of the client.
   *
   * @throws HttpException with 403 if it is lower, or the client is unknown
   */
  public void demand(ClientIdentity.Role role) {
    if (client == null || !client.role().includes(role)) {
      throw forbidden("lacks the role " + role + " for " + method() + " " + firstSegment());
    }
  }

  /**
   * Also checks that a key, or all keys with this beginning, are under the client's prefix.
   *
   * @throws HttpException with 403 if not
   */
  public void demand(ClientIdentity.Role role, String key) {
    demand(role);
    String prefix = Objects.requireNonNull(client).prefix();
    if (!key.startsWith(prefix)) {
      throw forbidden("may use only keys that begin with '" + prefix + "'");
    }
  }

  private HttpException forbidden(String why) {
    String text = (client == null ? "an unknown client" : client) + " " + why;
    audit.refused(client, text);
    return new HttpException(403, text);
  }

  /** The method, the path and the query. */
  String line() {
    return method() + " " + path + (query.isEmpty() ? "" : "?" + query);
  }

  /** The first header of that name, in any letter case. */
  public Optional<String> header(String name) {
    return Optional.ofNullable(head.headers().get(name));
  }

  /** The body; empty if there is none. */
  public Value body() {
    return body;
  }

  /**
   * The parts of a body of the type {@code multipart/form-data}, by their names. This takes long
   * for a large body, so call it on a thread of your own.
   *
   * @throws HttpException with 400 if the body has another form, or two parts have the same name
   */
  public Map<String, Value> formParts() {
    HttpPostMultipartRequestDecoder decoder = null;
    try {
      if (!HttpPostRequestDecoder.isMultipart(head)) {
        throw new HttpException(400, "the content type must be multipart/form-data");
      }
      decoder = new HttpPostMultipartRequestDecoder(new DefaultHttpDataFactory(false), head);
      decoder.offer(new DefaultLastHttpContent(Unpooled.wrappedBuffer(body.toBytes())));
      Map<String, Value> parts = new LinkedHashMap<>();
      for (InterfaceHttpData part : decoder.getBodyHttpDatas()) {
        if (parts.put(part.getName(), Value.of(((HttpData) part).get())) != null) {
          throw new HttpException(400, "the form has two parts named " + part.getName());
        }
      }
      return parts;
    } catch (DecoderException | IOException e) {
      throw new HttpException(400, "the multipart form is invalid: " + e.getMessage());
    } finally {
      if (decoder != null) {
        decoder.destroy();
      }
    }
  }

  void complete(Value content) {
    body = content;
  }

  private static String text(String raw) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes(raw)).toString();
    } catch (CharacterCodingException e) {
      // Java would replace the invalid bytes, and so take different keys for the same.
      throw new HttpException(400, "the percent escapes are not valid UTF-8 in " + raw);
    }
  }

  /** Resolves escapes. Netty makes one character of each byte that was sent. */
  private static ByteBuffer bytes(String raw) {
    ByteBuffer bytes = ByteBuffer.allocate(raw.length());
    int at = 0;
    while (at < raw.length()) {
      if (raw.charAt(at) != '%') {
        bytes.put((byte) raw.charAt(at++));
      } else if (at + 2 < raw.length()
          && HexFormat.isHexDigit(raw.charAt(at + 1))
          && HexFormat.isHexDigit(raw.charAt(at + 2))) {
        bytes.put((byte) HexFormat.fromHexDigits(raw, at + 1, at + 3));
        at += 3;
      } else {
        throw new HttpException(400, "invalid percent escape in " + raw);
      }
    }
    return bytes.flip();
  }
}
