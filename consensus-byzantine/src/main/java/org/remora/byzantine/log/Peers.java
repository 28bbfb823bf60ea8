package org.remora.byzantine.log;

import java.util.List;
import org.remora.byzantine.Finding;
import org.remora.byzantine.Findings;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;

/** The links to all replicas, and the record of those that are proven Byzantine. */
final class Peers {
  private final Links links;
  private final Status status;
  private final Findings findings = new Findings();

  Peers(ProcessContext process, Status status) {
    this.status = status;
    links = process.links(Message.CHANNEL, Message::notation);
  }

  /** Sets the receiver of all messages, which gets them unchecked. */
  void onReceive(Links.Receiver receiver) {
    links.onReceive(receiver);
  }

  /** Sends a message to all replicas, including this one. */
  void broadcast(Message message) {
    links.broadcast(message.encode());
  }

  /** Sends a message to one replica. */
  void send(int to, Message message) {
    links.send(to, message.encode());
  }

  /** Records that a process is proven Byzantine. */
  void guilty(int process, Finding.Guilt guilt) {
    findings.record(process, guilt, status.epoch());
  }

  /** All that {@link #guilty} has recorded, at most once for each process and kind of guilt. */
  List<Finding> findings() {
    return findings.list();
  }
}
