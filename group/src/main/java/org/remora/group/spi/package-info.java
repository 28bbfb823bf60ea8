/** What {@code remora-admin} adds to a member. Not for applications. */
@NullMarked
package org.remora.group.spi;

import org.jspecify.annotations.NullMarked;
