package org.remora.coordination.state;

import java.util.Iterator;
import java.util.List;
import org.remora.coordination.tree.AccessRules;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** The servers of the Byzantine log. The log authenticates each, and any of them may lie. */
record UntrustedSenders(ReplicatedState state) implements Senders {
  /** The format of snapshots among liars. It adds the owners, the agreed time and the rights. */
  static final int FORMAT = 2;

  private boolean keeps(Rule rule) {
    return state.trust().keeps(rule);
  }

  @Override
  public boolean includes(Origin sender) {
    return !sender.equals(Origin.TRUSTED);
  }

  @Override
  public Value apply(Origin sender, Value command) {
    if (state.log != state.trust().log() && keeps(Rule.SUCCESSOR_FORGETS)) {
      state.log = state.trust().log();
      state.clock().forgetReadings();
      state.owners().forgetVotes();
    }
    // The sessions of a server that has lost its rights must end.
    if (state.rights().admits(sender)) {
      state.owners().heardFrom(sender);
    }
    try {
      return apply(sender, Fragment.decode(command));
    } catch (MalformedValueException malformed) {
      return result(Errors.MARSHALLING);
    }
  }

  private Value apply(Origin sender, Fragment fragment) {
    int error =
        state.room().checkBatch(state.rights(), sender, fragment.total(), state.zxid() == 0);
    if (error != Errors.OK) {
      return result(error);
    }
    int server = keeps(Rule.FRAGMENTS_BY_SENDER) ? Trust.code(sender) : fragment.member();
    Batch batch = state.assemble(server, fragment);
    if (batch == null) {
      return Value.EMPTY;
    }
    state.clock().report(sender, batch.time());
    for (int i = 0; i < batch.commands().size(); i++) {
      error = state.perform(sender, batch, i).error();
    }
    return result(error);
  }

  private static Value result(int error) {
    return new ValueWriter(Integer.BYTES).putInt(error).toValue();
  }

  @Override
  public long timeForSweeps() {
    return keeps(Rule.SWEEP_BY_AGREED_TIME) ? state.clock().agreed() : state.clock().stamp();
  }

  @Override
  public void checkChangeOfMembers() {
    state.require(false, Rule.MEMBERS);
  }

  @Override
  public void checkDeleteContainer(String path, List<Identity> identities) {
    if (keeps(Rule.CONTAINER_PERMISSION)) {
      Node parent = Tree.get(state.root(), Paths.parent(path));
      AccessRules.require(parent.access(), Access.DELETE, identities);
    }
  }

  @Override
  public Value query(Value question) {
    return question.equals(Rights.QUESTION)
        ? state.rights().encode(new RecordWriter()).toValue()
        : state.content();
  }

  @Override
  public int format() {
    return FORMAT;
  }

  @Override
  public void encode(RecordWriter head) {
    state.clock().encode(head.putInt(state.log));
    state.owners().encode(head);
    state.rights().encode(head);
    head.putInt(state.sessions().size());
    state.sessions().forEach(session -> session.encode(head).putInt(Trust.code(session.owner)));
    state.partial.encode(head, /* padded= */ false);
    state.stateImport.encode(head);
  }

  @Override
  public void restore(ValueReader head, Iterator<Value> parts) {
    state.log = head.takeInt();
    state.clock().restore(head);
    state.owners().restore(head);
    state.rights().restore(head);
    for (int left = Records.takeCount(head); left > 0; left--) {
      state.add(Session.decode(head).ownedBy(Trust.server(head.takeInt())));
    }
    state.partial.restore(head, /* padded= */ false);
    state.stateImport.restore(head, parts);
  }
}
