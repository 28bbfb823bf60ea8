package org.remora.byzantine.common;

import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.byzantine.ByzantineInstance;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The objects that all layers of one process share in one instance of agreement.
 *
 * @param process the process
 * @param instance the parameters of the instance
 * @param rules the safety rules; a mutation breaks one of them
 * @param signatures signs and verifies under these rules
 * @param findings collects the proofs against Byzantine processes
 * @param readers creates a reader of a region under these rules
 */
public record Context(
    ProcessContext process,
    ByzantineInstance instance,
    ByzantineRules rules,
    Signatures signatures,
    Findings findings,
    Function<Region, MajorityReader> readers) {

  /**
   * The context of a process that signs with this domain. It has no findings yet.
   *
   * @param refused gets a region whenever a memory has refused to read it
   */
  public static Context of(
      ProcessContext process,
      ByzantineInstance instance,
      Value domain,
      ByzantineRules rules,
      Consumer<Region> refused) {
    return new Context(
        process,
        instance,
        rules,
        new Signatures(process.self(), process.signer(), instance.number(), domain, rules),
        new Findings(process),
        region -> new MajorityReader(process, region, instance.timing(), rules, refused));
  }
}
