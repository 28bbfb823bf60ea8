package org.remora.group.codec;

import java.io.OutputStream;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.compact.ObjectNumbers;
import tools.jackson.core.Base64Variant;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.util.JsonGeneratorDelegate;

/** The generator of one encoding, with the objects that the encoding has met. */
final class Output extends JsonGeneratorDelegate {
  /** The number of each mutable object that was begun; negative until it has ended. */
  ObjectNumbers numbers = new ObjectNumbers();

  /** How many objects were written, the immutable ones included. */
  int count;

  /** How many objects were begun. */
  int begun;

  /** Whether references are kept. False in a message, and inside a converted value. */
  boolean sharing;

  /** The hash tables that were sorted. Without it, nested ones would take exponential time. */
  private @Nullable IdentityHashMap<Object, List<?>> sorted;

  /** The same for tables that are written without sharing, which may give another order. */
  private @Nullable IdentityHashMap<Object, List<?>> sortedCopies;

  /** The survey that gets the bytes; null if they are kept. */
  final @Nullable Survey survey;

  /** The result of a survey; null without one. */
  final @Nullable IdentityHashMap<Object, Integer> ranks;

  /** The nesting depth of the outputs that wait for this one. */
  private final int depth;

  /** Whether the bytes serve only to sort a key. */
  final boolean sorting;

  /** The output that holds the detached views; null if this one does. */
  private final @Nullable Output first;

  private @Nullable Detached detached;

  /** The objects that are being written without sharing. */
  private final Set<Object> open;

  /** The mutable objects that are being written as parts of keys. Not used in a message. */
  final Set<Object> inKeys;

  private final TokenStreamFactory factory;

  /** How many elements of collections were written, and how many may be. */
  long items;

  private long itemsMax = Long.MAX_VALUE;

  /**
   * About the heap that the written objects, texts, arrays and numbers take, besides their bytes.
   * The replicas compare this number, so never change its terms.
   */
  long objectBytes;

  Output(TokenStreamFactory factory, OutputStream bytes, boolean state, long itemsMax) {
    this(factory, bytes, state, null, null);
    this.itemsMax = itemsMax;
  }

  /** An output for the encoding that follows a survey. */
  Output(Output surveyed, Survey survey, OutputStream bytes) {
    this(surveyed.factory, bytes, true, survey.ranks(), surveyed);
  }

  private Output(
      TokenStreamFactory factory,
      OutputStream bytes,
      boolean state,
      @Nullable IdentityHashMap<Object, Integer> ranks,
      @Nullable Output first) {
    super(factory.createGenerator(ObjectWriteContext.empty(), bytes), false);
    this.factory = factory;
    this.ranks = ranks;
    this.first = first;
    sharing = state;
    survey = bytes instanceof Survey target ? target : null;
    open = Collections.newSetFromMap(new IdentityHashMap<>(4));

    sorting = false;
    inKeys = state ? Collections.newSetFromMap(new IdentityHashMap<>(4)) : open;
    depth = 0;
  }

  /** An output for keys that are encoded only to sort them. */
  Output(Output outer, OutputStream bytes) {
    super(outer.factory.createGenerator(ObjectWriteContext.empty(), bytes), false);
    factory = outer.factory;
    ranks = outer.ranks;
    first = outer.first == null ? outer : outer.first;
    sharing = outer.sharing;
    survey = null;
    open = outer.open;
    inKeys = outer.inKeys;
    sorted = outer.sorted;
    sortedCopies = outer.sortedCopies;
    sorting = true;
    // The new generator counts from 0, but runs on the same stack.
    depth = outer.depth + outer.streamWriteContext().getNestingDepth() + 1;
    factory.streamWriteConstraints().validateNestingDepth(depth);
  }

  /** Passes on the bytes of a key. The objects of the next one are numbered anew. */
  void endKey() {
    flush();
    numbers = numbers.isEmpty() ? numbers : new ObjectNumbers();
    count = 0;
    begun = 0;
  }

  /** Counts the elements of a collection, before any work on them. Sorting writes no bytes. */
  void countItems(int more) {
    items += more;
    if (items > itemsMax) {
      throw new TooLarge();
    }
  }

  /** The cache for the current mode. The outputs of keys inherit it, so call this before them. */
  IdentityHashMap<Object, List<?>> sorted() {
    if (sorted == null || sortedCopies == null) {
      sorted = new IdentityHashMap<>(2);
      sortedCopies = new IdentityHashMap<>(2);
    }
    return sharing ? sorted : sortedCopies;
  }

  Detached detached() {
    Output holder = first == null ? this : first;
    if (holder.detached == null) {
      holder.detached = new Detached();
    }
    return holder.detached;
  }

  /** Tests the detached views, once the whole state was written. */
  void checkDetached() {
    if ((first == null ? this : first).detached != null) {
      detached().check(numbers.objects());
    }
  }

  /** Begins an object that no reference can lead back to. */
  void enter(Object value) {
    if (!open.add(value)) {
      throw new IllegalArgumentException(
          "the references form a cycle; replace one of them by a key or an id");
    }
  }

  void leave(Object value) {
    open.remove(value);
  }

  @Override
  public JsonGenerator writeStartObject(Object value) {
    objectBytes += 16;
    return super.writeStartObject(value);
  }

  @Override
  public JsonGenerator writeStartArray(Object value, int size) {
    objectBytes += 16;
    return super.writeStartArray(value, size);
  }

  @Override
  public JsonGenerator writeString(String text) {
    objectBytes += 44; // the String, its array, and their padding
    return super.writeString(text);
  }

  @Override
  public JsonGenerator writeBinary(Base64Variant variant, byte[] bytes, int offset, int length) {
    objectBytes += 44;
    return super.writeBinary(variant, bytes, offset, length);
  }

  /** A number in a collection is an object of its own. */
  private void countNumber() {
    objectBytes += streamWriteContext().inArray() ? 24 : 8;
  }

  @Override
  public JsonGenerator writeNumber(int number) {
    countNumber();
    return super.writeNumber(number);
  }

  @Override
  public JsonGenerator writeNumber(long number) {
    countNumber();
    return super.writeNumber(number);
  }

  @Override
  public JsonGenerator writeArray(int[] numbers, int offset, int length) {
    objectBytes += 16 + 3L * length;
    return super.writeArray(numbers, offset, length);
  }

  @Override
  public JsonGenerator writeArray(long[] numbers, int offset, int length) {
    objectBytes += 16 + 7L * length;
    return super.writeArray(numbers, offset, length);
  }

  // Processors differ in the bits of the NaN that they compute.

  @Override
  public JsonGenerator writeNumber(double number) {
    return super.writeNumber(Double.isNaN(number) ? Double.NaN : number);
  }

  @Override
  public JsonGenerator writeNumber(float number) {
    return super.writeNumber(Float.isNaN(number) ? Float.NaN : number);
  }

  @Override
  public JsonGenerator writeArray(double[] numbers, int offset, int length) {
    writeStartArray(numbers, length);
    for (int i = offset; i < offset + length; i++) {
      writeNumber(numbers[i]);
    }
    return writeEndArray();
  }
}
