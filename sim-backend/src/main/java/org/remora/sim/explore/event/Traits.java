package org.remora.sim.explore.event;

import java.util.concurrent.atomic.AtomicLongArray;
import org.remora.sim.explore.table.Interner;

/**
 * Caches the attributes of the requests, answers and messages that are in flight in the explorer
 * (the model checker), such as their process and memory. The attributes of one item are packed into
 * a {@code long}. They depend only on the item's id, so two threads that compute them at the same
 * time get the same result.
 */
public final class Traits {
  private static final int KNOWN = 1;
  private static final int REQUEST = 2;
  private static final int READ = 4;
  private static final int PLACE_BITS = 8;
  private static final int PROCESS_SHIFT = 3;
  private static final int MEMORY_SHIFT = PROCESS_SHIFT + PLACE_BITS;
  private static final int REGION_SHIFT = MEMORY_SHIFT + PLACE_BITS;
  private static final int PLACE = (1 << PLACE_BITS) - 1;
  private static final int SPAN_BITS = 16;
  private static final int SPAN = (1 << SPAN_BITS) - 1;

  /** Stands for all registers. */
  private static final int ALL = SPAN;

  /** The span of a greeting. No range of registers has it. */
  private static final int GREETING = -1;

  private final Runs runs;
  private final Interner<InFlight> inFlight;
  private final Interner<Integer> regions = new Interner<>();
  private volatile AtomicLongArray byNumber = new AtomicLongArray(64);

  /** An empty cache for the items that {@code inFlight} numbers. */
  public Traits(Interner<InFlight> inFlight, Runs runs) {
    this.runs = runs;
    this.inFlight = inFlight;
  }

  /** The traits of a number in flight. */
  public long of(int number) {
    AtomicLongArray known = byNumber;
    long traits = number < known.length() ? known.get(number) : 0;
    return traits != 0 ? traits : compute(number);
  }

  /** Whether the item is a request, and not an answer or a message. */
  public static boolean isRequest(long traits) {
    return (traits & REQUEST) != 0;
  }

  /** Whether the item is a request that only reads. */
  public static boolean isReadRequest(long traits) {
    return (traits & (REQUEST | READ)) == (REQUEST | READ);
  }

  /** The process that submitted a request, or at which an answer or message arrives. */
  public static int process(long traits) {
    return (int) (traits >> PROCESS_SHIFT) & PLACE;
  }

  /** The memory of a request or answer; 0 for a message. */
  public static int memory(long traits) {
    return (int) (traits >> MEMORY_SHIFT) & PLACE;
  }

  /**
   * Whether two requests, given by their numbers, commute at every content. They do in three cases:
   *
   * <ul>
   *   <li>They are at different regions, because each region has its own permission and registers.
   *   <li>Both only read.
   *   <li>Neither changes a permission or wishes, and they have no register in common. The effect
   *       on a register, and the answer, depend only on that register and the permission.
   * </ul>
   *
   * <p>A greeting commutes with all requests except those of the run that it fences.
   */
  public boolean areIndependent(int one, int other) {
    long first = of(one);
    long second = of(other);
    if (first >> Integer.SIZE == GREETING || second >> Integer.SIZE == GREETING) {
      return process(first) != runs.earlier() && process(second) != runs.earlier();
    }
    return (int) first >>> REGION_SHIFT != (int) second >>> REGION_SHIFT
        || (first & second & READ) != 0
        || areApart((int) (first >>> Integer.SIZE), (int) (second >>> Integer.SIZE));
  }

  private static boolean areApart(int one, int other) {
    return one >>> SPAN_BITS > (other & SPAN) || other >>> SPAN_BITS > (one & SPAN);
  }

  /** The first and the last register that an operation accesses, packed into one number. */
  private static int span(MemoryOperation operation) {
    if (operation instanceof MemoryOperation.Read read) {
      return span(read.first(), read.first() + read.count() - 1);
    }
    if (operation instanceof MemoryOperation.Write write) {
      return span(write.register(), write.register());
    }
    if (operation instanceof MemoryOperation.Swap swap) {
      return span(swap.register(), swap.register());
    }
    if (operation instanceof MemoryOperation.Greeting) {
      return GREETING;
    }
    return ALL; // a change of permission, or a wish, which may change the epoch
  }

  private static int span(int first, int last) {
    return last < SPAN ? (first << SPAN_BITS) | last : ALL;
  }

  private synchronized long compute(int number) {
    InFlight moving = inFlight.get(number);
    long traits;
    if (moving instanceof InFlight.Request request) {
      MemoryOperation operation = request.operation();
      traits =
          KNOWN
              | REQUEST
              | (operation instanceof MemoryOperation.Read ? READ : 0)
              | place(request.process(), request.memory())
              | (region(operation) & 0xFFFFFFFFL)
              | ((long) span(operation) << Integer.SIZE);
    } else if (moving instanceof InFlight.Answer answer) {
      traits = KNOWN | place(answer.process(), answer.memory());
    } else {
      traits = KNOWN | place(((InFlight.Message) moving).to(), 0);
    }
    AtomicLongArray known = byNumber;
    if (number >= known.length()) {
      AtomicLongArray more = new AtomicLongArray(Math.max(number + 1, 2 * known.length()));
      for (int i = 0; i < known.length(); i++) {
        more.set(i, known.get(i));
      }
      known = more;
      byNumber = more;
    }
    known.set(number, traits);
    return traits;
  }

  private static int place(int process, int memory) {
    if (process > PLACE || memory > PLACE) {
      throw new IllegalStateException(
          "the model checker supports at most " + PLACE + " processes or memories");
    }
    return (process << PROCESS_SHIFT) | (memory << MEMORY_SHIFT);
  }

  private int region(MemoryOperation operation) {
    int region = regions.number(operation.region());
    if (region >= 1 << (Integer.SIZE - REGION_SHIFT)) {
      throw new IllegalStateException(
          "too many memory regions: the model checker supports at most "
              + (1 << (Integer.SIZE - REGION_SHIFT)));
    }
    return region << REGION_SHIFT;
  }
}
