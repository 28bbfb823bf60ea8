package org.remora.group.member;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.remora.crash.log.StateMachine;
import org.remora.group.database.DatabaseMachine;
import org.remora.group.service.ServiceCore;

/** Refuses a state machine that wraps another one, and would break it without a sign. */
public final class Wrappers {
  private Wrappers() {}

  /**
   * Checks a machine before its start.
   *
   * @throws IllegalArgumentException that names the methods to forward
   */
  @SuppressWarnings("ReferenceEquality") // The same object is meant.
  public static void check(StateMachine machine) {
    if (machine.feature(DatabaseMachine.class).isPresent()) {
      return; // No program can wrap it, and it takes no question before it is opened.
    }
    boolean forwards =
        machine.feature(StateMachine.class).filter(inner -> inner != machine).isPresent();
    if (!forwards && !ServiceCore.isHiddenIn(machine)) {
      return;
    }
    List<String> inherited =
        Stream.of(machine.getClass().getMethods())
            .filter(method -> method.getDeclaringClass() == StateMachine.class)
            .map(Wrappers::signature)
            .sorted()
            .toList();
    if (!forwards || !inherited.isEmpty()) {
      throw new IllegalArgumentException(
          machine.getClass().getName()
              + " wraps a state machine, which needs all its calls: forward "
              + (inherited.isEmpty() ? "feature(Class)" : String.join(", ", inherited))
              // Its entries were applied without the service's rules, so a replay could differ.
              + (forwards
                  ? ""
                  : ". If a group has run with this wrapper, first give the wrapper to"
                      + " OfflineBackup.write, and restore that backup into a new group"));
    }
  }

  private static String signature(Method method) {
    return Arrays.stream(method.getParameterTypes())
        .map(Class::getSimpleName)
        .collect(Collectors.joining(", ", method.getName() + "(", ")"));
  }
}
