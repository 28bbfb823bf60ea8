package org.remora.byzantine.common;

import java.util.function.Function;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Findings;
import org.remora.byzantine.MajorityReader;
import org.remora.byzantine.Signatures;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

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
    Function<Region, MajorityReader> readers) {}
