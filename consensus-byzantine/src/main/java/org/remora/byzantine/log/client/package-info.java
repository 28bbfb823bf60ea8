/**
 * The inside of a {@code ByzantineClient}: how its calls travel to the replicas, and how their
 * answers are counted. Start at {@code Exchanges}.
 */
@NullMarked
package org.remora.byzantine.log.client;

import org.jspecify.annotations.NullMarked;
