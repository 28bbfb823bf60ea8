package org.remora.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.remora.log.Origin;

/** A service whose commands fail unless each comes once, and in order. */
final class Counter {
  static final Service<Counter> SERVICE =
      Service.of(Counter::new, Request.class)
          .withEvents(Event.class)
          .withRefusal(OutOfTurn.class)
          .withClockPeriod(Duration.ofHours(1));

  long count;

  sealed interface Request {}

  sealed interface Event {}

  record Counted(long number) implements Event {}

  record Said(String text) implements Event {}

  static final class OutOfTurn extends IllegalArgumentException {
    private static final long serialVersionUID = 1;
    final long count;

    OutOfTurn(long count) {
      this.count = count;
    }
  }

  record Next(long number, String padding) implements Request, Command.InContext<Counter, Long> {
    Next(long number) {
      this(number, "");
    }

    @Override
    public Long applyTo(Counter counter, Context context) {
      context.emit(new Counted(number));
      if (number != counter.count + 1) {
        throw new OutOfTurn(counter.count);
      }
      return ++counter.count;
    }
  }

  /** Emits a text of so many characters, and returns its position. */
  record Say(int length) implements Request, Command.InContext<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Context context) {
      return context.emit(new Said("x".repeat(length)));
    }
  }

  record Text(int length) implements Request, Command<Counter, String> {
    @Override
    public String applyTo(Counter counter) {
      return "x".repeat(length);
    }
  }

  record Entry(String padding) implements Request, Command.WithOrigin<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Origin origin, long index) {
      return index;
    }
  }

  record Count() implements Request, Query<Counter, Long> {
    @Override
    public Long answer(Counter counter) {
      return counter.count;
    }
  }

  record Share(int parts) implements Request, Query<Counter, Long> {
    @Override
    public Long answer(Counter counter) {
      return counter.count / parts;
    }
  }

  static TestGroup<Replicated<Counter>> group(boolean byzantine, long seed) throws Exception {
    var builder = TestGroup.of(3, SERVICE).seed(seed);
    return (byzantine ? builder.byzantine() : builder).start();
  }

  /** Submits the numbers without waiting. */
  static List<CompletableFuture<Long>> count(ServiceAccess<Counter> at, long first, long last) {
    List<CompletableFuture<Long>> results = new ArrayList<>();
    for (long number = first; number <= last; number++) {
      results.add(at.submit(new Next(number)));
    }
    return results;
  }

  static List<Long> joined(List<CompletableFuture<Long>> results) {
    return results.stream().map(CompletableFuture::join).toList();
  }

  static List<Long> numbers(long first, long last) {
    return LongStream.rangeClosed(first, last).boxed().toList();
  }
}
