package org.remora.coordination.state;

import java.util.Iterator;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/** The servers of the crash log. They count as one sender, which never lies. */
record TrustedSenders(ReplicatedState state) implements Senders {
  @Override
  public boolean includes(Origin sender) {
    return sender.equals(Origin.TRUSTED);
  }

  @Override
  public Value apply(Origin sender, Value command) {
    Fragment fragment = Fragment.decode(command);
    Batch batch = state.assemble(fragment.member(), fragment);
    if (batch == null) {
      return Value.EMPTY;
    }
    state.clock().set(batch.time());
    RecordWriter answers = new RecordWriter(32 * batch.commands().size());
    for (int i = 0; i < batch.commands().size(); i++) {
      Answer answer = state.perform(sender, batch, i);
      answers.putInt(answer.error()).putLong(answer.zxid()).putValue(answer.body());
    }
    return answers.toValue();
  }

  @Override
  public long timeForSweeps() {
    return state.clock().stamp();
  }

  @Override
  public Value query(Value question) {
    return state.content();
  }

  @Override
  public int format() {
    return Batch.FORMAT;
  }

  @Override
  public void encode(RecordWriter head) {
    head.putInt(state.sessions().size());
    state.sessions().forEach(session -> session.encode(head));
    state.partial.encode(head, /* padded= */ true);
    state.stateImport.encodeIfNeeded(head, /* moreFollows= */ state.reconfig() != null);
  }

  @Override
  public void restore(ValueReader head, Iterator<Value> parts) {
    for (int left = Records.takeCount(head); left > 0; left--) {
      state.add(Session.decode(head));
    }
    state.partial.restore(head, /* padded= */ true);
    state.stateImport.restore(head, parts);
  }
}
