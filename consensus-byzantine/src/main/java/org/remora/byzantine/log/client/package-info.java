/**
 * The inside of a {@code ByzantineClient}: how its calls travel to the replicas, and how their
 * answers are counted. Start at {@code Exchanges}.
 *
 * <p>Each command of a shared request keeps its own number and result. The client asks again for
 * results that did not fit into the answer. It asks only the actives while they answer within 1/64
 * of the timeout. The replicas keep the answers in the log's state, which is part of every
 * checkpoint.
 *
 * <p>A request that reaches one correct replica is ordered: after half of the timeout that replica
 * sends it to all others. So a leader that ignores it loses its epoch. Malformed and forged
 * requests get a refusal, change nothing, and cost at most the check of a signature.
 */
@NullMarked
package org.remora.byzantine.log.client;

import org.jspecify.annotations.NullMarked;
