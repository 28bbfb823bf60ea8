package org.remora.sim.history;

/**
 * The sequential specification of a register, for linearizability checks. The register holds a
 * number, initially 0, and supports read, write and compare-and-swap.
 */
public record RegisterSpecification()
    implements Specification<Long, RegisterSpecification.Input, Long> {
  /** An operation on the register. */
  public sealed interface Input {}

  /** Returns the content. */
  public record Read() implements Input {}

  /**
   * Replaces the content; returns 0.
   *
   * @param value the new content
   */
  public record Write(long value) implements Input {}

  /**
   * Replaces the content if it is as expected; returns the previous content.
   *
   * @param expected the content to replace
   * @param desired the new content
   */
  public record CompareAndSwap(long expected, long desired) implements Input {}

  @Override
  public Long initial() {
    return 0L;
  }

  @Override
  public Outcome<Long, Long> apply(Long state, Input input) {
    if (input instanceof Write write) {
      return new Outcome<>(write.value, 0L);
    }
    if (input instanceof CompareAndSwap swap) {
      return new Outcome<>(state == swap.expected ? (Long) swap.desired : state, state);
    }
    return new Outcome<>(state, state);
  }
}
