package org.remora.testing.edit;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/** Reads JSON and CBOR into maps and lists, and writes them back. */
final class Documents {
  static final Documents JSON = new Documents(new JsonFactory());
  static final Documents CBOR = new Documents(new CBORFactory());

  private final JsonFactory factory;

  private Documents(JsonFactory factory) {
    this.factory = factory;
  }

  /** The map or list that the bytes hold, with nothing after it; otherwise null. */
  @Nullable Object read(Value bytes) {
    int first = bytes.length() < 2 ? 0 : bytes.byteAt(0) & 0xff;
    if (factory instanceof CBORFactory
        ? first >> 6 != 2
        : (first != '{' && first != '[') || bytes.byteAt(bytes.length() - 1) <= ' ') {
      return null;
    }
    try (JsonParser parser = factory.createParser(bytes.toBytes())) {
      parser.nextToken();
      Object document = read(parser, bytes);
      return parser.nextToken() == null ? document : null;
    } catch (IOException | RuntimeException otherFormat) {
      return null;
    }
  }

  private @Nullable Object read(JsonParser parser, Value bytes) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        Map<Object, @Nullable Object> fields = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
          // The parser shows CBOR's integer keys as text. Their first byte is below 0x40.
          boolean integer =
              factory instanceof CBORFactory
                  && (bytes.byteAt((int) parser.currentTokenLocation().getByteOffset()) & 0xc0)
                      == 0;
          Object key = integer ? Long.valueOf(parser.currentName()) : parser.currentName();
          parser.nextToken();
          fields.put(key, read(parser, bytes));
        }
        yield fields;
      }
      case START_ARRAY -> {
        List<@Nullable Object> elements = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          elements.add(read(parser, bytes));
        }
        yield elements;
      }
      case VALUE_NUMBER_INT ->
          parser.getNumberType() == JsonParser.NumberType.INT
              ? Long.valueOf(parser.getLongValue())
              : parser.getNumberValue();
      case VALUE_NUMBER_FLOAT -> parser.getNumberValue();
      case VALUE_STRING -> parser.getText();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      default -> parser.getEmbeddedObject();
    };
  }

  Value write(Object document) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator = factory.createGenerator(bytes)) {
      write(generator, document);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Value.of(bytes.toByteArray());
  }

  private static void write(JsonGenerator generator, @Nullable Object object) throws IOException {
    if (object instanceof Map<?, ?> fields) {
      generator.writeStartObject(fields, fields.size());
      for (Map.Entry<?, ?> field : fields.entrySet()) {
        if (field.getKey() instanceof Long integer) {
          generator.writeFieldId(integer);
        } else {
          generator.writeFieldName((String) field.getKey());
        }
        write(generator, field.getValue());
      }
      generator.writeEndObject();
    } else if (object instanceof List<?> elements) {
      generator.writeStartArray(elements, elements.size());
      for (Object element : elements) {
        write(generator, element);
      }
      generator.writeEndArray();
    } else {
      generator.writeObject(object);
    }
  }
}
