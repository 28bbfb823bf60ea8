package org.remora.subjects;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.remora.bench.Contender;
import org.remora.group.GroupBuilder;
import org.remora.subjects.LogSubjects.Way;

/** Remora's two logs, with all in which their benchmarks of whole members differ. */
public enum MeasuredLog {
  /** The log that tolerates crashes. */
  CRASH("Remora", 3, "three") {
    @Override
    public List<Contender> durable(Way way, int stateMib) {
      return List.of(LogSubjects.durable(way, stateMib));
    }
  },
  /** The log that tolerates lies. It is always measured with a small state. */
  BYZANTINE("Remora Byzantine", 4, "four untrusted") {
    @Override
    public List<Contender> durable(Way way, int stateMib) {
      return ByzantineSubject.durable(way).toList();
    }

    @Override
    public Contender overRdma(InetAddress card, int stateMib) {
      return super.overRdma(card, 0);
    }

    @Override
    void configure(GroupBuilder group, int members, byte[] secret, Path keys) throws IOException {
      TrialKeys.add(group, members, secret, keys);
      group.set("byzantine.lying-memories", members - 3);
    }
  };

  final String title;

  /** The number of members that run a service. */
  final int serviceMembers;

  /** That number for the table, before the word "members". */
  final String serviceMembersText;

  MeasuredLog(String title, int serviceMembers, String serviceMembersText) {
    this.title = title;
    this.serviceMembers = serviceMembers;
    this.serviceMembersText = serviceMembersText;
  }

  /** The variants of this log whose writes are forced to a disk. */
  public abstract List<Contender> durable(Way way, int stateMib);

  /** This log through the card at this address; durable if the load has a disk. */
  public Contender overRdma(InetAddress card, int stateMib) {
    return Contender.ofOwn(
            title + ", RDMA",
            "three members on one card; latency measured at the leader",
            MembersSubject.class,
            Map.of(
                MembersSubject.CARD, card.getHostAddress(),
                MembersSubject.LOG, name(),
                MembersSubject.STATE, Integer.toString(stateMib)))
        // The heap's size also limits direct memory, in which the three memories take 768 MiB.
        .withHeapMib(1536 + stateMib);
  }

  /**
   * Makes a group run this log. Any further keys are derived from the secret, into a new folder.
   */
  void configure(GroupBuilder group, int members, byte[] secret, Path keys) throws IOException {}
}
