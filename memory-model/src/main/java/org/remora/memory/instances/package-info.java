/** The record of the instances that each process has joined. For the algorithms' modules only. */
@NullMarked
package org.remora.memory.instances;

import org.jspecify.annotations.NullMarked;
