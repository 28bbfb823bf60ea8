/**
 * The requests of a replica's callers, until they are answered. Start with {@code Requests}; it
 * owns {@code Appends} and {@code Reads}. {@code Resizing} prepares a new region and then appends
 * the change.
 */
@NullMarked
package org.remora.crash.log.client;

import org.jspecify.annotations.NullMarked;
