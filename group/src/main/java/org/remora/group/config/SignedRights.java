package org.remora.group.config;

import java.util.List;
import org.remora.byzantine.log.RequestContents;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity.Role;

/**
 * The rights that a request to the Byzantine log needs, beside its signature.
 *
 * @param order describes a request that needs the administrator's role
 */
public record SignedRights(Role role, String order, List<Value> commands, List<Value> questions) {
  /** Reads a signed request or a learner's poll. Any input is safe. */
  public static SignedRights of(GroupFile group, Value request) {
    RequestContents contents = RequestContents.of(ByzantineGroup.of(group).log(), request);
    Role role =
        !contents.order().isEmpty()
            ? Role.ADMINISTRATOR
            : contents.commands().isEmpty() ? Role.READER : Role.WRITER;
    return new SignedRights(role, contents.order(), contents.commands(), contents.questions());
  }
}
