package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigPolicy;
import org.hyperledger.fabric.protos.common.ConfigSignature;
import org.hyperledger.fabric.protos.common.ConfigUpdate;
import org.hyperledger.fabric.protos.common.ConfigUpdateEnvelope;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.jspecify.annotations.Nullable;
import org.remora.ordering.msp.Identity;

/**
 * Computes the configuration that an update gives. Every peer repeats the computation, and stops at
 * a result that differs from its own.
 *
 * <ol>
 *   <li>Each element of the read set exists in that version.
 *   <li>An element of the write set is changed, unless the read set has it in the same version.
 *   <li>A changed element has the next version, and the signatures satisfy its current {@code
 *       mod_policy}. A new element has version 0.
 *   <li>A changed group has the members that the write set names. Other groups keep theirs.
 * </ol>
 */
final class ConfigUpdates {
  private static final int SIGNATURES_MAX = 256;

  /** Each signature covers the whole update, so their number times its size is bounded. */
  private static final long HASHED_BYTES_MAX = 128L << 20;

  /** Groups, values or policies. Each kind has names of its own. */
  private record Kind<T>(
      String name,
      Function<ConfigGroup, Map<String, T>> members,
      ToLongFunction<T> version,
      Function<T, String> modPolicy) {}

  private static final Kind<ConfigGroup> GROUP =
      new Kind<>(
          "group", ConfigGroup::getGroupsMap, ConfigGroup::getVersion, ConfigGroup::getModPolicy);
  private static final Kind<ConfigValue> VALUE =
      new Kind<>(
          "value", ConfigGroup::getValuesMap, ConfigValue::getVersion, ConfigValue::getModPolicy);
  private static final Kind<ConfigPolicy> POLICY =
      new Kind<>(
          "policy",
          ConfigGroup::getPoliciesMap,
          ConfigPolicy::getVersion,
          ConfigPolicy::getModPolicy);

  private final ChannelConfig current;
  private final List<Identity> signers = new ArrayList<>();
  private final List<String> ignored = new ArrayList<>();
  private final Set<String> satisfied = new HashSet<>();
  private int changes;

  private ConfigUpdates(ChannelConfig current) {
    this.current = current;
  }

  /** The validated configuration after the {@code ConfigUpdateEnvelope} in {@code data}. */
  static ChannelConfig apply(ChannelConfig current, ByteString data) throws Refusal {
    ConfigUpdateEnvelope signed = Refusal.parse(ConfigUpdateEnvelope.getDefaultInstance(), data);
    // Peers copy unknown fields into the result, and Java and Go encode them differently.
    ConfigUpdate update =
        Refusal.parseKnown(ConfigUpdate.getDefaultInstance(), signed.getConfigUpdate());
    require(
        update.getChannelId().equals(current.channel()),
        "the update is for the channel '" + update.getChannelId() + "', not " + current.channel());
    require(update.hasWriteSet(), "the update has no write set");
    ConfigTree.root(update.getReadSet()).checkNames();
    ConfigTree.root(update.getWriteSet()).checkNames();
    ConfigGroup before = current.proto().getChannelGroup();
    ConfigGroup read = update.hasReadSet() ? update.getReadSet() : null;
    if (read != null) {
      checkRead("/Channel", before, read);
    }
    ConfigUpdates computation = new ConfigUpdates(current);
    computation.verify(signed);
    ConfigGroup after = computation.merge("/Channel", before, read, update.getWriteSet());
    require(computation.changes > 0, "the update changes nothing");
    ChannelConfig next =
        ChannelConfig.of(
            current.channel(),
            Config.newBuilder()
                .setSequence(current.sequence() + 1)
                .setChannelGroup(withModPolicies(after))
                .build());
    ConfigRules.checkStep(current, next, update.getWriteSet());
    return next;
  }

