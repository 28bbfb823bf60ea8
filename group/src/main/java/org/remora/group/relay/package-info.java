/** The machines of a test group, and their network, which can be cut. */
@NullMarked
package org.remora.group.relay;

import org.jspecify.annotations.NullMarked;
