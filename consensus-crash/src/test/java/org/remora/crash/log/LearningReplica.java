package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.Value;

/** Records the entries that a part decides. */
class LearningReplica extends FakeReplica {
  final List<Value> learned = new ArrayList<>();
  final Memories memories = new Memories(this);
  boolean isBehind;

  /** Puts an entry of an earlier leader into a memory. */
  void store(int memory, long index, long proposal, long decidedUpTo, String command) {
    Value entry = Entry.encode(index, proposal, decidedUpTo, batch(command));
    run(
        3,
        () ->
            process()
                .memory(memory)
                .write(layout().region, layout().registerOf(index), entry, outcome -> {}));
  }

  public void decide(long index, Value batch) {
    assertThat(index).isEqualTo(decided + 1);
    decided = index;
    learned.add(batch);
  }

  public void behind() {
    isBehind = true;
  }

  public boolean follows() {
    return true;
  }

  public void seen(long proposal) {}

  public void stand() {}

  public void continueChanges() {}
}