  /** The identities with a valid signature on the {@code ConfigUpdateEnvelope} in {@code data}. */
  static List<Identity> signers(ChannelConfig current, ByteString data) throws Refusal {
    ConfigUpdates computation = new ConfigUpdates(current);
    computation.verify(Refusal.parse(ConfigUpdateEnvelope.getDefaultInstance(), data));
    return computation.signers;
  }

  /** Collects the signers. As in Fabric, invalid signatures are ignored. */
  private void verify(ConfigUpdateEnvelope signed) throws Refusal {
    long count = signed.getSignaturesCount();
    require(count <= SIGNATURES_MAX, "the update has more than " + SIGNATURES_MAX + " signatures");
    require(
        count * signed.getConfigUpdate().size() <= HASHED_BYTES_MAX,
        "the update's size times the number of its signatures exceeds 128 MiB");
    for (ConfigSignature signature : signed.getSignaturesList()) {
      ByteString header = signature.getSignatureHeader();
      // Not ignored: peers refuse the whole update for a malformed header.
      ByteString creator = Refusal.parse(SignatureHeader.getDefaultInstance(), header).getCreator();
      try {
        Identity signer = current.identity(creator);
        if (signer.signed(header.concat(signed.getConfigUpdate()), signature.getSignature())) {
          signers.add(signer);
        } else {
          ignored.add("the signature of " + signer + " is wrong");
        }
      } catch (Refusal stranger) {
        ignored.add(stranger.getMessage());
      }
    }
  }

  private static void checkRead(String path, ConfigGroup existing, ConfigGroup read)
      throws Refusal {
    checkVersion("group " + path, existing.getVersion(), read.getVersion());
    checkRead(VALUE, path, existing, read);
    checkRead(POLICY, path, existing, read);
    checkRead(GROUP, path, existing, read);
    for (var below : new TreeMap<>(read.getGroupsMap()).entrySet()) {
      String name = below.getKey();
      checkRead(path + "/" + name, existing.getGroupsOrThrow(name), below.getValue());
    }
  }

  private static <T> void checkRead(
      Kind<T> kind, String path, ConfigGroup existing, ConfigGroup read) throws Refusal {
    for (var member : new TreeMap<>(kind.members.apply(read)).entrySet()) {
      String what = kind.name + " " + path + "/" + member.getKey();
      T found = kind.members.apply(existing).get(member.getKey());
      if (found == null) {
        throw Refusal.bad("the update's read set has the " + what + ", which does not exist");
      }
      checkVersion(
          what, kind.version.applyAsLong(found), kind.version.applyAsLong(member.getValue()));
    }
  }

  private static void checkVersion(String what, long version, long read) throws Refusal {
    require(
        version == read,
        "the update was computed from version "
            + Long.toUnsignedString(read)
            + " of the "
            + what
            + ", which is at version "
            + Long.toUnsignedString(version)
            + "; fetch the configuration again");
  }

  private ConfigGroup merge(
      String path, @Nullable ConfigGroup existing, @Nullable ConfigGroup read, ConfigGroup written)
      throws Refusal {
    boolean changed = isChanged(GROUP, path, path, existing, read, written);
    ConfigGroup before = existing == null ? ConfigGroup.getDefaultInstance() : existing;
    ConfigGroup wasRead = read == null ? ConfigGroup.getDefaultInstance() : read;
    if (!changed) {
      for (Kind<?> kind : List.of(GROUP, VALUE, POLICY)) {
        // Fabric would drop the new element, and still write a configuration block. That takes no
        // administrator's signature, so any writer could make such blocks.
        require(
            kind.members.apply(before).keySet().containsAll(kind.members.apply(written).keySet()),
            "the update adds a " + kind.name + " to " + path + " without raising its version");
      }
    }
    ConfigGroup.Builder result = (changed ? written : before).toBuilder();
    result.putAllValues(merge(VALUE, path, before, wasRead, written));
    result.putAllPolicies(merge(POLICY, path, before, wasRead, written));
    for (var below : new TreeMap<>(written.getGroupsMap()).entrySet()) {
      String name = below.getKey();
      result.putGroups(
          name,
          merge(
              path + "/" + name,
              before.getGroupsMap().get(name),
              wasRead.getGroupsMap().get(name),
              below.getValue()));
    }
    return result.build();
  }

