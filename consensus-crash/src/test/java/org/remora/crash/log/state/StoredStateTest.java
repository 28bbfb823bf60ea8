package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

class StoredStateTest {
  private static Command command(long session, long sequence, String text) {
    return new Command(Command.Kind.APPLY, session, sequence, 1, Value.of(text));
  }

  @Test
  void repeatedCommandsAndThoseWithoutASessionDoNotCount() {
    replay(LogRules.KEPT);
  }

  @Test
  void theMutationsAreCaught() {
    LogRules appliesAgain =
        new LogRules() {
          @Override
          public boolean deduplicates() {
            return false;
          }
        };
    assertThatThrownBy(() -> replay(appliesAgain)).hasMessageContaining("[\"a\", \"a\", \"c\"]");
    LogRules trustsProgram =
        new LogRules() {
          @Override
          public boolean checksReplay() {
            return false;
          }
        };
    assertThatThrownBy(() -> replay(trustsProgram)).hasMessageContaining("to raise a throwable");
  }

  private static void replay(LogRules rules) {
    List<String> applied = new ArrayList<>();
    StateMachine failing =
        new StateMachine() {
          @Override
          public Value apply(long index, Value command) {
            applied.add(command.asText());
            throw new IllegalStateException("after its effect");
          }

          @Override
          public Value query(Value question) {
            return question;
          }

          @Override
          public Value snapshot() {
            return Value.EMPTY;
          }

          @Override
          public void restore(Value snapshot) {}
        };
    StoredState state = new StoredState(failing, LogSettings.of(1), rules);
    state.record(
        1,
        Command.encodeAll(
            List.of(new Command(Command.Kind.OPEN, 7, 1, 1, Value.EMPTY), command(1, 1, "a"))));
    state.record(2, Value.EMPTY);
    state.record(
        3,
        Command.encodeAll(
            List.of(command(1, 1, "a"), command(2, 1, "b"), Command.COMPARE, command(1, 2, "c"))));
    assertThat(applied).containsExactly("a", "c");

    Value succeeded =
        new ValueWriter()
            .putByte(0x20)
            .putInt(Integer.BYTES)
            .putInt(77)
            .putBytes(Command.encodeAll(List.of(command(1, 3, "d"))))
            .toValue();
    assertThatThrownBy(() -> state.record(4, succeeded)).hasMessageContaining("other results");
  }
}
