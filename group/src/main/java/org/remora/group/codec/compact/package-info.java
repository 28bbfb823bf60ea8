/**
 * The codec's tables for millions of objects. They have no object for each entry, because the
 * garbage collector would copy those while the event loop stands still.
 */
@NullMarked
package org.remora.group.codec.compact;

import org.jspecify.annotations.NullMarked;
