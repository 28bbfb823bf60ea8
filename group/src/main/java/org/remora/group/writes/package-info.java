/**
 * Reads the class files of a service's commands, to prove that one has thrown before its first
 * change of the state. Such a command needs no undo.
 */
@NullMarked
package org.remora.group.writes;

import org.jspecify.annotations.NullMarked;
