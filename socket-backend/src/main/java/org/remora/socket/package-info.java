/**
 * Machines that run on real threads, in real time. Each process has its own event loop, which runs
 * the callbacks one at a time, normally on its own thread.
 *
 * <ul>
 *   <li>{@link org.remora.socket.LocalMachine} holds its memories in this JVM and is the embedded
 *       default. Its parts are in the subpackage {@code local}.
 *   <li>{@link org.remora.socket.MemoryHost} serves a memory over TCP or a Unix-domain socket. Its
 *       parts are in {@code host} and {@code journal}.
 *   <li>{@link org.remora.socket.SocketProcess} is one process of a group that reaches its memories
 *       and the other processes over such sockets. Its parts are here: {@code Network} polls the
 *       sockets, {@code MemoryConnection} leads to a host, and {@code LinkSender} and {@code
 *       LinkReceiver} carry messages.
 *   <li>{@link org.remora.socket.SocketMachine} puts hosts and processes into one JVM.
 * </ul>
 *
 * <p>The protocol is in {@code wire}, and {@code docs/PROTOCOL.md} describes it. The subpackages
 * are not exported.
 */
@NullMarked
package org.remora.socket;

import org.jspecify.annotations.NullMarked;
