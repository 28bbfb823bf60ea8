/**
 * The code that the layers of Byzantine agreement share. Not exported.
 *
 * <p>Start with {@code ByzantineRules}: each safety rule with its reason. A layer gets the rules,
 * its process and its signatures in a {@code Context}. {@code PollTimer} and {@code Readings} serve
 * the polling of registers, and {@code Sizes} has the limits.
 */
@NullMarked
package org.remora.byzantine.common;

import org.jspecify.annotations.NullMarked;
