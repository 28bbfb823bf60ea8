package org.remora.tests.members;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.memory.Value;

/** Submits and takes jobs of a typed {@link Service}. */
final class TypedWorkload implements Workload {
  static final Service<Jobs> JOBS = Service.of(Jobs::new, Submit.class, Take.class, Taken.class);

  static final class Jobs {
    final Deque<Submit> waiting = new ArrayDeque<>();
    final Map<String, List<Submit>> taken = new HashMap<>();
  }

  record Submit(String name, Instant at) implements Command<Jobs, Integer> {
    @Override
    public Integer applyTo(Jobs jobs) {
      jobs.waiting.add(this);
      return jobs.waiting.size();
    }
  }

  record Take(String worker) implements Command<Jobs, Optional<Submit>> {
    @Override
    public Optional<Submit> applyTo(Jobs jobs) {
      Optional<Submit> next = Optional.ofNullable(jobs.waiting.poll());
      next.ifPresent(job -> jobs.taken.computeIfAbsent(worker, any -> new ArrayList<>()).add(job));
      return next;
    }
  }

  record Taken() implements Query<Jobs, Integer> {
    @Override
    public Integer answer(Jobs jobs) {
      return jobs.taken.values().stream().mapToInt(List::size).sum();
    }
  }

  @Override
  public StateMachine machine() {
    return JOBS.machine();
  }

  @Override
  public Value command(int member, Instant wallClock, Random random) {
    return random.nextInt(3) == 0
        ? JOBS.encode(new Take("worker " + member))
        : JOBS.encode(new Submit("job " + random.nextInt(), wallClock));
  }
}
