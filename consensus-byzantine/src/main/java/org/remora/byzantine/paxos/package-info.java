/**
 * The protocols that run over trusted links. Not exported.
 *
 * <p>Start with {@code PaxosProtocol}, the crash-tolerant Paxos in a form that can be replayed.
 * {@code PreferentialProtocol} adds the round that prefers inputs of high priority. Both take
 * proposals and changes of leader as {@code LocalEvent}s.
 */
@NullMarked
package org.remora.byzantine.paxos;

import org.jspecify.annotations.NullMarked;
