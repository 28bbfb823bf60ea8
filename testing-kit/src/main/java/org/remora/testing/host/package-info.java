/**
 * Runs code that was not written against {@code org.remora.memory} in the testing kit. A {@link
 * org.remora.testing.host.HostedProgram} starts it on a {@link org.remora.testing.host.Host}, which
 * has executors, a clock, random numbers, messages and a disk.
 */
@NullMarked
package org.remora.testing.host;

import org.jspecify.annotations.NullMarked;
