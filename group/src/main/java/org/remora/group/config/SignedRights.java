package org.remora.group.config;

import java.util.List;
import java.util.stream.Stream;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.tools.RequestContents;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.socket.ClientIdentity.Role;

/** Finds the rights that a request to the Byzantine log needs, beside its signature. */
public final class SignedRights {
  private static final Store NO_STORE =
      new Store() {
        @Override
        public String keyOf(Value bytes, boolean isCommand) {
          return "";
        }

        @Override
        public boolean restores(Value command) {
          return false;
        }
      };

  private final ByzantineLog log;
  private final Store store;
  private final Audit audit;

  /** The {@linkplain StateMachine#feature feature} of the store. Any input and thread are safe. */
  public interface Store {
    /** The common beginning of all keys that a command or a question could read or change. */
    String keyOf(Value bytes, boolean isCommand);

    /** Whether a command is a piece of a backup. */
    boolean restores(Value command);
  }

  /**
   * The rights for one request.
   *
   * @param keys what a client's prefix must cover; empty for a client without one
   */
  public record Needed(Role role, List<String> keys) {}

  /** The rights at one replica. */
  public SignedRights(GroupFile group, int replica, StateMachine machine) {
    log = ByzantineGroup.of(group).log();
    store = machine.feature(Store.class).orElse(NO_STORE);
    audit = new Audit("replica " + replica);
  }

  /** Reads a signed request or a learner's poll, and logs it if it is a permitted order. */
  public Needed of(ClientIdentity client, Value request) {
    RequestContents contents = RequestContents.of(log, request);
    boolean restores = contents.commands().stream().anyMatch(store::restores);
    if (restores || !contents.order().isEmpty()) {
      if (client.role() == Role.ADMINISTRATOR && restores) {
        audit.piece(client, "a restore");
      } else if (client.role() == Role.ADMINISTRATOR) {
        audit.action(client, contents.order());
      }
      return new Needed(Role.ADMINISTRATOR, List.of());
    }
    return new Needed(
        contents.commands().isEmpty() ? Role.READER : Role.WRITER,
        client.prefix().isEmpty()
            ? List.of()
            : Stream.concat(
                    contents.commands().stream().map(each -> store.keyOf(each, true)),
                    contents.questions().stream().map(each -> store.keyOf(each, false)))
                .toList());
  }
}
