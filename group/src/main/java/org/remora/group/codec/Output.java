package org.remora.group.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/** The generator of one encoding, with the objects that the encoding has met. */
final class Output extends JsonGeneratorDelegate {
  /** The number of each mutable object that was written. */
  final IdentityHashMap<Object, Integer> numbers = new IdentityHashMap<>(2);

  /** How many objects were written, the immutable ones included. */
  int count;

  /** The objects that are being written. Meeting one of them again is a cycle. */
  final Set<Object> open;

  /** The hash tables that were sorted. Without it, nested ones would take exponential time. */
  final IdentityHashMap<Object, List<?>> sorted;

  private final JsonFactory factory;

  Output(JsonFactory factory, OutputStream bytes) throws IOException {
    super(factory.createGenerator(bytes), false);
    this.factory = factory;
    open = Collections.newSetFromMap(new IdentityHashMap<>(4));
    sorted = new IdentityHashMap<>(2);
  }

  /** An output for a key that is encoded only to sort it. */
  Output(Output outer, OutputStream bytes) throws IOException {
    super(outer.factory.createGenerator(bytes), false);
    factory = outer.factory;
    open = outer.open;
    sorted = outer.sorted;
    // The new generator counts from 0, but runs on the same stack.
    factory.streamWriteConstraints().validateNestingDepth(open.size());
  }

  // Processors differ in the bits of the NaN that they compute.

  @Override
  public void writeNumber(double number) throws IOException {
    super.writeNumber(Double.isNaN(number) ? Double.NaN : number);
  }

  @Override
  public void writeNumber(float number) throws IOException {
    super.writeNumber(Float.isNaN(number) ? Float.NaN : number);
  }

  @Override
  public void writeArray(double[] numbers, int offset, int length) throws IOException {
    writeStartArray(numbers, length);
    for (int i = offset; i < offset + length; i++) {
      writeNumber(numbers[i]);
    }
    writeEndArray();
  }
}
