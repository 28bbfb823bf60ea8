package org.remora.sim.diagram;

import java.io.BufferedWriter;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.sim.TraceEvent;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;

/**
 * Writes a trace as JSON lines: one object per event, in the order of the events, each line ended
 * by a line feed. An object has these fields, in this order. Fields that do not apply are omitted.
 *
 * <table>
 *   <caption>Fields</caption>
 *   <tr><td>delays</td><td>number</td><td>the virtual time, not rounded, in units of one
 *       message delay (1,000 virtual nanoseconds)</td></tr>
 *   <tr><td>event</td><td>string</td><td>request, effect, answer, send, receive, timer,
 *       process-crash, memory-crash or mark: see {@link TraceEvent.Kind}</td></tr>
 *   <tr><td>process</td><td>number</td><td>the process of the step, operation or message; for
 *       receive, the sender</td></tr>
 *   <tr><td>memory</td><td>number</td><td>the memory, in request, effect, answer and
 *       memory-crash events</td></tr>
 *   <tr><td>to</td><td>number</td><td>the receiver, in send and receive events; a send event
 *       without this field is a broadcast</td></tr>
 *   <tr><td>id</td><td>number</td><td>the number of the operation or message, the same in all
 *       of its events</td></tr>
 *   <tr><td>text</td><td>string</td><td>a readable description</td></tr>
 *   <tr><td>outcome</td><td>string</td><td>the outcome of an operation, in effect and answer
 *       events: ack (done), nak (refused), unknown, or torn (only the first part of a write has
 *       taken effect). For a read, ack is followed by a space and the values that were read</td></tr>
 * </table>
 *
 * <p>Later versions may add fields, but do not rename existing fields or change their meaning.
 * Every method throws {@link UncheckedIOException} if writing fails. Not thread-safe.
 */
public final class TraceWriter implements Consumer<TraceEvent>, AutoCloseable {
  private static final JsonFactory JSON = JsonFactory.builder().rootValueSeparator("").build();
  private static final BigDecimal DELAY_NANOS = BigDecimal.valueOf(Clock.DELAY_NANOS);

  private final JsonGenerator json;

  /** Creates a writer to {@code out}; {@link #close} closes it. */
  public TraceWriter(Writer out) {
    json = JSON.createGenerator(ObjectWriteContext.empty(), out);
  }

  /** Creates a writer of UTF-8 to {@code out}; {@link #close} closes it. */
  public TraceWriter(OutputStream out) {
    this(new BufferedWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8)));
  }

  @Override
  public void accept(TraceEvent event) {
    try {
      json.writeStartObject();
      json.writeName("delays");
      json.writeNumber(delays(event.nanos()));
      json.writeStringProperty("event", Names.of(event.kind()));
      number("process", event.process());
      number(peer(event.kind()), event.peer());
      number("id", event.id());
      text("text", event.text());
      text("outcome", event.outcome());
      json.writeEndObject();
      json.writeRaw('\n');
    } catch (JacksonIOException e) {
      throw new UncheckedIOException(e.getCause());
    }
  }

  /** Writes what is still buffered and closes the underlying stream. */
  @Override
  public void close() {
    try {
      json.close();
    } catch (JacksonIOException e) {
      throw new UncheckedIOException(e.getCause());
    }
  }

  /**
   * Converts a time to delays. The result is exact, because a delay is a power of ten in
   * nanoseconds.
   */
  static String delays(long nanos) {
    return BigDecimal.valueOf(nanos).divide(DELAY_NANOS).stripTrailingZeros().toPlainString();
  }

  private static String peer(TraceEvent.Kind kind) {
    return switch (kind) {
      case SEND, RECEIVE -> "to";
      default -> "memory";
    };
  }

  private void number(String field, long value) {
    if (value != 0) {
      json.writeNumberProperty(field, value);
    }
  }

  private void text(String field, String value) {
    if (!value.isEmpty()) {
      json.writeStringProperty(field, value);
    }
  }

  /**
   * Formats a value in the given notation. Falls back to the value's own text where the notation
   * fails.
   */
  public static String written(Value value, Function<Value, String> notation) {
    try {
      return notation.apply(value);
    } catch (RuntimeException garbage) {
      // The value may be torn or come from a Byzantine process. Tracing must not change the run.
      return value.toString();
    }
  }
}
