package org.remora.ordering.msp;

import static org.remora.ordering.msp.MspException.require;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import org.hyperledger.fabric.protos.common.CombinedPrincipal;
import org.hyperledger.fabric.protos.common.MSPIdentityAnonymity;
import org.hyperledger.fabric.protos.common.MSPPrincipal;
import org.hyperledger.fabric.protos.common.MSPRole;
import org.hyperledger.fabric.protos.common.OrganizationUnit;
import org.hyperledger.fabric.protos.common.SignaturePolicyEnvelope;

/**
 * A policy of type SIGNATURE: a tree of n-out-of rules over principals.
 *
 * <p>The evaluation is greedy, as Fabric's is. Each principal takes the first unused signer that
 * fits, and every satisfied branch keeps its signers. A better matching would accept configuration
 * updates that peers refuse.
 */
final class SignaturePolicy implements Predicate<List<Identity>> {
  /** The most rules and principals in one policy. */
  private static final int PARTS_MAX = 4096;

  private static final int COMBINED_DEPTH_MAX = 8;

  private interface Rule {
    /** Whether unused signers satisfy the rule. If so, they are marked as used. */
    boolean take(List<Identity> signers, BitSet used);
  }

  private final List<Predicate<Identity>> principals = new ArrayList<>();
  private final Rule root;
  private int parts;

  SignaturePolicy(ByteString encoded, Msps msps) throws MspException {
    SignaturePolicyEnvelope policy =
        Wire.parse(SignaturePolicyEnvelope.getDefaultInstance(), encoded);
    if (policy.getVersion() != 0) {
      throw new MspException("its version is " + policy.getVersion() + ", not 0");
    }
    for (MSPPrincipal principal : policy.getIdentitiesList()) {
      principals.add(principal(principal, msps, 0));
    }
    root = rule(policy.getRule());
  }

  @Override
  public boolean test(List<Identity> signers) {
    return root.take(signers, new BitSet());
  }

  /** The recursion is bounded by the depth that {@link Wire} allows. */
  private Rule rule(org.hyperledger.fabric.protos.common.SignaturePolicy rule) throws MspException {
    count();
    if (rule.hasNOutOf()) {
      List<Rule> branches = new ArrayList<>();
      for (var branch : rule.getNOutOf().getRulesList()) {
        branches.add(rule(branch));
      }
      int needed = rule.getNOutOf().getN();
      return (signers, used) -> {
        BitSet tentative = (BitSet) used.clone();
        int satisfied = 0;
        for (Rule branch : branches) {
          satisfied += branch.take(signers, tentative) ? 1 : 0;
        }
        if (satisfied >= needed) {
          used.or(tentative);
        }
        return satisfied >= needed;
      };
    }
    if (!rule.hasSignedBy() || rule.getSignedBy() < 0 || rule.getSignedBy() >= principals.size()) {
      throw new MspException("a rule is empty, or names a principal that does not exist");
    }
    Predicate<Identity> principal = principals.get(rule.getSignedBy());
    return (signers, used) -> {
      for (int i = used.nextClearBit(0); i < signers.size(); i = used.nextClearBit(i + 1)) {
        if (principal.test(signers.get(i))) {
          used.set(i);
          return true;
        }
      }
      return false;
    };
  }

  private Predicate<Identity> principal(MSPPrincipal principal, Msps msps, int depth)
      throws MspException {
    count();
    ByteString bytes = principal.getPrincipal();
    return switch (principal.getPrincipalClassification()) {
      case ROLE -> {
        MSPRole role = Wire.parse(MSPRole.getDefaultInstance(), bytes);
        yield signer ->
            signer.roles.contains(role.getRole()) && signer.mspId().equals(role.getMspIdentifier());
      }
      case ORGANIZATION_UNIT -> {
        OrganizationUnit unit = Wire.parse(OrganizationUnit.getDefaultInstance(), bytes);
        yield signer ->
            signer.isValid()
                && signer.mspId().equals(unit.getMspIdentifier())
                && signer.certifiers.equals(unit.getCertifiersIdentifier())
                && signer.certificate.units.contains(unit.getOrganizationalUnitIdentifier());
      }
      case IDENTITY -> exactly(bytes, msps);
      case ANONYMITY -> {
        boolean nominal =
            Wire.parse(MSPIdentityAnonymity.getDefaultInstance(), bytes).getAnonymityType()
                == MSPIdentityAnonymity.MSPIdentityAnonymityType.NOMINAL;
        yield signer -> nominal;
      }
      case COMBINED -> {
        if (depth == COMBINED_DEPTH_MAX) {
          throw new MspException("its principals have more than " + COMBINED_DEPTH_MAX + " levels");
        }
        List<Predicate<Identity>> all = new ArrayList<>();
        for (MSPPrincipal part :
            Wire.parse(CombinedPrincipal.getDefaultInstance(), bytes).getPrincipalsList()) {
          all.add(principal(part, msps, depth + 1));
        }
        yield signer -> !all.isEmpty() && all.stream().allMatch(part -> part.test(signer));
      }
      case UNRECOGNIZED -> throw new MspException("a principal is of an unknown kind");
    };
  }

  private static Predicate<Identity> exactly(ByteString serialized, Msps msps) {
    try {
      Identity named = msps.identity(serialized);
      return signer -> named.isValid() && named.equals(signer);
    } catch (MspException unknown) {
      // The policy stays valid, for example after the identity's organisation has left.
      return signer -> false;
    }
  }

  private void count() throws MspException {
    require(++parts <= PARTS_MAX, "it has more than " + PARTS_MAX + " rules and principals");
  }
}
