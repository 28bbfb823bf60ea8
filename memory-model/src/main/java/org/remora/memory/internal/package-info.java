/**
 * Helpers around a process that Remora's own modules share; applications do not use them. {@code
 * Calls} and {@code LoopFuture} let other threads use its event loop.
 */
@NullMarked
package org.remora.memory.internal;

import org.jspecify.annotations.NullMarked;
