package org.remora.group.relay;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.remora.group.GroupBuilder;
import org.remora.group.TestGroup;

/** The machines of a {@link TestGroup}: threads of this JVM, or simulated ones. */
public interface TestMachines {
  /** Starts a member on its machine. */
  interface Start<M> {
    /** The group has its addresses. The member may keep its files in {@code home}. */
    M with(GroupBuilder group, Path home) throws IOException;
  }

  /** Starts a member, or its memory, on the machine with this number. */
  <M> M start(int number, Start<M> start) throws IOException;

  /** Ends what is left of a member's process. */
  default void kill(int number) {}

  /** Whether the machine has crashed since the member's start. */
  default boolean hasCrashed(int number) {
    return false;
  }

  /** Cuts these members off, and connects all others. */
  void isolate(Set<Integer> members);

  /** The test's clock. */
  long nanoTime();

  /** Lets time pass. */
  void sleep(Duration time) throws InterruptedException;

  /** Frees the machines and their files. */
  void close();
}
