/**
 * The interface that both replicated logs implement: the one that tolerates crashes, and the one
 * that tolerates Byzantine replicas. Start with {@link org.remora.log.Log}.
 */
@NullMarked
package org.remora.log;

import org.jspecify.annotations.NullMarked;
