/**
 * Adds, replaces and removes the machines of a running group. Start with {@link
 * org.remora.group.machines.Machines}.
 */
@NullMarked
package org.remora.group.machines;

import org.jspecify.annotations.NullMarked;
