package org.remora.ordering.msp;

import static org.remora.ordering.msp.MspException.require;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ImplicitMetaPolicy;
import org.hyperledger.fabric.protos.common.Policy;

/**
 * The policies of a channel configuration, by paths such as {@code /Channel/Writers}. Immutable.
 */
public final class Policies {
  private final Map<String, Predicate<List<Identity>>> byPath = new HashMap<>();

  /**
   * Compiles the policies of the group {@code /Channel} and of all groups below it. The caller
   * bounds the depth of the tree, and checks that no name contains a slash.
   *
   * @throws MspException if one of them is invalid
   */
  public Policies(ConfigGroup channel, Msps msps) throws MspException {
    add("/Channel", channel, msps);
  }

  /** Whether a policy has this absolute path. */
  public boolean has(String path) {
    return byPath.containsKey(path);
  }

  /**
   * Whether the signers satisfy the policy with this absolute path; false if there is none. A
   * repeated signer counts once. As in Fabric, the order of the signers can matter.
   */
  public boolean satisfied(String path, Collection<Identity> signers) {
    Predicate<List<Identity>> policy = byPath.get(path);
    return policy != null && policy.test(List.copyOf(new LinkedHashSet<>(signers)));
  }

  private void add(String path, ConfigGroup group, Msps msps) throws MspException {
    // Sorted, so that all replicas name the same error.
    for (var below : new TreeMap<>(group.getGroupsMap()).entrySet()) {
      add(path + "/" + below.getKey(), below.getValue(), msps);
    }
    for (var entry : new TreeMap<>(group.getPoliciesMap()).entrySet()) {
      String name = path + "/" + entry.getKey();
      Policy policy = entry.getValue().getPolicy();
      try {
        byPath.put(
            name,
            switch (policy.getType()) {
              case Policy.PolicyType.SIGNATURE_VALUE ->
                  new SignaturePolicy(policy.getValue(), msps);
              case Policy.PolicyType.IMPLICIT_META_VALUE -> implicitMeta(policy, path, group);
              default -> throw new MspException("its type is neither SIGNATURE nor IMPLICIT_META");
            });
      } catch (MspException e) {
        throw new MspException("the policy " + name + " is invalid: " + e.getMessage());
      }
    }
  }

  /** Refers only to policies of groups further down, so there is no cycle. */
  private Predicate<List<Identity>> implicitMeta(Policy policy, String path, ConfigGroup group)
      throws MspException {
    ImplicitMetaPolicy meta =
        Wire.parse(ImplicitMetaPolicy.getDefaultInstance(), policy.getValue());
    int groups = group.getGroupsCount();
    int wanted =
        switch (meta.getRule()) {
          case ANY -> 1;
          case ALL -> groups;
          case MAJORITY -> groups / 2 + 1;
          case UNRECOGNIZED -> throw new MspException("its rule is none of ANY, ALL and MAJORITY");
        };
    // As in Fabric, the policy of a group without groups is always satisfied.
    int needed = Math.min(wanted, groups);
    String name = meta.getSubPolicy();
    require(name.length() <= 1000, "the name of its sub-policy has more than 1,000 characters");
    List<Predicate<List<Identity>>> parts = new ArrayList<>();
    for (String below : group.getGroupsMap().keySet()) {
      String prefix = path + "/" + below + "/";
      Predicate<List<Identity>> part = byPath.get(name.startsWith(prefix) ? name : prefix + name);
      if (part != null) {
        parts.add(part);
      }
    }
    return signers -> {
      int missing = needed;
      for (int i = 0; i < parts.size() && missing > 0; i++) {
        missing -= parts.get(i).test(signers) ? 1 : 0;
      }
      return missing == 0;
    };
  }
}
