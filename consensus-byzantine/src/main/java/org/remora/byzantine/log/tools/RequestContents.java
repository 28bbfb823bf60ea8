package org.remora.byzantine.log.tools;

import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Request;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * What a request to {@link ByzantineReplica#answer} asks for, so that a port can check its sender's
 * rights. The signature is not checked here. Immutable.
 *
 * @param order describes a request that only the administrator may sign; otherwise empty
 * @param commands for the state machine
 * @param questions for the state machine. A learner's poll, which can fetch the whole state, has ⊥
 */
public record RequestContents(String order, List<Value> commands, List<Value> questions) {
  /** Copies the lists. */
  public RequestContents {
    commands = List.copyOf(commands);
    questions = List.copyOf(questions);
  }

  /** Reads any bytes. A malformed request, which every replica refuses, asks for nothing. */
  public static RequestContents of(ByzantineLog log, Value bytes) {
    if (Poll.isPoll(bytes)) {
      return new RequestContents("", List.of(), List.of(Value.BOTTOM));
    }
    Config config = log.config();
    Request request = Request.decode(bytes);
    List<Request> parts = request == null ? List.of() : Batch.parts(request, config);
    String order = "";
    List<Value> commands = new ArrayList<>();
    List<Value> questions = new ArrayList<>();
    for (Request part : parts) {
      Operation operation = Operation.decode(part.command());
      if (operation != null) {
        String signer = ", signed as client " + (part.client() - config.processes());
        switch (operation.kind()) {
          case COMMAND -> commands.add(operation.content());
          case QUESTION -> questions.add(operation.content());
          case END -> order = "the end of the log" + signer;
          case FETCH -> order = "a part of the final state" + signer;
          case CLIENTS -> order = describe(operation.content()) + signer;
          case LEAD -> order = "another leader" + signer;
          case SESSIONS, BATCH -> {}
        }
      }
    }
    return new RequestContents(order, commands, questions);
  }

  private static String describe(Value bytes) {
    try {
      ClientChange change = ClientChange.decode(bytes);
      return switch (change.kind()) {
        case ADD -> "a new client";
        case REMOVE -> "the removal of client " + change.client();
        case REKEY -> "a new key for client " + change.client();
        case FREE -> "the end of the sessions of client " + change.client();
        case LIST -> "the table of clients";
      };
    } catch (MalformedValueException garbage) {
      return "a malformed change of the clients";
    }
  }
}
