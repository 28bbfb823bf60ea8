/**
 * A replicated log after Hybster [Behl, Distler, Kapitza, EuroSys 2017]: message passing with n ≥
 * 2f + 1 replicas, each of which has a trusted counter. It is a baseline for the Byzantine log; see
 * {@link org.remora.byzantine.hybster.Hybster}.
 *
 * <p>Start with {@code HybsterAgreement}, the protocol at one replica. It keeps a {@code Slot} for
 * each batch, uses its counter through a {@code Certifier}, and lets {@code ViewChanges} check each
 * {@code HybsterViewChange}. {@code HybsterRules} has the safety rules. docs/GLOSSARY.md explains
 * views and checkpoints.
 */
@NullMarked
package org.remora.byzantine.hybster;

import org.jspecify.annotations.NullMarked;
