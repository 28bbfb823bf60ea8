package org.remora.checking;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.spi.LiarProvider;
import org.remora.checking.adversary.Liar;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.internal.Names;

/** Offers each {@link Liar} to the members of a group. */
public final class GroupLiars implements LiarProvider {
  /** For the {@link java.util.ServiceLoader}. */
  public GroupLiars() {}

  @Override
  public List<String> behaviours() {
    return Names.all(Liar.class);
  }

  @Override
  public Started join(
      String behaviour,
      ByzantineLog log,
      ProcessContext process,
      StateMachine machine,
      Supplier<? extends StateMachine> twin,
      @Nullable FinalState beginning,
      Archive archive) {
    Liar.Running liar =
        Names.constant(Liar.class, behaviour).join(log, process, machine, twin, beginning, archive);
    return new Started(liar.answers(), liar.replicas());
  }
}
