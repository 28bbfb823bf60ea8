package org.remora.byzantine.log.context;

import java.util.List;
import org.remora.byzantine.Finding;
import org.remora.byzantine.Findings;
import org.remora.byzantine.log.format.Message;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;

/** The links to all replicas, and the record of those that are proven Byzantine. */
public final class Peers {
  private final Links links;
  private final Status status;
  private final Findings findings = new Findings();

  Peers(ProcessContext process, Status status) {
    this.status = status;
    links = process.links(Message.CHANNEL, Message::notation);
  }

  /** Sets the receiver of all messages, which gets them unchecked. */
  public void onReceive(Links.Receiver receiver) {
    links.onReceive(receiver);
  }

  /** Sends a message to all replicas, including this one. */
  public void broadcast(Message message) {
    links.broadcast(message.encode());
  }

  /** Sends a message to one replica. */
  public void send(int to, Message message) {
    links.send(to, message.encode());
  }

  /** Records that a process is proven Byzantine. */
  public void guilty(int process, Finding.Guilt guilt) {
    findings.record(process, guilt, status.epoch());
  }

  /** All that {@link #guilty} has recorded, at most once for each process and kind of guilt. */
  public List<Finding> findings() {
    return findings.list();
  }
}
