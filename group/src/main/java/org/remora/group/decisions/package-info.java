/** Single decisions on the log of a group; begin with {@link org.remora.group.Group#decisions}. */
@NullMarked
package org.remora.group.decisions;

import org.jspecify.annotations.NullMarked;
