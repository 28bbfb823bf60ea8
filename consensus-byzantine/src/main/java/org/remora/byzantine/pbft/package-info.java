/**
 * PBFT [Castro, Liskov, OSDI 1999]: a replicated log over message passing with n ≥ 3f + 1 replicas,
 * to compare the Byzantine log with: {@link org.remora.byzantine.pbft.Pbft}.
 *
 * <p>Start with {@code PbftAgreement}, the protocol at one replica. It keeps a {@code Slot} for
 * each batch. {@code PbftViewChange} computes the initial batches of a view, and {@code PbftRules}
 * has the safety rules. docs/GLOSSARY.md explains views and checkpoints.
 */
@NullMarked
package org.remora.byzantine.pbft;

import org.jspecify.annotations.NullMarked;
