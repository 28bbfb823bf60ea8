/**
 * The immutable tree of nodes, and the rules for changing it. Start at {@code Node}, then read
 * {@code Transaction}: it applies each {@code Write} after checking {@code Paths}, {@code
 * AccessRules} and {@code Quotas}. {@code TreeParts} encodes a tree for a snapshot.
 */
@NullMarked
package org.remora.coordination.tree;

import org.jspecify.annotations.NullMarked;
