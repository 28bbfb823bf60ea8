package org.remora.byzantine.log;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Memory;
import org.remora.memory.Value;

/**
 * The state of {@code proofs/byzantine_log.py}, as far as the correct replicas have seen it: what
 * they have signed and applied, and what correct memories have acknowledged to them.
 */
final class ModelState {
  /** An incarnation of a memory. */
  record Place(int number, long incarnation) {}

  record Signature(int replica, LogHead head, Roster roster) {}

  /** The marks of one replica in one epoch at one memory, or the entries in its ring. */
  record Share(Place place, int writer, long epoch) {}

  record Mark(LogHead head, long stable) {}

  final Config config;
  final ActiveSets sets;
  final IntPredicate liar;
  final IntPredicate lies;
  final Set<Signature> signed = new HashSet<>();
  final Map<Long, Roster> rosters = new HashMap<>(Map.of(0L, Roster.FIRST));
  final Map<Share, Mark> marks = new HashMap<>();
  final Map<Share, Set<Long>> rings = new HashMap<>();

  /** By memory and register, the last entry whose write has begun: its epoch and its index. */
  final Map<Place, Map<Integer, LogHead>> newest = new HashMap<>();

  /** By epoch, the histories that it has decided by marks, or by its leader alone. */
  private final Map<Long, Set<Value>> chosen = new HashMap<>();

  /** The histories that some epoch has decided. */
  final Set<Value> decided = new HashSet<>();

  final Set<Value> applied = new HashSet<>();
  private final Map<Value, Value> parents = new HashMap<>();
  private final Map<Place, Boolean> isFirst = new HashMap<>();
  private final int memories;

  ModelState(Config config, int memories, IntPredicate liar, IntPredicate lies) {
    this.config = config;
    this.memories = memories;
    this.liar = liar;
    this.lies = lies;
    sets = new ActiveSets(config.replicas(), config.faults());
  }

  Place place(Memory memory) {
    Place place = new Place(memory.number(), memory.incarnation());
    isFirst.put(place, !memory.hasRestarted());
    return place;
  }

  boolean isFirst(Place place) {
    return place.incarnation == 0 || isFirst.getOrDefault(place, false);
  }

  /** Notes a history and its prefixes; null is ignored. */
  void learn(Node node) {
    while (node != null
        && node.parent() != null
        && parents.putIfAbsent(node.hash, node.parent().hash) == null) {
      node = node.parent();
    }
  }

  boolean isPrefix(LogHead prefix, LogHead of) {
    Value hash = of.hash();
    for (long index = of.index(); index > prefix.index() && hash != null; index--) {
      hash = parents.get(hash);
    }
    return prefix.hash().equals(hash);
  }

  /** Whether something holds at the correct memories of a quorum that a roster counts. */
  boolean atQuorum(Roster roster, Predicate<Place> holds) {
    return IntStream.rangeClosed(1, memories)
            .filter(number -> !config.removedMemories().contains(number))
            .filter(number -> lies.test(number) || holdsAt(number, roster.seat(number), holds))
            .count()
        >= config.quorum(memories);
  }

  private boolean holdsAt(int number, Roster.Seat seat, Predicate<Place> holds) {
    return !seat.pending()
        && isFirst.keySet().stream()
            .filter(place -> place.number == number)
            .filter(place ->
                seat.incarnation() == 0 ? isFirst(place) : seat.incarnation() == place.incarnation)
            .anyMatch(holds);
  }

  /** Whether a replica's marks of an epoch are at a quorum, and so good. */
  boolean isMarked(int writer, long epoch, Predicate<Mark> isGood) {
    return rosters.containsKey(epoch)
        && atQuorum(
            rosters.get(epoch),
            place -> {
              Mark mark = marks.get(new Share(place, writer, epoch));
              return mark != null && isGood.test(mark);
            });
  }

  /** Whether all correct actives have signed exactly that. Then its roster is that of the epoch. */
  boolean certifies(Certificate certificate) {
    LogHead head = LogHead.claimed(certificate);
    if (head == null || head.epoch() == 0) {
      return head != null && head.index() == 0;
    }
    Roster roster = Roster.of(certificate);
    boolean isValid = isSigned(head, roster);
    if (isValid) {
      rosters.put(head.epoch(), roster);
    }
    return isValid;
  }

  /** The rosters of the certificates of some epochs. A replica can hold one that is in no mark. */
  Stream<Roster> rostersOf(LongPredicate epochs) {
    return Stream.concat(
            rosters.keySet().stream().filter(epochs::test).map(rosters::get),
            signed.stream()
                .filter(each -> epochs.test(each.head.epoch()) && isSigned(each.head, each.roster))
                .map(Signature::roster))
        .distinct();
  }

  private boolean isSigned(LogHead head, Roster roster) {
    return sets.actives(head.epoch()).stream()
        .filter(liar.negate())
        .allMatch(active -> signed.contains(new Signature(active, head, roster)));
  }

  /** Whether all correct actives have signed its beginning. The liars then have a certificate. */
  boolean hasBegun(long epoch) {
    return rosters.containsKey(epoch)
        || sets.actives(epoch).stream()
            .filter(liar.negate())
            .allMatch(active ->
                signed.stream()
                    .anyMatch(each -> each.replica == active && each.head.epoch() == epoch));
  }

  long stableIndex(Value proof) {
    Certificate certificate = Certificate.decode(proof, Checkpoint.BYTES, config.processes());
    return certificate == null ? 0 : Checkpoint.decode(certificate.content()).index();
  }

  /** A correct memory has a correct replica's mark. */
  void marked(Place place, int writer, CertificateRecord record) {
    long epoch = record.head().epoch();
    marks.merge(
        new Share(place, writer, epoch),
        new Mark(record.head(), stableIndex(record.stable())),
        (old, next) ->
            new Mark(
                next.head.isAbove(old.head) ? next.head : old.head,
                Math.max(old.stable, next.stable)));
    for (Place each : isFirst.keySet()) {
      Mark mark = marks.get(new Share(each, writer, epoch));
      if (mark != null && isMarked(writer, epoch, other -> !mark.head.isAbove(other.head))) {
        Value hash = mark.head.hash();
        while (hash != null && choose(epoch, hash)) {
          hash = parents.get(hash);
        }
      }
    }
  }

  private boolean choose(long epoch, Value hash) {
    decided.add(hash);
    return chosen.computeIfAbsent(epoch, any -> new HashSet<>()).add(hash);
  }

  /** The step "the leader decides alone", for these entries in order, as far as its guard holds. */
  void decideAlone(int leader, long epoch, Iterable<Node> entries) {
    for (Node entry : entries) {
      if (chosen.getOrDefault(epoch, Set.of()).contains(parents.get(entry.hash))
          && atQuorum(
              rosters.get(epoch),
              place ->
                  rings
                      .getOrDefault(new Share(place, leader, epoch), Set.of())
                      .contains(entry.index))) {
        choose(epoch, entry.hash);
      }
    }
  }
}
