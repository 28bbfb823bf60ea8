/**
 * The means of {@code Liar} and {@code BrokenRule}, for tests: twins with one key, altered messages
 * and writes, forgeries, and a memory without its fence. A correct replica uses none of them. Start
 * at {@code Twin}.
 */
@NullMarked
package org.remora.checking.liars;

import org.jspecify.annotations.NullMarked;
