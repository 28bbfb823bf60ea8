package org.remora.testing.edit;

import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.dataformat.cbor.CBORFactory;
import tools.jackson.dataformat.cbor.CBORReadFeature;
import tools.jackson.dataformat.cbor.CBORWriteFeature;

/** Reads JSON and CBOR into maps and lists, and writes them back. */
final class Documents {
  // Never change these settings: a printed plan must repeat the same edits.
  static final Documents JSON =
      new Documents(
          JsonFactory.builder()
              .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
              .build());
  static final Documents CBOR =
      new Documents(
          CBORFactory.builder()
              .disable(
                  CBORReadFeature.READ_UNDEFINED_AS_EMBEDDED_OBJECT,
                  CBORReadFeature.READ_SIMPLE_VALUE_AS_EMBEDDED_OBJECT,
                  CBORReadFeature.DECODE_USING_STANDARD_NEGATIVE_BIGINT_ENCODING)
              .disable(CBORWriteFeature.ENCODE_USING_STANDARD_NEGATIVE_BIGINT_ENCODING)
              .build());

  private final TokenStreamFactory factory;

  private Documents(TokenStreamFactory factory) {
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
    try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), bytes.toBytes())) {
      parser.nextToken();
      Object document = read(parser, bytes);
      return parser.nextToken() == null ? document : null;
    } catch (RuntimeException otherFormat) {
      return null;
    }
  }

  private @Nullable Object read(JsonParser parser, Value bytes) {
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
      case VALUE_STRING -> parser.getString();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      default -> parser.getEmbeddedObject();
    };
  }

  Value write(Object document) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator = factory.createGenerator(ObjectWriteContext.empty(), bytes)) {
      write(generator, document);
    }
    return Value.of(bytes.toByteArray());
  }

  private static void write(JsonGenerator generator, @Nullable Object object) {
    switch (object) {
      case Map<?, ?> fields -> {
        generator.writeStartObject(fields, fields.size());
        for (Map.Entry<?, ?> field : fields.entrySet()) {
          if (field.getKey() instanceof Long integer) {
            generator.writePropertyId(integer);
          } else {
            generator.writeName((String) field.getKey());
          }
          write(generator, field.getValue());
        }
        generator.writeEndObject();
      }
      case List<?> elements -> {
        generator.writeStartArray(elements, elements.size());
        for (Object element : elements) {
          write(generator, element);
        }
        generator.writeEndArray();
      }
      case null -> generator.writeNull();
      case String text -> generator.writeString(text);
      case Boolean flag -> generator.writeBoolean(flag);
      case byte[] bytes -> generator.writeBinary(bytes);
      case Double number -> generator.writeNumber(number);
      case Float number -> generator.writeNumber(number);
      case BigInteger number -> generator.writeNumber(number);
      case BigDecimal number -> generator.writeNumber(number);
      case Number number -> generator.writeNumber(number.longValue());
      default -> throw new IllegalStateException("a document cannot hold " + object.getClass());
    }
  }
}
