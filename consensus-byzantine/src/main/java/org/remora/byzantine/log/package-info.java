/**
 * A replicated log that tolerates Byzantine replicas: {@link
 * org.remora.byzantine.log.ByzantineLog}.
 *
 * <p>The protocol combines Cheap Quorum [ABGMZ19] with a fixed set of f + 1 signing processes, as
 * in CheapBFT and XPaxos. The memories accept operations of one epoch at a time ({@link
 * org.remora.memory.LegalChange.Fenced}). No paper has this combination. {@code BrokenRule} lists
 * the rules that its safety rests on, and the tests show for each rule a run that fails without it.
 * docs/GLOSSARY.md explains epochs, actives, certificates and marks.
 *
 * <p>The subpackages are internal. None of these uses this package, or one that is listed after it:
 *
 * <ol>
 *   <li>{@code format}, {@code rules}, {@code state}: the bytes, the safety rules, the applied log;
 *   <li>{@code context}: a replica's epoch, links and keys; {@code disk}: its archive;
 *   <li>{@code catchup}, {@code memory}, {@code request}, {@code epoch}: the parts of a replica;
 *   <li>{@code core}: their wiring and their invariants. Start to read here;
 *   <li>{@code client}: how the requests of a client travel; {@code learner}: a copy without a
 *       vote.
 * </ol>
 *
 * <p>Two more, {@code tools} and {@code spi}, build on this package. They serve the group and the
 * admin port.
 */
@NullMarked
package org.remora.byzantine.log;

import org.jspecify.annotations.NullMarked;
