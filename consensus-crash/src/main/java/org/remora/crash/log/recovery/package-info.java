/**
 * Going on after a majority of the memories has lost its contents. {@code QuorumLossRecovery} has
 * the protocol and its proof; {@code LossSurvey} tells an operator what is left.
 */
@NullMarked
package org.remora.crash.log.recovery;

import org.jspecify.annotations.NullMarked;
