/**
 * Code that several algorithms of this module share: proposal numbers, the ids of an instance, and
 * the right to vote after a restart. The module does not export it.
 */
@NullMarked
package org.remora.crash.internal;

import org.jspecify.annotations.NullMarked;
