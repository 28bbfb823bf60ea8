/**
 * The parts that the backends share. For Remora's own modules; applications do not use it.
 *
 * <ul>
 *   <li>The client of a remote memory: start with {@link org.remora.memory.remote.RemoteMemory}.
 *       {@code OperationGate} checks its operations, and {@code OperationQueue} holds them. A
 *       backend implements {@code Transport} and {@code RemoteConnection}.
 *   <li>The event loop: {@code EventLoop}, with {@code Inbox}, {@code Timers} and a backend's
 *       {@code Waiter}. {@code ProcessEnd} reports and awaits its end.
 *   <li>Links between processes: {@code LinkChannels}, {@code LinkOutbox} and {@code LinkInbox};
 *       {@code LocalLinks} within one JVM.
 *   <li>Parts of the protocols: {@code RegionCodec} and {@code Authentication}. {@code LogThrottle}
 *       limits the warnings that peers can cause.
 * </ul>
 */
@NullMarked
package org.remora.memory.remote;

import org.jspecify.annotations.NullMarked;
