package com.example.votes;

import java.util.Map;
import java.util.TreeMap;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;

/** The replicated state, with its command and its query. It knows nothing of Spring. */
class Votes {
  static final Service<Votes> SERVICE = Service.of(Votes::new, Vote.class, Count.class);

  final Map<String, Long> counts = new TreeMap<>();

  record Vote(String choice) implements Command<Votes, Long> {
    public Long applyTo(Votes votes) {
      return votes.counts.merge(choice, 1L, Long::sum);
    }
  }

  record Count(String choice) implements Query<Votes, Long> {
    public Long answer(Votes votes) {
      return votes.counts.getOrDefault(choice, 0L);
    }
  }
}
