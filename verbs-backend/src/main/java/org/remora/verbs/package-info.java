/**
 * RDMA memories: peers read and write them without the host's processor, and the network card
 * enforces the permissions.
 *
 * <ul>
 *   <li>The host: start with {@link org.remora.verbs.MemoryHost}. {@code HostServer} is its event
 *       loop, and {@code HostPeer} its end of one connection.
 *   <li>A process: {@link org.remora.verbs.VerbsNode}, or {@link org.remora.verbs.VerbsMachine} for
 *       all members in one JVM. {@code VerbsConnection} posts the operations on one memory.
 *   <li>Between them: {@code Handshake} and {@code HostMessages}.
 *   <li>Checks of a machine: {@link org.remora.verbs.Readiness} and {@link
 *       org.remora.verbs.CardProbe}.
 * </ul>
 *
 * <p>The module uses the verbs API through DiSNI, whose native library ({@code libdisni}) it
 * includes, and through native functions of its own for calls that DiSNI lacks.
 */
@NullMarked
package org.remora.verbs;

import org.jspecify.annotations.NullMarked;
