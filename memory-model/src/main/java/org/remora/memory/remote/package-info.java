/**
 * The parts that the backends share: the checks before a memory operation, the event loop, the
 * client of a remote memory, the encoding of regions, the parts of handshakes, and the links
 * between processes. For Remora's own modules; applications do not use it.
 */
@NullMarked
package org.remora.memory.remote;

import org.jspecify.annotations.NullMarked;
