package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/** The machines of a {@link TestGroup}: threads of this JVM, or simulated ones. */
interface TestMachines {
  /** Starts a member on its machine. */
  interface Start<M> {
    /** The group has its addresses. The member may keep its files in {@code home}. */
    M with(GroupBuilder group, Path home) throws IOException;
  }

  <M> M start(int number, Start<M> start) throws IOException;

  /** Ends what is left of a member's process. */
  default void kill(int number) {}

  /** Whether the machine has crashed since the member's start. */
  default boolean hasCrashed(int number) {
    return false;
  }

  void isolate(Set<Integer> members);

  long nanoTime();

  void sleep(Duration time) throws InterruptedException;

  void close();
}
