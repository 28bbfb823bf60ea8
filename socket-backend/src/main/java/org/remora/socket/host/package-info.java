/**
 * The parts of {@link org.remora.socket.MemoryHost}. Start with {@code HostConnection}, which
 * executes the operations of one process. {@code HostState} admits connections and fences off older
 * ones. {@code HostMemory} holds the regions within their limits, and records changes in the
 * journal.
 */
@NullMarked
package org.remora.socket.host;

import org.jspecify.annotations.NullMarked;
