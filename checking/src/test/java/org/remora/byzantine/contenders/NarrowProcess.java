package org.remora.byzantine.contenders;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Function;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/** A process whose links refuse large messages, as those of real machines do. */
public final class NarrowProcess extends ForwardingProcess {
  /** The size of the largest message. */
  public static final int MESSAGE_BYTES_MAX = 3 << 19;

  /** The same process with such links. */
  public NarrowProcess(ProcessContext process) {
    super(process);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    Links links = process.links(channel, notation);
    return new Links() {
      @Override
      public void send(int to, Value message) {
        assertThat(message.length()).isLessThanOrEqualTo(MESSAGE_BYTES_MAX);
        links.send(to, message);
      }

      @Override
      public void broadcast(Value message) {
        assertThat(message.length()).isLessThanOrEqualTo(MESSAGE_BYTES_MAX);
        links.broadcast(message);
      }

      @Override
      public void onReceive(Receiver receiver) {
        links.onReceive(receiver);
      }
    };
  }
}
