package org.remora.crash.log.context;

import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the messages of a replica, and decodes those that arrive. */
public final class Messenger {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** More than any message adds to one entry. */
  private static final int MESSAGE_HEADER_BYTES_MAX = 64;

  private final ProcessContext process;
  private final Links links;

  /** The replicas that have sent messages unknown to this release; each is logged once. */
  private final Set<Integer> unreadable = new TreeSet<>();

  /** Opens the channel of the log with these settings. */
  public Messenger(ProcessContext process, LogSettings settings) {
    this.process = process;
    links = process.links(Layout.id(settings), message -> LogMessage.decode(message).toString());
  }

  /** Sets the receiver of the encoded messages. */
  public void onReceive(Links.Receiver receiver) {
    links.onReceive(receiver);
  }

  /** As {@link Links#onBreak}. */
  public void onBreak(IntConsumer listener) {
    links.onBreak(listener);
  }

  /** The message in a value; null if this release cannot read it. It then counts as lost. */
  public @Nullable LogMessage decode(int from, Value value) {
    try {
      return LogMessage.decode(value);
    } catch (MalformedValueException notOurs) {
      if (unreadable.add(from)) {
        LOG.warn(
            "replica {} ignores an unreadable message from replica {}: {}",
            process.self(),
            from,
            notOurs.getMessage());
      }
      return null;
    }
  }

  /** Sends to one process. */
  public void send(int to, LogMessage message) {
    links.send(to, message.encode());
  }

  /** Sends to all of these replicas except this one. */
  public void broadcast(ProcessSet replicas, LogMessage message) {
    Value value = message.encode();
    for (int p = 1; p <= process.processes(); p++) {
      if (p != process.self() && replicas.contains(p)) {
        links.send(p, value);
      }
    }
  }

  /** The size of the largest entry that a message can carry. */
  public int entryBytesMax() {
    return links.messageBytesMax() - MESSAGE_HEADER_BYTES_MAX;
  }
}
