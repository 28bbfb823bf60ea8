package org.remora.ordering.chain;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hyperledger.fabric.protos.common.Consenter;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.msp.Identity;

/** Checks {@link Rule#NEEDS_CORRECT_SIGNER}: it tries the block policy on all sets of f signers. */
final class Signers {
  /** Limits the work in {@code apply}. The largest log has 6,435 sets: 7 of 15 replicas. */
  private static final int SETS_MAX = 10_000;

  private Signers() {}

  static void requireCorrect(ChannelConfig config, Chains.Settings settings, Set<Rule> rules)
      throws Refusal {
    if (!settings.trust().rules(rules).contains(Rule.NEEDS_CORRECT_SIGNER)) {
      return;
    }
    if (!config.bft()) {
      throw refusal(
          "its consensus type is "
              + config.consensusType()
              + ", so peers accept a block from any single orderer; use the type BFT");
    }
    if (!BlockSignatures.needsConsenters(config)) {
      // A liar's authority can issue any number of such certificates.
      throw refusal("its policy BlockValidation counts signers that are no consenters");
    }
    List<Identity> all = new ArrayList<>();
    for (Consenter consenter : config.consenters()) {
      all.add(config.identity(ChannelConfig.serialized(consenter)));
    }
    int liars = Math.min(settings.faults(), all.size());
    if (areTooMany(all.size(), liars)) {
      throw refusal("its " + all.size() + " consenters are too many to check the block policy");
    }
    if (anySuffice(config, all, liars, new ArrayList<>())) {
      throw refusal(
          "its policy BlockValidation accepts a block that only "
              + liars
              + " of the orderers have signed; it must demand "
              + settings.quorum());
    }
  }

  private static boolean areTooMany(int candidates, int count) {
    long sets = 1;
    for (int i = 1; i <= count && sets <= SETS_MAX; i++) {
      sets = sets * (candidates - count + i) / i;
    }
    return sets > SETS_MAX;
  }

  /**
   * Whether some signers satisfy the block policy together with at most {@code count} candidates.
   * It is also true if there are too many sets to try.
   */
  static boolean maySuffice(
      ChannelConfig config, List<Identity> signers, List<Identity> candidates, int count) {
    int most = Math.min(count, candidates.size());
    return areTooMany(candidates.size(), most)
        || anySuffice(config, candidates, most, new ArrayList<>(signers));
  }

  private static boolean anySuffice(
      ChannelConfig config, List<Identity> candidates, int count, List<Identity> chosen) {
    if (count == 0) {
      return BlockSignatures.suffice(config, chosen);
    }
    for (int i = 0; i + count <= candidates.size(); i++) {
      chosen.add(candidates.get(i));
      if (anySuffice(config, candidates.subList(i + 1, candidates.size()), count - 1, chosen)) {
        return true;
      }
      chosen.remove(chosen.size() - 1);
    }
    return false;
  }

  private static Refusal refusal(String reason) {
    return Refusal.bad("the channel would not tolerate a lying orderer: " + reason);
  }
}
