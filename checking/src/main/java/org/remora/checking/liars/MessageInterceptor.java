package org.remora.checking.liars;

import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Message;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Wraps a process, so that its outgoing messages can be changed, delayed or dropped. Tests and the
 * simulated Byzantine replicas ({@code Liar}) use it.
 */
public final class MessageInterceptor extends ForwardingProcess {
  /** Decides what happens to each message. */
  public interface Script {
    /**
     * Returns the message to send in place of this one.
     *
     * @param send sends the message as it is; a script that holds it up may run this later
     * @return null if nothing is sent now
     */
    @Nullable Message sent(int from, int to, Message message, Runnable send);
  }

  private final Script script;

  /** Wraps a process; {@code script} gets each message, once for each receiver. */
  public MessageInterceptor(ProcessContext process, Script script) {
    super(process);
    this.script = script;
  }

  /** A process that sends only the messages that {@code sends} accepts by receiver and kind. */
  public static MessageInterceptor only(
      ProcessContext process, BiPredicate<Integer, Message.Kind> sends) {
    return new MessageInterceptor(
        process, (from, to, message, send) -> sends.test(to, message.kind()) ? message : null);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    Links links = process.links(channel, notation);
    if (channel == ReleaseExchange.channel(0)) {
      return links;
    }
    return new Links() {
      @Override
      public void send(int to, Value message) {
        Message sent =
            script.sent(
                self(),
                to,
                Objects.requireNonNull(Message.decode(message)),
                () -> links.send(to, message));
        if (sent != null) {
          links.send(to, sent.encode());
        }
      }

      @Override
      public void broadcast(Value message) {
        for (int to = 1; to <= processes(); to++) {
          send(to, message);
        }
      }

      @Override
      public void onReceive(Receiver receiver) {
        links.onReceive(receiver);
      }
    };
  }
}
