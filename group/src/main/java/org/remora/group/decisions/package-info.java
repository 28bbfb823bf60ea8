/** The parts of {@link org.remora.group.Decisions} that are not replicated. */
@NullMarked
package org.remora.group.decisions;

import org.jspecify.annotations.NullMarked;
