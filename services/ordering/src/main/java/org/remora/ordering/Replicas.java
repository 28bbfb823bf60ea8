package org.remora.ordering;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.ProcessSet;
import org.remora.ordering.chain.Chains;
import org.remora.ordering.server.Certificates;

/** Tells the chains of one orderer who the replicas of its log are. Thread-safe. */
final class Replicas {
  private final Member member;
  private final Chains chains;
  private final Certificates certificates;

  /** The crash log's replicas. Until it has named them, all that the group file allows. */
  private volatile ProcessSet current;

  private volatile boolean mayAppend;
  private volatile String needed = "";

  Replicas(Member member, Chains chains, Certificates certificates) {
    this.member = member;
    this.chains = chains;
    this.certificates = certificates;
    Group group = member.group();
    current = Chains.Settings.replicasOf(group);
    mayAppend = group.members().replicas().contains(member.number());
  }

  /** One thread calls this regularly. */
  @SuppressWarnings("FutureReturnValueIgnored") // it fails only when the replica has stopped
  void tick() {
    if (mayAppend) {
      Set<Integer> numbers = current.stream().boxed().collect(Collectors.toSet());
      chains.introduce(numbers, tls());
    }
    needed =
        chains.needed().entrySet().stream()
            .map(each -> each.getKey() + ":" + each.getValue())
            .collect(Collectors.joining(" "));
    Reconfigurable log = member.log().feature(Reconfigurable.class).orElse(null);
    if (log != null && chains.hasCaughtUp()) {
      log.members()
          .thenAccept(now -> {
            current = now.replicas();
            mayAppend = now.replicas().contains(member.number());
          });
    }
  }

  private List<ByteString> tls() {
    return certificates.ofConsenter().stream().map(Certificates::encode).distinct().toList();
  }

  /** The fields of {@code /status} by which {@code remora client machine} checks a change. */
  Map<String, Object> status() {
    return new TreeMap<>(Map.of("neededOrderers", needed, "hasAllBlocks", chains.hasAllBlocks()));
  }
}
