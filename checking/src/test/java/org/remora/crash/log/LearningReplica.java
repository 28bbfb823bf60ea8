package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Entry;
import org.remora.memory.Value;

/** Records the entries that a part decides. */
public class LearningReplica extends FakeReplica {
  public final List<Value> learned = new ArrayList<>();
  public final Memories memories = new Memories(this);
  public boolean isBehind;

  /** Puts an entry of an earlier leader into a memory. */
  public void store(int memory, long index, long proposal, long decidedUpTo, String command) {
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

  public void updateCandidacy() {}

  public void continueChanges() {}
}
