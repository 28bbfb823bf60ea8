package org.remora.byzantine.cheapquorum;

import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.RegionIds;
import org.remora.byzantine.common.Signed;
import org.remora.byzantine.common.Sizes;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The register layout of {@code CheapQuorum}. Each process p has a region, and the leader has an
 * additional region. The columns are region, register number, register name and content.
 *
 * <pre>
 *   leader's region   0  Value  the leader's signed value; any process may revoke write permission
 *   p's region        0  Panic  written if p panics (gives up on Cheap Quorum)
 *                     1  Value  the leader's value, signed by the leader and by p
 *                     2  Proof  the value, signed by all processes: a proof of unanimity
 * </pre>
 */
public final class CheapQuorumRegisters {
  /** The leader: the same process in every instance. */
  public static final int LEADER = 1;

  /** The only register of the leader's region. */
  public static final int LEADER_VALUE = 0;

  /** The Panic register in a process's own region. */
  public static final int PANIC = 0;

  /** The Value register in a process's own region. */
  public static final int VALUE = 1;

  /** The Proof register in a process's own region. */
  public static final int PROOF = 2;

  /** The number of registers in a process's own region. */
  public static final int REGISTERS = 3;

  private CheapQuorumRegisters() {}

  /** The leader's region. */
  public static Region leaderRegion(ByzantineInstance instance) {
    int n = instance.processes();
    return Region.of(
            RegionIds.leader(instance),
            "leader",
            1,
            Sizes.signedBytes(instance.valueBytes()),
            Permission.soleWriter(LEADER, n),
            new LegalChange.RevokeOnly(n))
        .withNotation(CheapQuorumRegisters::signedText);
  }

  /** The region of {@code owner}. */
  public static Region region(ByzantineInstance instance, int owner) {
    int n = instance.processes();
    return Region.of(
            RegionIds.cheapQuorum(instance, owner),
            "quorum" + owner,
            REGISTERS,
            Math.max(
                Sizes.signedBytes(Sizes.signedBytes(instance.valueBytes())),
                Sizes.certificateBytes(instance.valueBytes(), n)),
            Permission.soleWriter(owner, n),
            LegalChange.NEVER)
        .withNotation(CheapQuorumRegisters::ownText);
  }

  private static String signedText(Value register) {
    Signed signed = Signed.decode(register, Integer.MAX_VALUE);
    return (signed == null ? register : signed.content()).toString();
  }

  private static String ownText(Value register) {
    Signed copy = Signed.decode(register, Integer.MAX_VALUE);
    Certificate proof = Certificate.decode(register, Integer.MAX_VALUE, Integer.MAX_VALUE);
    if (copy != null) {
      return "copy of " + signedText(copy.content());
    } else if (proof != null) {
      return proof.signatures().size() + " signed " + proof.content();
    }
    return register.length() == 1 ? "panic" : register.toString();
  }
}
