/**
 * Reliable broadcast, and the trusted links that are built on it. Not exported.
 *
 * <p>Start with {@code Broadcast}, then read {@code TrustedLinks}. The links broadcast each {@code
 * HistoryMessage}. Every receiver checks it in a {@code Replay} of the sender's {@code Protocol},
 * which runs on a {@code ReplayedProcess}.
 */
@NullMarked
package org.remora.byzantine.broadcast;

import org.jspecify.annotations.NullMarked;
