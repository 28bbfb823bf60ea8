/**
 * {@code Core} connects the parts to one replica, and outlines the protocol. {@code Invariants} in
 * the test sources states what holds between any two of its steps.
 */
@NullMarked
package org.remora.byzantine.log.core;

import org.jspecify.annotations.NullMarked;
