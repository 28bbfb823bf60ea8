package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.OrdererRights;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.msp.Identity;

/**
 * The members of the group as one configuration sees them: which of them can sign its blocks, and
 * take its next update. This checks {@link Rule#MEMBERS_CAN_SIGN}. Immutable.
 *
 * <p>A member counts as the one identity whose key it has proven to have. So liars cannot add to
 * the signers that really exist. They can only take themselves out, which matters only for a
 * channel that they could stop anyway.
 */
final class ChannelSigners {
  /** A member that can sign blocks. */
  private record Signer(Identity identity, boolean reads, boolean takesUpdates) {}

  private final ChannelConfig config;
  private final SortedMap<Integer, Signer> signers = new TreeMap<>();

  /** The members that have not introduced themselves. */
  private final SortedSet<Integer> unknown = new TreeSet<>();

  /** {@code members} are the replicas that keep the channel's blocks. */
  ChannelSigners(
      ChannelConfig config,
      Collection<Integer> members,
      Map<Integer, Introduction> introductions,
      Chains.Settings settings,
      Set<Rule> rules) {
    this.config = config;
    for (int member : members) {
      Introduction own = introductions.get(member);
      if (own == null) {
        unknown.add(member);
        continue;
      }
      Identity identity;
      try {
        identity = config.identity(own.identity());
      } catch (Refusal ofNoOrganisation) {
        continue;
      }
      Identity signer = OrdererRights.signer(config, identity).orElse(null);
      ByteString claim = Introduction.claim(settings, member);
      if (signer != null
          && (signer.signed(claim, own.proof()) || !rules.contains(Rule.PROVEN_IDENTITY))) {
        signers.put(
            member,
            new Signer(
                signer,
                OrdererRights.has(config, "Readers", identity),
                OrdererRights.has(config, "Writers", signer) && (config.bft() || isListed(own))));
      }
    }
  }

  /** Only the crash log has Raft-type channels, and its {@code apply} never gets here. */
  private boolean isListed(Introduction own) {
    return OrdererRights.lists(
        config, own.tls().stream().flatMap(each -> OrdererRights.readable(each).stream()).toList());
  }

  /**
   * Refuses a configuration with which the members that have introduced themselves cannot go on.
   *
   * @throws Refusal with SERVICE_UNAVAILABLE if the other members might make up for that
   */
  void require() throws Refusal {
    requirePossible();
    Optional<String> lack = lack(signers.values(), 0);
    if (lack.isPresent()) {
      throw Refusal.unavailable(
          "the orderers %s have not run yet; start them first. Without them, %s"
              .formatted(unknown, lack.get()));
    }
  }

  /** Refuses a configuration that fails whichever identities the unknown members have. */
  void requirePossible() throws Refusal {
    Optional<String> lack = lack(signers.values(), unknown.size()).or(this::lackOfEndpoints);
    if (lack.isPresent()) {
      throw Refusal.bad("the channel could not go on: " + lack.get());
    }
  }

  /** The members without which the channel would stop. */
  List<Integer> needed() {
    List<Integer> needed = new ArrayList<>();
    if (lack(signers.values(), 0).isEmpty()) {
      for (int member : signers.keySet()) {
        SortedMap<Integer, Signer> others = new TreeMap<>(signers);
        others.remove(member);
        lack(others.values(), 0).ifPresent(why -> needed.add(member));
      }
    }
    return needed;
  }

  /** Orderers read each other's signatures at the endpoints. */
  private Optional<String> lackOfEndpoints() {
    List<Identity> all = OrdererRights.consenters(config);
    int endpoints = config.endpoints().size();
    return !config.bft() || Signers.maySuffice(config, List.of(), all, endpoints)
        ? Optional.empty()
        : Optional.of(
            "its policy BlockValidation needs the signatures of more orderers than its "
                + endpoints
                + " Endpoints; list one for each orderer");
  }

  /** Why no block can be signed, whichever identities the unknown members have. */
  Optional<String> lackOfSigners() {
    return lackOfSigners(signers.values(), unknown.size());
  }

  private Optional<String> lackOfSigners(Collection<Signer> known, int further) {
    List<Identity> all = known.stream().map(Signer::identity).distinct().toList();
    List<Identity> others = new ArrayList<>(OrdererRights.consenters(config));
    others.removeAll(all);
    return (further > 0 && !config.bft()) || Signers.maySuffice(config, all, others, further)
        ? Optional.empty()
        : Optional.of(
            "the group's orderers cannot satisfy its policy BlockValidation: it accepts the signatures of "
                + signers.keySet()
                + (further > 0 ? ", and perhaps of " + unknown : "")
                + ". Add or replace a machine before the channel depends on it");
  }

  /** Why these signers cannot go on, even with so many further ones of any identity. */
  private Optional<String> lack(Collection<Signer> known, int further) {
    Optional<String> unsigned = lackOfSigners(known, further);
    if (unsigned.isPresent() || further > 0) {
      return unsigned;
    } else if (known.stream().noneMatch(Signer::reads)
        && known.stream()
            .noneMatch(one -> BlockSignatures.suffice(config, List.of(one.identity())))) {
      return Optional.of(
          "no orderer satisfies its policy Readers, so none could collect signatures");
    }
    return known.stream().anyMatch(Signer::takesUpdates)
        ? Optional.empty()
        : Optional.of(
            "no orderer of the group is a consenter that satisfies its policy Writers, so none"
                + " could take the next update");
  }
}
