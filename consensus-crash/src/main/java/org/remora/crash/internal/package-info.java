/**
 * Code that several algorithms of this module share: proposal numbers, the ids of an instance, and
 * the right to vote after a restart. Only the Byzantine module may use it too.
 */
@NullMarked
package org.remora.crash.internal;

import org.jspecify.annotations.NullMarked;
