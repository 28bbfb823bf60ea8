/**
 * The parts of {@link org.remora.socket.LocalMachine}, which needs no sockets. Start with {@code
 * LocalProcess}.
 *
 * <p>An operation takes effect on the thread that runs the process's loop, in the submitting call
 * ({@code LocalMemoryClient}), and its completion is the loop's next task ({@code Completions}). So
 * no other thread stands between a process and its memories. Only messages and tasks from outside
 * pass from thread to thread.
 */
@NullMarked
package org.remora.socket.local;

import org.jspecify.annotations.NullMarked;
