package org.remora.testing;

import java.util.List;
import java.util.function.Consumer;
import org.remora.memory.Links;
import org.remora.memory.Region;
import org.remora.memory.Value;

/** A program in one lambda. */
record Script(List<Region> all, Consumer<Participant> code) implements Program {
  static final Worlds ONE_LIAR = Worlds.of(4, 0).byzantine(n -> (n - 1) / 3, Behaviours.all());

  static Trial trial(Consumer<Participant> code, Region... regions) {
    return Trial.of(() -> new Script(List.of(regions), code));
  }

  static Links links(Participant it) {
    return it.process().links(1, Value::toString);
  }

  @Override
  public List<Region> regions(int n, int m) {
    return all;
  }

  @Override
  public void start(Participant participant) {
    code.accept(participant);
  }
}
