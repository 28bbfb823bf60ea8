/**
 * Building blocks for algorithms on registers: {@code Quorum}, {@code Lane}, {@code OwnSlot} and
 * {@code AtomicRegister}. {@code FramedMemory} and {@code Frame} make torn registers atomic. For
 * Remora's own modules; applications do not use it.
 */
@NullMarked
package org.remora.memory.registers;

import org.jspecify.annotations.NullMarked;
