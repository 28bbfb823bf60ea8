package org.remora.byzantine.broadcast;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Signed;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/** The text of a broadcast's registers in traces: the messages of Paxos that they carry. */
public final class BroadcastNotation {
  private static final int ANY = Integer.MAX_VALUE;

  /** By channel. */
  private static final Map<Integer, Function<Value, String>> OF_PAXOS = ofPaxos();

  private BroadcastNotation() {}

  /** Paxos names its notations when it opens its channels. */
  private static Map<Integer, Function<Value, String>> ofPaxos() {
    Map<Integer, Function<Value, String>> notations = new HashMap<>();
    ReplayedProcess idle = new ReplayedProcess(2, 3);
    ProcessContext process =
        new ForwardingProcess(idle) {
          @Override
          public Links links(int channel, Function<Value, String> notation) {
            notations.put(channel, notation);
            return super.links(channel, notation);
          }
        };
    var _ =
        CrashAlgorithm.PAXOS.join(
            process, ScriptedOmega.start(process, 1, List.of()), Instance.of(1));
    idle.settle();
    return notations;
  }

  /** The text of any bytes. */
  public static String of(Value register) {
    Signed signed = Signed.decode(register, ANY);
    Certificate proof = Certificate.decode(register, ANY, ANY);
    if (signed != null) {
      return message(signed.content());
    } else if (proof != null) {
      return "proven " + message(proof.content());
    }
    // An L1 proof is a bare signature, of the simulator or of Ed25519.
    return register.length() == 32 || register.length() == 64
        ? "saw no other"
        : register.toString();
  }

  private static String message(Value bytes) {
    HistoryMessage message = HistoryMessage.decode(bytes, ANY);
    if (message == null) {
      return bytes.toString();
    }
    return message.outputs().isEmpty()
        ? "history"
        : message.outputs().stream()
            .map(BroadcastNotation::output)
            .distinct()
            .collect(Collectors.joining(" + "));
  }

  private static String output(HistoryMessage.Output output) {
    Function<Value, String> paxos = OF_PAXOS.get(output.channel());
    try {
      return paxos == null
          ? "input " + new ValueReader(output.payload()).takeValue()
          : paxos
              .apply(output.payload())
              .replaceFirst("(?s)\\[(?:proposal=\\d+, )?\\w+=(.*)]", " $1");
    } catch (MalformedValueException garbage) {
      return output.payload().toString();
    }
  }
}