  /** The values or policies that the write set names in a group, each changed or as it was. */
  private <T> Map<String, T> merge(
      Kind<T> kind, String path, ConfigGroup before, ConfigGroup read, ConfigGroup written)
      throws Refusal {
    Map<String, T> result = new HashMap<>();
    for (var member : new TreeMap<>(kind.members.apply(written)).entrySet()) {
      String name = member.getKey();
      T existing = kind.members.apply(before).get(name);
      T wasRead = kind.members.apply(read).get(name);
      boolean changed =
          isChanged(kind, path + "/" + name, path, existing, wasRead, member.getValue());
      result.put(name, changed || existing == null ? member.getValue() : existing);
    }
    return result;
  }

  /**
   * Whether the update changes an element; if so, the change is checked.
   *
   * @param base the group in which a relative {@code mod_policy} is looked up
   */
  private <T> boolean isChanged(
      Kind<T> kind, String path, String base, @Nullable T existing, @Nullable T read, T written)
      throws Refusal {
    long version = kind.version.applyAsLong(written);
    if (read != null && kind.version.applyAsLong(read) == version) {
      return false;
    }
    changes++;
    String what = "the " + kind.name + " " + path;
    require(isPolicyPath(kind.modPolicy.apply(written)), what + " has no valid mod_policy");
    long expected = existing == null ? 0 : kind.version.applyAsLong(existing) + 1;
    require(
        version == expected,
        "the update gives "
            + what
            + " version "
            + Long.toUnsignedString(version)
            + ", but its next version is "
            + Long.toUnsignedString(expected));
    // A new element needs no signature: its group changes too, and that group's policy counts.
    if (existing != null) {
      String name = kind.modPolicy.apply(existing);
      authorize(what, name.startsWith("/") ? name : base + "/" + name);
    }
    return true;
  }

  private void authorize(String what, String policy) throws Refusal {
    require(current.policies.has(policy), what + " has the missing mod_policy " + policy);
    if (satisfied.add(policy) && !current.policies.satisfied(policy, signers)) {
      throw Refusal.bad(
          "a change of "
              + what
              + " needs signatures that satisfy "
              + policy
              + "; the update is signed by "
              + (signers.isEmpty() ? "nobody" : signers)
              + (ignored.isEmpty() ? "" : "; ignored: " + String.join("; ", ignored)));
    }
  }

  private static boolean isPolicyPath(String path) {
    if (path.length() > 1000) {
      return false;
    }
    String relative = path.startsWith("/") ? path.substring(1) : path;
    return List.of(relative.split("/", -1)).stream().allMatch(ConfigTree::isName);
  }

  /**
   * Sets each empty {@code mod_policy} to {@code Admins}. Fabric does so in every update of a
   * channel with orderer capabilities, which {@link ConfigRules} demands.
   */
  private static ConfigGroup withModPolicies(ConfigGroup group) {
    ConfigGroup.Builder result = group.toBuilder().setModPolicy(orAdmins(group.getModPolicy()));
    group.getGroupsMap().forEach((name, below) -> result.putGroups(name, withModPolicies(below)));
    for (var value : group.getValuesMap().entrySet()) {
      ConfigValue old = value.getValue();
      result.putValues(
          value.getKey(), old.toBuilder().setModPolicy(orAdmins(old.getModPolicy())).build());
    }
    for (var policy : group.getPoliciesMap().entrySet()) {
      ConfigPolicy old = policy.getValue();
      result.putPolicies(
          policy.getKey(), old.toBuilder().setModPolicy(orAdmins(old.getModPolicy())).build());
    }
    return result.build();
  }

  private static String orAdmins(String modPolicy) {
    return modPolicy.isEmpty() ? "Admins" : modPolicy;
  }
}
