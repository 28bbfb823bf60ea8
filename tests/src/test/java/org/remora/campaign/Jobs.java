package org.remora.campaign;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.remora.group.Command;
import org.remora.group.Service;

/** An application's own service: it submits and takes jobs. */
final class Jobs {
  static final Service<Jobs> SERVICE = Service.of(Jobs::new, Submit.class, Take.class);

  final Deque<Submit> waiting = new ArrayDeque<>();
  final Map<String, List<Submit>> taken = new HashMap<>();
  int submitted;

  record Submit(String name, Instant at) implements Command<Jobs, Integer> {
    @Override
    public Integer applyTo(Jobs jobs) {
      jobs.waiting.add(this);
      return ++jobs.submitted;
    }
  }

  /** Is refused if no job waits. */
  record Take(String worker) implements Command<Jobs, Submit> {
    @Override
    public Submit applyTo(Jobs jobs) {
      Submit next = jobs.waiting.remove();
      jobs.taken.computeIfAbsent(worker, any -> new ArrayList<>()).add(next);
      return next;
    }
  }

  static Command<Jobs, ?> command(Random random) {
    return random.nextInt(3) == 0
        ? new Take("worker " + random.nextInt(3))
        : new Submit("job " + random.nextInt(), Instant.ofEpochMilli(random.nextInt()));
  }

  boolean addsUp() {
    return submitted == waiting.size() + taken.values().stream().mapToInt(List::size).sum();
  }
}
